//! Who holds a lock, and whether that process still does.

use std::collections::BTreeSet;
use std::fs;

use jiff::{SignedDuration, Timestamp};
use parking_lot::Mutex;
use rustix::io::Errno;
use rustix::process::{Pid, test_kill_process};
use serde::{Deserialize, Serialize};

use crate::format::{Id, Time, random};

/// restic's rule.
const STALE: SignedDuration = SignedDuration::from_mins(30);

/// The tokens of the locks that this process holds. Its other locks are left from when a target was down.
static HELD: Mutex<BTreeSet<Id>> = Mutex::new(BTreeSet::new());

/// The JSON of a lock file.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LockRecord {
    pub(super) time: Time,
    pub(super) exclusive: bool,
    hostname: String,
    pid: u32,
    /// Where the pid has a meaning. restic goes by the host name, which two hosts may share.
    skep_pid_space: Option<String>,
    skep_token: Option<Id>,
}

impl LockRecord {
    pub(super) fn is_stale(&self) -> bool {
        Timestamp::now().duration_since(self.time.0) > STALE || self.is_abandoned()
    }

    fn is_abandoned(&self) -> bool {
        if self.skep_pid_space.is_none() || self.skep_pid_space != pid_space() {
            return false;
        }
        if self.pid == std::process::id() {
            return self.skep_token.is_some_and(|token| !HELD.lock().contains(&token));
        }
        let pid = i32::try_from(self.pid).ok().and_then(Pid::from_raw);
        pid.is_some_and(|pid| test_kill_process(pid) == Err(Errno::SRCH))
    }

    pub(super) fn describe(&self) -> String {
        let doing = if self.exclusive { "is pruning or checking them" } else { "is using them" };
        let host: String = self.hostname.chars().take(64).collect();
        let (pid, time, minutes) = (self.pid, self.time.0, STALE.as_mins());
        format!(
            "process {pid} on {host:?} {doing}; if it has died, its lock ends {minutes} minutes after {time:.0}, or with \
             \"skep backup unlock\""
        )
    }
}

/// This process as the holder of one lock, until it is dropped.
pub(super) struct LockHolder {
    token: Id,
    exclusive: bool,
}

impl LockHolder {
    pub(super) fn new(exclusive: bool) -> Self {
        let token = Id(random());
        HELD.lock().insert(token);
        Self { token, exclusive }
    }

    pub(super) fn record(&self) -> LockRecord {
        LockRecord {
            time: Time(Timestamp::now()),
            exclusive: self.exclusive,
            hostname: rustix::system::uname().nodename().to_string_lossy().into_owned(),
            pid: std::process::id(),
            skep_pid_space: pid_space(),
            skep_token: Some(self.token),
        }
    }

    pub(super) fn is_excluded_by(&self, other: &LockRecord) -> bool {
        other.skep_token != Some(self.token) && (self.exclusive || other.exclusive)
    }

    /// From now on, this process takes the lock for stale.
    pub(super) fn release(&self) {
        HELD.lock().remove(&self.token);
    }
}

impl Drop for LockHolder {
    fn drop(&mut self) {
        self.release();
    }
}

fn pid_space() -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(format!("{} {}", boot.trim(), fs::read_link("/proc/self/ns/pid").ok()?.display()))
}
