//! What limits the audit entries and the questions to the leader that callers can cause.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub(crate) struct RateLimit {
    pub(crate) burst: u32,
    pub(crate) period: Duration,
}

/// The times are uptimes.
#[derive(Debug, Default)]
pub(crate) struct RecentAudit {
    /// By user: when the limit has recovered, and how many refusals were left out.
    refusals: BTreeMap<String, (Duration, u64)>,
    pub(crate) repeated: BTreeMap<String, Duration>,
}

impl RecentAudit {
    /// None if the refusal is to be left out; otherwise how many were.
    pub(crate) fn turn(&mut self, user: &str, limit: &RateLimit, now: Duration) -> Option<u64> {
        let (recovered, skipped) = self.refusals.entry(user.to_owned()).or_default();
        if *recovered > now + limit.period * (limit.burst - 1) {
            *skipped += 1;
            return None;
        }
        *recovered = now.max(*recovered) + limit.period;
        Some(std::mem::take(skipped))
    }
}

/// The uptime at which the leader was last asked because of an unknown credential, and whether it answered.
#[derive(Clone, Debug, Default)]
pub(crate) struct CatchUp(pub(crate) Arc<tokio::sync::Mutex<(Duration, bool)>>);
