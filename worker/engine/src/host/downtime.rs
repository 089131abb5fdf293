//! Tells after a reboot when this host was off, and what ran on it. With a single manager, nobody else has seen that.
//!
//! The daemon leaves a sign of life on the disk every minute, and the first one after a boot reads the last of them.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::time::ClockId;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_model::units::human_duration;
use skep_model::{Check, Finding, Timestamp};

use crate::containers::model::state::Phase;
use crate::engine::Engine;
use crate::event::{EngineEvent, EngineEvents};

/// The name of the sign of life in the data directory.
pub const SIGN_OF_LIFE: &str = "last-seen.json";
const PERIOD: Duration = Duration::from_secs(60);
/// How long a downtime is among the findings. The leader remembers for an hour that it has sent one.
const REPORTED_FOR: Duration = Duration::from_secs(30 * 60);
/// A shutdown that is over sooner was a planned reboot, and is only an event.
const REBOOT: Duration = Duration::from_secs(300);
/// An engine that starts later after the boot was kept from it, for example by a locked swarm.
const LATE_START: Duration = Duration::from_secs(120);
const SERVICES_NAMED: usize = 20;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct SignOfLife {
    boot: String,
    at_ns: u64,
    is_shutting_down: bool,
    /// Whether the daemon was stopped. The host may have been up for long after that.
    is_stopped: bool,
    services: BTreeSet<String>,
}

#[derive(Debug)]
pub(crate) struct DowntimeLog {
    file: PathBuf,
    boot: String,
    written: Mutex<SignOfLife>,
    last_downtime: Option<Downtime>,
}

#[derive(Debug)]
struct Downtime {
    /// The last one from before this boot.
    sign: SignOfLife,
    booted_at: Timestamp,
    /// When the engine started.
    back_at: Timestamp,
}

impl DowntimeLog {
    /// Announces the downtime if this is the first daemon since a boot.
    pub(crate) fn open(data_root: &Path, events: &EngineEvents, now: Timestamp) -> Self {
        let log = Self::of_boot(data_root.join(SIGN_OF_LIFE), this_boot(now), now);
        if let Some(downtime) = &log.last_downtime {
            let attributes =
                [("message".to_owned(), format!("{}; {}", downtime.text(), downtime.sign.affected()))].into();
            events.announce(EngineEvent {
                kind: "daemon",
                action: "boot",
                id: super::facts::read_host_facts().hostname,
                attributes,
                at_ns: now.as_nanos(),
            });
            if !log.is_untold(now) {
                log.write(now, None);
            }
        }
        log
    }

    fn of_boot(file: PathBuf, (boot, booted_at): (String, Timestamp), now: Timestamp) -> Self {
        let last = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice::<SignOfLife>(&bytes).ok());
        let last_downtime =
            last.filter(|sign| sign.boot != boot).map(|sign| Downtime { sign, booted_at, back_at: now });
        Self {
            file,
            boot: boot.clone(),
            written: Mutex::new(SignOfLife { boot, ..SignOfLife::default() }),
            last_downtime,
        }
    }

    pub(crate) fn finding(&self, now: Timestamp) -> Option<Finding> {
        let downtime @ Downtime { sign, back_at, .. } = self.last_downtime.as_ref()?;
        let was_planned = sign.is_shutting_down && back_at.since(Timestamp::from_nanos(sign.at_ns)) < REBOOT;
        if was_planned || now.since(*back_at) >= REPORTED_FOR {
            return None;
        }
        let finding = Finding::warning(Check::Managers, downtime.text())
            .cause(sign.affected())
            .fix("if nobody has planned that, read the host's log from before: journalctl -b -1 -e")
            .about(format!("off-{}", self.boot.replace(' ', "-")));
        Some(Finding { is_notice: true, ..finding.advice() })
    }

    /// Whether the last downtime may not have been sent yet. Its sign stays until then, or a second power cut would hide the first.
    fn is_untold(&self, now: Timestamp) -> bool {
        self.last_downtime.as_ref().is_some_and(|downtime| now.since(downtime.back_at) < PERIOD)
            && self.finding(now).is_some()
    }

    /// Writes a sign if one is due. `services` is none to keep the last ones. Blocks.
    fn write(&self, now: Timestamp, services: Option<BTreeSet<String>>) {
        let is_untold = self.is_untold(now);
        let mut sign = self.written.lock();
        let is_recent = Timestamp::from_nanos(sign.at_ns).wait_end(PERIOD, now).is_some();
        match services {
            // Tasks leave a host that shuts down.
            Some(_) if sign.is_shutting_down => return,
            Some(services) if is_recent && services == sign.services => return,
            Some(services) if is_untold => {
                sign.services = services;
                return;
            }
            Some(services) => sign.services = services,
            None => {}
        }
        sign.at_ns = now.as_nanos();
        let written = serde_json::to_vec(&*sign).map_err(Into::into).and_then(|bytes| {
            skep_files::replace(&self.file, &bytes).or_else(|_| overwrite(&self.file, &bytes))
        });
        if let Err(error) = written {
            tracing::debug!(%error, "cannot note that this host is up");
        }
    }
}

