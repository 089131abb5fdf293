//! Each manager's lookout for the one problem that no leader can report.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_macros::boxed_async;
use skep_model::{AlertHistory, Alerting, Check, Finding, deadlines};
use skep_plan::alerts::Survey;
use skep_runtime::Env;
use skep_store::Store;

use super::rounds::Lookout;
use crate::consensus::quorum::Quorum;

/// So many elections between two surveys show that no leader lasts.
const ELECTIONS_MAX: u64 = 3;

pub(crate) struct QuorumLookout {
    pub(crate) env: Env,
    pub(crate) quorum: Quorum,
    pub(crate) store: Arc<Store>,
    pub(crate) raft_id: u64,
    /// Holds the history, since the store cannot be written then. The cure often restarts this manager, and the end must
    /// still be reported.
    pub(crate) file: PathBuf,
    /// Raft's term at the last survey.
    pub(crate) last_term: Mutex<Option<u64>>,
    /// See [`Quorum::log_failure`].
    pub(crate) awaited_entry: Mutex<Option<u64>>,
}

impl QuorumLookout {
    /// A leader that is gone again after a second counts as none.
    async fn trouble(&self) -> Option<Finding> {
        let failure = self.quorum.log_failure(&mut self.awaited_entry.lock());
        if let Some(failure) = failure {
            let finding = Finding::fault(
                Check::Managers,
                "this manager cannot use its log, so the swarm can change nothing",
            );
            let fix = "read the kernel's log (dmesg), repair or replace the disk, and restart the daemon";
            // Their leader reports this node.
            return (!self.quorum.is_dispensable().await).then(|| finding.cause(failure).fix(fix));
        }
        let outcome = self.quorum.read_barrier(deadlines::LEADER_WAIT).await;
        let term = self.quorum.leadership().term;
        let elections = self.last_term.lock().replace(term).map_or(0, |last| term.saturating_sub(last));
        if outcome.is_ok() && elections < ELECTIONS_MAX {
            return None;
        }
        let cause = match self.quorum.expect_leader(self.env.uptime()).await {
            Ok(()) => {
                let finding = Finding::fault(
                    Check::Managers,
                    "the managers have no lasting leader, so they can change nothing",
                )
                .cause("enough of them answer, but too slowly");
                return Some(
                    finding.fix("check their CPU load, disks and network; \"skep top\" shows what uses them"),
                );
            }
            // Its own text advises a forced recovery, which would split a swarm whose other managers are well.
            Err(_) => "it reaches no leader: the other managers are down, or it is cut off itself",
        };
        let finding = Finding::fault(Check::Managers, "this manager has no quorum, so it can change nothing")
            .cause(cause);
        Some(finding.fix("run \"skep node ls\" on each manager; start those that are down, or repair the network between them"))
    }
}

#[boxed_async]
impl Lookout for QuorumLookout {
    async fn survey(&self) -> Survey {
        let Some(trouble) = self.trouble().await else { return Survey::default() };
        let view = self.store.view();
        let name = view.member(self.raft_id).map_or("a manager", |node| &node.description.hostname);
        let finding = trouble.at(name).about("quorum");
        Survey { findings: vec![finding], ..Survey::default() }
    }

    async fn load(&self, settings: &Alerting) -> AlertHistory {
        let file = self.file.clone();
        let bytes = self.env.spawn_blocking("alerts", move || std::fs::read(file).ok()).await.ok().flatten();
        let saved = bytes.and_then(|bytes| skep_wire::decode::<Alerting>(&bytes).ok());
        saved.filter(|saved| saved.id == settings.id).map(|saved| saved.history).unwrap_or_default()
    }

    async fn save(&self, settings: &Alerting, history: AlertHistory) -> Result<(), String> {
        let (file, bytes) =
            (self.file.clone(), skep_wire::encode(&Alerting { history, ..Alerting::new(settings.id) }));
        let written =
            self.env.spawn_blocking("alerts", move || skep_files::replace_private(&file, &bytes)).await;
        written.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
    }

    fn sends_heartbeats(&self) -> bool {
        false
    }
}
