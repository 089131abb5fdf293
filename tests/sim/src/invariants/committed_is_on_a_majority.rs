//! Invariant: committed log entries are on a majority of managers.

use crate::managers::Running;

/// Checks that every applied entry is in the logs of a majority. Managers that are down count as having it.
pub(crate) fn check(running: &[Running], members: usize) -> Result<(), String> {
    let metrics: Vec<_> = running.iter().map(|manager| manager.core.metrics()).collect();
    let Some(applied) = metrics.iter().filter_map(|metrics| metrics.applied).max() else { return Ok(()) };
    let lacking = running.iter().filter(|manager| manager.core.raft().held() < applied).count();
    if 2 * (members - lacking) <= members {
        return Err(format!("entry {applied} is applied and lacks on {lacking} of {members} members"));
    }
    Ok(())
}
