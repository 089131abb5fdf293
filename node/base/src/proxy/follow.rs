//! Keeps the proxy up to date with the leader. Without one, the proxy goes on with its last table,
//! less the tasks that this node cannot reach.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use skep_engine::{Engine, UnreachableTasks};
use skep_identity::LiveIdentity;
use skep_manager::{Contacts, routes};
use skep_model::{ProxyReport, SwarmView};
use skep_proxy::Table;
use skep_runtime::{Backoff, Env, Latest};
use tokio::sync::Mutex;

use super::ProxySetup;
use super::process::ProxyProcess;
use super::served::RouteTable;

const RETRY_FIRST: Duration = Duration::from_millis(200);
const RETRY_LONGEST: Duration = Duration::from_secs(3);
/// How often the counters are read, and how often while a task waits for its requests to end.
const LOOK: Duration = Duration::from_secs(1);
const LOOK_DRAINING: Duration = Duration::from_millis(50);

/// Follows the routes that the leader sends.
pub(crate) struct RouteFollower {
    pub(crate) env: Env,
    pub(crate) identity: LiveIdentity,
    pub(crate) managers: Latest<Vec<String>>,
    /// It is set anew with each session, and so with each leader.
    pub(crate) swarm: Latest<Option<SwarmView>>,
    pub(crate) engine: Arc<Engine>,
}

impl RouteFollower {
    pub(crate) async fn run(self, setup: ProxySetup) {
        let process = Mutex::new(ProxyProcess::resume(setup).await);

        // It must not wait for calls to managers, which may be on the node that is gone.
        let avoid = async {
            let mut tasks = UnreachableTasks::default();
            loop {
                tasks = self.engine.next_unreachable_tasks(&tasks).await;
                process.lock().await.avoid(tasks.clone()).await;
            }
        };
        tokio::join!(avoid, self.follow_leaders(&process));
    }

    async fn follow_leaders(&self, shared: &Mutex<ProxyProcess>) {
        let mut backoff = Backoff::new(RETRY_FIRST, RETRY_LONGEST);
        loop {
            let (seen, swarm) = self.swarm.get_versioned();
            let has_routes = swarm.map(|swarm| swarm.has_routes);
            if has_routes == Some(true) && self.follow(shared, seen).await {
                backoff.reset();
            }
            let mut process = shared.lock().await;
            if has_routes == Some(false) && process.has_routes() {
                process.serve(Table::default()).await;
            }
            process.tend_alone().await;
            let is_needed = process.has_routes() || has_routes == Some(true);
            drop(process);
            tokio::select! {
                biased;
                _ = self.swarm.changed(seen) => {}
                () = self.env.sleep(backoff.next_random_wait(self.env.random().fraction())), if is_needed => {}
            }
        }
    }

    /// Follows one leader, until it is gone or the node hears of another. Returns false if none answers.
    async fn follow(&self, shared: &Mutex<ProxyProcess>, seen: u64) -> bool {
        let contacts = Contacts::new(self.identity.clone(), self.managers.get());
        let mut opening = std::pin::pin!(routes::follow(&contacts));
        let opened = loop {
            match self.env.timeout(LOOK, &mut opening).await {
                Ok(opened) => break opened,
                Err(_) => shared.lock().await.tend_alone().await,
            }
        };
        let Ok((reports, mut updates)) =
            opened.inspect_err(|error| tracing::debug!(%error, "no manager sends the routes"))
        else {
            return false;
        };
        let (mut served, mut reported, mut look_at) =
            (RouteTable::default(), ProxyReport::default(), self.env.uptime());
        loop {
            let is_draining = reported.drained.len() < served.leaving.len();
            let pause = if is_draining { LOOK_DRAINING } else { look_at.saturating_sub(self.env.uptime()) };
            tokio::select! {
                biased;
                _ = self.swarm.changed(seen) => return true,
                update = updates.next() => {
                    let Some(update) = update else { return true };
                    served.merge(update);
                    shared.lock().await.serve(served.table()).await;
                }
                () = self.env.sleep(pause) => {}
            }
            let (mut process, mut traffic) = (shared.lock().await, Vec::new());
            if self.env.uptime() >= look_at {
                (traffic, look_at) = (process.traffic().await, self.env.uptime() + LOOK);
                process.repair().await;
            }
            let (drained, problems) = (process.drained(&served.leaving).await, process.problems.clone());
            drop(process);
            let report = ProxyReport { applied: served.version, drained, problems, traffic };
            if report != reported {
                reported = ProxyReport { traffic: Vec::new(), ..report.clone() };
                // The queue is full only if the leader is gone.
                if self
                    .env
                    .timeout(RETRY_LONGEST, reports.send(report))
                    .await
                    .ok()
                    .is_none_or(|sent| sent.is_err())
                {
                    return true;
                }
            }
        }
    }
}
