//! Reports changes of the host's addresses and routes during a session.

use std::collections::VecDeque;
use std::time::Duration;

use skep_model::{HostRanges, SessionId};

use crate::manager::{Manager, SessionError};
use crate::task_context::TaskContext;

/// Time between two looks at the host.
const PERIOD: Duration = Duration::from_secs(5);
/// With a huge routing table, the pause is this many times as long as a look takes, up to [`PERIOD_LONGEST`].
const PAUSE_FACTOR: u32 = 200;
const PERIOD_LONGEST: Duration = Duration::from_secs(300);
/// Number of looks for which a route still counts after it has gone. A route that flaps is thus reported once.
const REMEMBERED: usize = 12;

/// Reports whatever differs from `greeted`, the ranges with which the session was opened. Never ends: the session
/// does not depend on it.
pub(crate) async fn report_ranges(
    shared: &TaskContext,
    manager: &dyn Manager,
    session: SessionId,
    greeted: Option<HostRanges>,
) -> SessionError {
    let Some(mut reported) = greeted else { return std::future::pending().await };
    let mut recent = RecentRanges(VecDeque::from([reported.clone()]));
    let mut pause = PERIOD;
    loop {
        shared.env.sleep(pause).await;
        let began = shared.env.uptime();
        let seen = shared.executor.ranges().await;
        pause = (shared.env.uptime().saturating_sub(began) * PAUSE_FACTOR).clamp(PERIOD, PERIOD_LONGEST);
        let Some(seen) = seen else { continue };
        let ranges = recent.with(seen);
        if ranges != reported {
            match manager.ranges(session, &ranges).await {
                Ok(()) => reported = ranges,
                Err(error) => tracing::debug!(%error, "the manager did not take this node's routes"),
            }
        }
    }
}

/// What the last looks have shown, oldest first.
struct RecentRanges(VecDeque<HostRanges>);

impl RecentRanges {
    /// Adds a look, and returns everything that is remembered.
    fn with(&mut self, seen: HostRanges) -> HostRanges {
        if self.0.len() >= REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back(seen);
        let addresses = self.0.iter().flat_map(|look| &look.addresses);
        HostRanges::new(addresses.copied(), self.0.iter().flat_map(|look| &look.routes).copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_that_flaps_is_no_change_and_one_that_is_gone_is_forgotten() {
        let (up, mut recent) = (HostRanges::new([], "10.8.0.0/24".parse()), RecentRanges(VecDeque::new()));
        for _ in 0..3 {
            assert_eq!(recent.with(up.clone()), up);
            (1..REMEMBERED).for_each(|_| assert_eq!(recent.with(HostRanges::default()), up));
        }
        assert_eq!(recent.with(HostRanges::default()), HostRanges::default());
    }
}
