//! Reports the node's measurements to managers: when they ask for a checkup, and when a network path changes.

use skep_model::{Checkup, NodeReport, SessionId};

use crate::manager::{Manager, SessionError};
use crate::task_context::TaskContext;

/// Sends reports until the manager no longer knows the session. Other errors do not end the session: managers
/// repeat a checkup that they still need.
///
/// `asked_before` is the version of the last checkup request from earlier sessions. That one has been
/// answered or nobody waits for it any more.
pub(crate) async fn diagnose(
    shared: &TaskContext,
    manager: &dyn Manager,
    session: SessionId,
    asked_before: u64,
) -> SessionError {
    let mut checkup_version = asked_before;
    let mut paths_version = 0;
    loop {
        let sent = tokio::select! {
            biased;
            (version, checkup) = shared.checkup.changed(checkup_version) => {
                checkup_version = version;
                match checkup {
                    Some(checkup) => answer_checkup(shared, manager, session, &checkup).await,
                    None => Ok(()),
                }
            }
            (version, paths) = shared.executor.next_paths(paths_version) => {
                paths_version = version;
                let report = NodeReport { clock: shared.env.now(), paths, ..NodeReport::default() };
                manager.diagnose(session, 0, &report).await
            }
        };
        if let Err(error) = sent {
            tracing::info!(%error, "this node's measurements could not be sent to managers");
            if matches!(error, SessionError::NoSession(_)) {
                return error;
            }
        }
    }
}

async fn answer_checkup(
    shared: &TaskContext,
    manager: &dyn Manager,
    session: SessionId,
    checkup: &Checkup,
) -> Result<(), SessionError> {
    let report = shared.executor.check(checkup).await;
    // Read the clock after the checks: they take long, and an old time would make the clock look wrong.
    let report = NodeReport { clock: shared.env.now(), ..report };
    manager.diagnose(session, checkup.id, &report).await
}
