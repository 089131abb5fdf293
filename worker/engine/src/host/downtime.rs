//! Tells after a reboot when this host was off, and what ran on it. With a single manager, nobody else has seen that.
//!
//! The daemon leaves a sign of life on the disk every minute, and the first one after a boot reads the last of them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_model::units::human_duration;
use skep_model::{Check, Finding, Timestamp};

use crate::containers::model::state::Phase;
use crate::engine::Engine;
use crate::event::{EngineEvent, EngineEvents};

const FILE: &str = "last-seen.json";
const PERIOD: Duration = Duration::from_secs(60);
/// How long a downtime is among the findings. The leader remembers for an hour that it has sent one.
const REPORTED_FOR: Duration = Duration::from_secs(30 * 60);
/// A shutdown that is over sooner was a planned reboot, and is only an event.
const REBOOT: Duration = Duration::from_secs(300);
const SERVICES_NAMED: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct SignOfLife {
    boot: String,
    at_ns: u64,
    is_shutting_down: bool,
    services: BTreeSet<String>,
}

#[derive(Debug)]
pub(crate) struct DowntimeLog {
    file: PathBuf,
    written: Mutex<SignOfLife>,
    /// The last sign from before this boot, and when the daemon was back.
    last_downtime: Option<(SignOfLife, Timestamp)>,
}

impl DowntimeLog {
    /// Announces the downtime if this is the first daemon since a boot.
    pub(crate) fn open(data_root: &Path, events: &EngineEvents, now: Timestamp) -> Self {
        let log = Self::of_boot(data_root.join(FILE), this_boot(), now);
        if let Some((sign, _)) = &log.last_downtime {
            let attributes =
                [("message".to_owned(), format!("{}; {}", sign.downtime(now), sign.affected()))].into();
            events.announce(EngineEvent {
                kind: "daemon",
                action: "boot",
                id: "host".into(),
                attributes,
                at_ns: now.as_nanos(),
            });
            log.write(now, None);
        }
        log
    }

    fn of_boot(file: PathBuf, boot: String, now: Timestamp) -> Self {
        let last = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice::<SignOfLife>(&bytes).ok());
        let last_downtime = last.filter(|sign| sign.boot != boot).map(|sign| (sign, now));
        Self { file, written: Mutex::new(SignOfLife { boot, ..SignOfLife::default() }), last_downtime }
    }

    pub(crate) fn finding(&self, now: Timestamp) -> Option<Finding> {
        let (sign, back_at) = self.last_downtime.as_ref()?;
        let was_planned = sign.is_shutting_down && back_at.since(Timestamp::from_nanos(sign.at_ns)) < REBOOT;
        if was_planned || now.since(*back_at) >= REPORTED_FOR {
            return None;
        }
        let finding = Finding::warning(Check::Managers, sign.downtime(*back_at))
            .cause(sign.affected())
            .fix("if nobody has planned that, read the host's log from before: journalctl -b -1 -e")
            .about(format!("off-{}", sign.at_ns));
        Some(Finding { is_notice: true, ..finding.advice() })
    }

    /// Writes a sign if one is due. `services` is none to keep the last ones. Blocks.
    fn write(&self, now: Timestamp, services: Option<BTreeSet<String>>) {
        let mut sign = self.written.lock();
        let is_recent = Timestamp::from_nanos(sign.at_ns).wait_end(PERIOD, now).is_some();
        match services {
            // Tasks leave a host that shuts down.
            Some(_) if sign.is_shutting_down => return,
            Some(services) if is_recent && services == sign.services => return,
            Some(services) => sign.services = services,
            None => {}
        }
        sign.at_ns = now.as_nanos();
        let written = serde_json::to_vec(&*sign)
            .map_err(Into::into)
            .and_then(|bytes| skep_files::replace(&self.file, &bytes));
        if let Err(error) = written {
            tracing::debug!(%error, "cannot note that this host is up");
        }
    }
}

impl Engine {
    /// Notes that this host is up, and what runs on it. Call it every few seconds. Blocks.
    pub fn note_uptime(&self) {
        let running =
            self.containers.table.all().into_iter().filter(|it| it.state.get().phase == Phase::Running);
        let services = running.filter_map(|it| it.info.labels.get("com.docker.swarm.service.name").cloned());
        self.downtime.write(self.env.now(), Some(services.collect()));
    }

    /// Notes that this host is shut down on purpose. Blocks.
    pub fn note_shutdown(&self) {
        self.note_uptime();
        self.downtime.written.lock().is_shutting_down = true;
        self.downtime.write(self.env.now(), None);
    }
}

impl SignOfLife {
    fn downtime(&self, back_at: Timestamp) -> String {
        let [from, to] = [self.at_ns, back_at.as_nanos()].map(|nanos| {
            jiff::Timestamp::from_nanosecond(nanos.into())
                .unwrap_or_default()
                .strftime("%b %-d %H:%M")
                .to_string()
        });
        let length = human_duration(back_at.since(Timestamp::from_nanos(self.at_ns))).to_lowercase();
        let how = if self.is_shutting_down { "after a shutdown" } else { "without a shutdown" };
        format!("it was off from about {from} to {to} UTC ({length}), {how}")
    }

    fn affected(&self) -> String {
        let named = Vec::from_iter(self.services.iter().take(SERVICES_NAMED).map(String::as_str)).join(", ");
        match self.services.len() {
            0 => "it ran no service".into(),
            1..=SERVICES_NAMED => format!("that stopped its tasks of {named}"),
            _ => format!("that stopped its tasks of {named} and more"),
        }
    }
}

/// The kernel's id of this boot, and the start time of process 1 (field 22 in proc_pid_stat(5)): a host that is a container restarts
/// without its kernel.
fn this_boot() -> String {
    let [id, stat] = ["/proc/sys/kernel/random/boot_id", "/proc/1/stat"]
        .map(|path| fs::read_to_string(path).unwrap_or_default());
    let started = stat.rsplit_once(')').and_then(|(_, fields)| fields.split_whitespace().nth(19));
    format!("{} {}", id.trim(), started.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn minute(number: u64) -> Timestamp {
        Timestamp::from_nanos(number * 60_000_000_000)
    }

    #[test]
    fn only_an_unplanned_or_long_downtime_is_reported_and_only_for_a_while() {
        let directory = tempfile::tempdir().unwrap();
        let boot = |id: &str, at| DowntimeLog::of_boot(directory.path().join(FILE), id.into(), minute(at));
        let first = boot("a", 1);
        first.write(minute(190), Some(["shop_db".to_owned()].into()));
        assert_eq!(boot("a", 232).finding(minute(232)), None, "only the daemon has restarted");
        let found = boot("b", 232).finding(minute(233)).unwrap();
        assert_eq!(
            found.failed,
            "it was off from about Jan 1 03:10 to Jan 1 03:52 UTC (42 minutes), without a shutdown"
        );
        assert_eq!(found.cause, "that stopped its tasks of shop_db");
        assert_eq!(boot("b", 232).finding(minute(262)), None);

        first.written.lock().is_shutting_down = true;
        first.write(minute(190), None);
        assert_eq!(boot("b", 192).finding(minute(192)), None);
        assert!(boot("b", 232).finding(minute(232)).unwrap().failed.ends_with("after a shutdown"));
    }
}
