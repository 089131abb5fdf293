//! Answers users' calls to this node, such as following a log or running a command.

use std::sync::Arc;

use skep_model::RelayedCall;
use skep_runtime::Duplex;

use crate::manager::Manager;
use crate::task_context::TaskContext;

/// Maximum number of messages queued in each direction.
const PIECES_QUEUED: usize = 16;

/// Answers a call in a task of its own. The line between executor and manager closes when either of them
/// ends.
pub(crate) fn serve(shared: &TaskContext, manager: &Arc<dyn Manager>, asked: RelayedCall) {
    let (executor_end, manager_end) = Duplex::new(PIECES_QUEUED);
    let manager = Arc::clone(manager);
    let executor = Arc::clone(&shared.executor);
    let answer = async move {
        let RelayedCall { id, call } = asked;
        let serving = executor.serve(call, executor_end);
        let (answered, ()) = futures::join!(manager.answer(id, manager_end), serving);
        if let Err(error) = answered {
            tracing::debug!(call = %id, %error, "a user's call was interrupted");
        }
    };
    shared.env.spawn("call", answer).detach();
}
