//! Lists, changes and removes nodes.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::{Api, Managing};
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::plan::{node_steps, shown_findings};
use skep_api_monitoring::monitoring::stale_copies::changed_originals;
use skep_manager::intent::nodes::{DrainNode, RebootNode, RemoveNode, UpdateNode};
use skep_manager::intent::{Decision, Observed};
use skep_model::{Availability, NodeId, NodeRole, NodeState};
use skep_rest::{ChangeFinding, ChangePlan, ManagerStatus, Node, NodeSpec, ServiceUpdated};

use crate::resources::intents::{self, Run};
use crate::resources::services::change::version;

const FILTERS: &[&str] = &["id", "name", "label", "node.label", "role", "membership"];

/// `GET /nodes`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<Node>>, Refusal> {
    let filters = params.filters(FILTERS)?.with_words("role", &["manager", "worker"])?;
    let filters = filters.with_words("membership", &["accepted", "pending"])?;
    let managing = api.reading().await?;
    let view = managing.view();
    let fits = |node: &&std::sync::Arc<skep_model::Node>| {
        filters.prefix("id", &node.id.to_string())
            && filters.prefix("name", &node.description.hostname)
            && filters.labels("label", &node.description.engine_labels)
            && filters.labels("node.label", &node.spec.labels)
            && filters.any("role", |role| role == node.spec.role.to_string())
            && filters.any("membership", |membership| membership == "accepted")
    };
    Ok(Json(view.nodes().filter(fits).map(|node| shown(&managing, node)).collect()))
}

/// `GET /nodes/{id}`.
pub(crate) async fn inspect(api: Api, Path(reference): Path<String>) -> Result<Json<Node>, Refusal> {
    let managing = api.reading().await?;
    let view = managing.view();
    Ok(Json(shown(&managing, view.find_node(&reference)?)))
}

/// `GET /nodes/{id}/stranded`: by the names of services, why a drain would leave them without a task.
pub(crate) async fn stranded(
    api: Api,
    Path(reference): Path<String>,
) -> Result<Json<BTreeMap<String, String>>, Refusal> {
    let view = api.reading().await?.view();
    let stranded = skep_manager::stranded_by_drain(&view, view.find_node(&reference)?, api.env.now());
    Ok(Json(
        stranded
            .into_iter()
            .filter_map(|(id, why)| Some((view.service(id)?.spec.name.clone(), why)))
            .collect(),
    ))
}

/// `POST /nodes/{id}/update?version=`.
pub(crate) async fn update(
    api: Api,
    run: Run,
    Path(reference): Path<String>,
    params: Params,
    JsonBody(spec): JsonBody<NodeSpec>,
) -> Result<Response, Refusal> {
    let managing = api.reading().await?;
    let version = version(&params, "node")?;
    let spec = skep_model::NodeSpec::try_from(spec)?;
    if spec.role == NodeRole::Worker {
        managing.control.until_managers_are_known(&reference).await;
    }
    let originals = match spec.availability {
        Availability::Drain => changed_originals(&api, &managing.view(), &reference).await,
        _ => Vec::new(),
    };
    let intent =
        Observed { intent: UpdateNode { reference, version, spec }, followed: Vec::new(), originals };
    Ok(answer(&run, &run.of(&managing.control, &intent).await?))
}

/// `POST /nodes/{id}/drain`. Unlike an update of the availability, it is meant to keep all services running, with their data.
pub(crate) async fn drain(api: Api, run: Run, Path(reference): Path<String>) -> Result<Response, Refusal> {
    let managing = api.reading().await?;
    managing.control.until_node_is_known(&reference).await;
    let originals = changed_originals(&api, &managing.view(), &reference).await;
    let intent = Observed { intent: DrainNode { reference }, followed: Vec::new(), originals };
    let decision = run.of(&managing.control, &intent).await?;
    if run.is_dry {
        return Ok(answer(&run, &decision));
    }
    Ok(Json(ServiceUpdated { warnings: intents::warnings(&decision) }).into_response())
}

/// `GET /nodes/{id}/reboot`: what it would cost.
pub(crate) async fn reboot(
    api: Api,
    Path(reference): Path<String>,
) -> Result<Json<Vec<ChangeFinding>>, Refusal> {
    let control = api.reading().await?.control;
    Ok(Json(shown_findings(&control.dry_run(&control.view(), &RebootNode { reference })?.findings)))
}

/// `DELETE /nodes/{id}?force=`.
pub(crate) async fn remove(
    api: Api,
    run: Run,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let intent = RemoveNode { reference, force: params.flag("force") };
    Ok(answer(&run, &run.of(&api.reading().await?.control, &intent).await?))
}

/// As in Docker, a change has an empty answer.
fn answer(run: &Run, decision: &Decision<NodeId>) -> Response {
    if !run.is_dry {
        return StatusCode::OK.into_response();
    }
    let (steps, findings) = (node_steps(decision), shown_findings(&decision.findings));
    Json(ChangePlan { steps, findings, warnings: Vec::new() }).into_response()
}

fn shown(managing: &Managing, node: &skep_model::Node) -> Node {
    let leader = managing.leader == Some(node.id);
    let manager_status = node.manager.as_ref().map(|manager| ManagerStatus {
        leader,
        reachability: match node.status.state {
            // The leader is reachable, because a majority follows it, even if its agent does not report.
            _ if leader => "reachable",
            _ if managing.silent.contains(&manager.raft_id) => "unreachable",
            // The manager is still joining Raft and cannot vote. It must not look like a reachable manager
            // yet: losing another one could cost the majority.
            NodeState::Ready if !managing.voters.contains(&manager.raft_id) => "unknown",
            NodeState::Ready if node.status.raft_unreachable => "unreachable",
            NodeState::Ready => "reachable",
            NodeState::Down | NodeState::Disconnected => "unreachable",
            NodeState::Unknown => "unknown",
        }
        .to_owned(),
        addr: manager.address.clone(),
    });
    Node { manager_status, ..Node::from(node) }
}