/// A full disk has no room for a new file, but the old one has its block.
fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = fs::File::options().write(true).open(path)?;
    file.write_all(bytes)?;
    file.set_len(bytes.len() as u64)?;
    file.sync_data()
}

impl Engine {
    /// Notes that this host is up, and what runs on it. Call it every few seconds. Blocks.
    pub fn note_uptime(&self) {
        let running =
            self.containers.table.all().into_iter().filter(|it| it.state.get().phase == Phase::Running);
        let services = running.filter_map(|it| it.info.labels.get("com.docker.swarm.service.name").cloned());
        self.downtime.write(self.env.now(), Some(services.collect()));
    }

    /// Notes that the daemon stops, so that the time without it does not count as downtime. Blocks.
    pub fn note_stop(&self) {
        self.downtime.written.lock().is_stopped = true;
        self.downtime.write(self.env.now(), None);
    }

    /// Notes that this host is shut down on purpose. Blocks.
    pub fn note_shutdown(&self) {
        self.note_uptime();
        self.downtime.written.lock().is_shutting_down = true;
        self.downtime.write(self.env.now(), None);
    }
}

impl Downtime {
    fn text(&self) -> String {
        let seen_at = Timestamp::from_nanos(self.sign.at_ns);
        let is_late = seen_at < self.booted_at && self.back_at.since(self.booted_at) > LATE_START;
        let end = if is_late { self.booted_at } else { self.back_at };
        let [from, to, back] = [seen_at, end, self.back_at].map(|at| {
            jiff::Timestamp::from_nanosecond(at.as_nanos().into())
                .unwrap_or_default()
                .strftime("%b %-d %H:%M")
                .to_string()
        });
        let text = if self.sign.is_stopped && !self.sign.is_shutting_down {
            format!("it has rebooted between {from}, when its daemon was stopped, and {to} UTC")
        } else {
            let length = human_duration(end.since(seen_at)).to_lowercase();
            let how = if self.sign.is_shutting_down { "after a shutdown" } else { "without a shutdown" };
            format!("it was off from about {from} to {to} UTC ({length}), {how}")
        };
        if is_late { format!("{text}, and ran no containers until {back}") } else { text }
    }
}

impl SignOfLife {
    fn affected(&self) -> String {
        let named = Vec::from_iter(self.services.iter().take(SERVICES_NAMED).map(String::as_str)).join(", ");
        match self.services.len() {
            0 => "it ran no service, unless one had only just started".into(),
            1..=SERVICES_NAMED => format!("that stopped its tasks of {named}"),
            _ => format!("that stopped its tasks of {named} and more"),
        }
    }
}

/// An id of this boot, and its time. Both go by the start of process 1 (field 22 in proc_pid_stat(5), in hundredths of a second): a host
/// that is a container restarts without its kernel.
fn this_boot(now: Timestamp) -> (String, Timestamp) {
    let [id, stat] = ["/proc/sys/kernel/random/boot_id", "/proc/1/stat"]
        .map(|path| fs::read_to_string(path).unwrap_or_default());
    let started = stat.rsplit_once(')').and_then(|(_, fields)| fields.split_whitespace().nth(19));
    let started: u64 = started.and_then(|ticks| ticks.parse().ok()).unwrap_or_default();
    let kernel_uptime = ClockId::CLOCK_BOOTTIME.now().map(Duration::from).unwrap_or_default();
    let uptime = kernel_uptime.saturating_sub(Duration::from_millis(started.saturating_mul(10)));
    let booted_ns = now.as_nanos().saturating_sub(u64::try_from(uptime.as_nanos()).unwrap_or_default());
    (format!("{} {started}", id.trim()), Timestamp::from_nanos(booted_ns))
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
        let boot = |id: &str, at| {
            DowntimeLog::of_boot(directory.path().join(SIGN_OF_LIFE), (id.into(), minute(at)), minute(at))
        };
        let first = boot("a", 1);
        first.write(minute(190), Some(["shop_db".to_owned()].into()));
        assert_eq!(boot("a", 232).finding(minute(232)), None, "only the daemon has restarted");
        boot("cut again", 231).write(minute(231), Some(BTreeSet::new()));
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

    #[test]
    fn the_time_without_a_daemon_is_not_called_off() {
        let text = |is_stopped, back| {
            let sign = SignOfLife { at_ns: minute(10).as_nanos(), is_stopped, ..SignOfLife::default() };
            Downtime { sign, booted_at: minute(20), back_at: minute(back) }.text()
        };
        assert!(
            text(false, 50)
                .ends_with("(10 minutes), without a shutdown, and ran no containers until Jan 1 00:50")
        );
        assert_eq!(
            text(true, 20),
            "it has rebooted between Jan 1 00:10, when its daemon was stopped, and Jan 1 00:20 UTC"
        );
    }
}
