//! What limits the audit entries and the questions to the leader that callers can cause.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug)]
pub struct RateLimit {
    pub burst: u32,
    pub period: Duration,
}

/// The times are uptimes.
#[derive(Debug, Default)]
pub struct RecentAudit {
    /// By user: when the limit has recovered, and how many refusals were left out.
    refusals: BTreeMap<String, (Duration, u64)>,
    pub repeated: BTreeMap<String, Duration>,
}

impl RecentAudit {
    /// None if the refusal is to be left out; otherwise how many were.
    pub fn turn(&mut self, user: &str, limit: &RateLimit, now: Duration) -> Option<u64> {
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
pub struct CatchUp(pub Arc<tokio::sync::Mutex<(Duration, bool)>>);
