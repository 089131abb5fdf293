//! Answers the calls that managers make to this node's API through the relay.

use futures::{StreamExt, stream};
use skep_api_base::relay::reach;
use skep_api_base::relay::reach::TaskAccess;
use skep_api_base::relay::reports;
use skep_model::NodeCall;

/// Runs until it is dropped.
pub(crate) async fn serve(access: TaskAccess) {
    let api = &access.api;
    let calls = stream::unfold((), |()| async { Some((api.swarm.next_relayed_call().await?, ())) });
    let answer = async |(call, line)| match call {
        NodeCall::Report(path) => reports::answer(api, path, line).await,
        NodeCall::Reach(task, what) => reach::answer(&access, task, what, line),
        // The engine answers these itself.
        NodeCall::Logs(..) | NodeCall::Exec(..) => {}
    };
    calls.for_each_concurrent(None, answer).await;
}
