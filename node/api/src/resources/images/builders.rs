//! Keeps builds away from the managers that an admin has not chosen for them.

use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_model::Node;

/// A worker knows no labels. Only its own root can reach it.
pub(crate) fn check_builder(api: &Api) -> Result<(), Refusal> {
    let Ok(managing) = api.managing() else { return Ok(()) };
    let view = managing.control.view();
    let is_builder =
        |node: &Node| node.spec.labels.get(Node::BUILDER_LABEL).is_some_and(|value| value == "true");
    let builders = Vec::from_iter(view.nodes().filter(|node| is_builder(node)));
    if builders.is_empty() || builders.iter().any(|node| node.id == managing.node) {
        return Ok(());
    }
    let hosts = Vec::from_iter(builders.iter().map(|node| node.description.hostname.as_str())).join(" or ");
    let label = Node::BUILDER_LABEL;
    Err(Refusal::new(
        StatusCode::CONFLICT,
        format!("only nodes with the label {label}=true build images: connect to {hosts}"),
    ))
}
