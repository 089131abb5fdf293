//! Changes the swarm, as the commands do with `--detach`. Below `/plan`, as in the daemon's API, that is a dry run.

use std::convert::Infallible;

use axum::Json;
use axum::extract::{FromRequestParts, Path, State};
use http::Uri;
use http::request::Parts;
use serde::Deserialize;
use serde_json::Value;
use skep_client::{Client, Failure, Nothing, Query};
use skep_cluster_commands::node;
use skep_rest::{CONSENT_HEADER, ServiceSpec};
use skep_workload_commands::pin::Pins;
use skep_workload_commands::service;

use super::answer::Refusal;

/// The daemon's client, with the consents that the user has given in a dialog.
pub(super) struct Consenting(pub(super) Client);

impl FromRequestParts<Client> for Consenting {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, client: &Client) -> Result<Self, Infallible> {
        let given = parts.headers.get(CONSENT_HEADER).and_then(|value| value.to_str().ok());
        Ok(Self(client.with_consents(given.into_iter().map(str::to_owned).collect(), None)))
    }
}

#[derive(Deserialize)]
pub(super) enum ServiceAction {
    Scale(u64),
    Restart,
    Run,
    Image(String),
    RollBack,
    Promote,
}

pub(super) async fn service(
    Consenting(client): Consenting,
    Path(id): Path<String>,
    uri: Uri,
    Json(action): Json<ServiceAction>,
) -> Result<Json<Value>, Refusal> {
    let plan = if uri.path().starts_with("/plan/") { "/plan" } else { "" };
    let service = service::one(&client, &id).await?;
    let mut path = Query::new(format!("{plan}/services/{}/update", service.id))
        .with("version", service.version.index.to_string());
    let mut spec = service.spec.clone();
    match action {
        ServiceAction::Scale(replicas) => {
            service::set_replicas(&mut spec, replicas)?;
            // An update without a change would retry a release that has failed.
            if spec.mode == service.spec.mode {
                return Ok(Json(serde_json::json!({})));
            }
        }
        ServiceAction::Restart => {
            spec.task_template.force_update += 1;
            path = path.with_flag("restart", true);
        }
        ServiceAction::Run => path = Query::new(format!("{plan}/jobs/{}/run", service.id)),
        ServiceAction::Promote => path = Query::new(format!("{plan}/services/{}/promote", service.id)),
        ServiceAction::Image(image) => spec = Box::pin(with_image(&client, spec, image)).await?,
        ServiceAction::RollBack => path = path.with("rollback", "previous"),
    }
    Ok(Json(client.post(path.as_str(), &spec).await?))
}

async fn with_image(client: &Client, spec: ServiceSpec, image: String) -> Result<ServiceSpec, Failure> {
    let mut spec =
        skep_model::ServiceSpec::try_from(spec).map_err(|error| Failure::Invalid(error.to_string()))?;
    let current = std::mem::replace(&mut spec.task.container.image, image);
    let mut spec = spec.with_familiar_image();
    Pins::new(client).pin(&mut spec, Some(&current)).await?;
    Ok(ServiceSpec::from(&spec))
}

/// The ids of the services that a restart of the stack restarts.
pub(super) async fn restarted(
    State(client): State<Client>,
    Path(stack): Path<String>,
) -> Result<Json<Vec<String>>, Refusal> {
    Ok(Json(service::restarted_with(&client, &stack).await?.into_iter().map(|service| service.id).collect()))
}

/// Sets a node's availability.
pub(super) async fn node(
    State(client): State<Client>,
    Path(id): Path<String>,
    Json(availability): Json<String>,
) -> Result<Json<()>, Refusal> {
    Ok(Json(node::change(&client, &id, |spec| spec.availability = availability).await?))
}

/// Makes the same call to the daemon.
pub(super) async fn pass(
    Consenting(client): Consenting,
    uri: Uri,
    Json(body): Json<Value>,
) -> Result<Json<Value>, Refusal> {
    Ok(Json(client.post(uri.path_and_query().map_or("", |path| path.as_str()), &body).await?))
}

/// Removes the service, stack or node that has the same path in the daemon's API.
pub(super) async fn remove(Consenting(client): Consenting, uri: Uri) -> Result<Json<Nothing>, Refusal> {
    Ok(Json(client.delete(uri.path()).await?))
}
