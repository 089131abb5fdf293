//! `POST /services/{id}/rebalance?dryRun=`. Docker has no such call.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::NodeId;
use skep_rest::{Rebalanced, TaskMove};

/// Moves tasks to spread the service evenly, and returns the moves. With `dryRun`, nothing moves.
pub(crate) async fn rebalance(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<Rebalanced>, Refusal> {
    let managing = api.reading().await?;
    let moves = managing.control.rebalance_service(&reference, params.flag("dryRun")).await?;
    let view = managing.view();
    let host =
        |id: NodeId| view.node(id).map_or_else(|| id.to_string(), |node| node.description.hostname.clone());
    let moves = moves.into_iter().map(|each| TaskMove {
        task_id: each.task.to_string(),
        slot: each.slot,
        from: host(each.from),
        to: host(each.to),
    });
    Ok(Json(Rebalanced { moves: moves.collect() }))
}
