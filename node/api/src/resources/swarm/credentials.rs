//! Creates, lists and removes users and tokens. Docker's API has no such calls.

use std::time::Duration;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::refusal::Refusal;
use skep_manager::controlapi::CredentialRequest;
use skep_model::{CredentialKind, Rights};
use skep_rest::{Credential, CredentialCreate, WhoAmI, rfc3339};

const fn kind(is_user: bool) -> CredentialKind {
    if is_user { CredentialKind::User } else { CredentialKind::Token }
}

/// `GET /whoami`.
pub(crate) async fn whoami(api: Api) -> Json<WhoAmI> {
    let view = api.managing().ok().map(|managing| managing.control.view());
    let caller = api.call.as_ref().map(|call| &call.caller);
    let Rights { role, stacks } = caller.map_or(Rights::ROOT, |caller| caller.rights.clone());
    let end = view.as_ref().zip(caller).and_then(|(view, caller)| view.credential(caller.credential?)?.end());
    let managers = view
        .iter()
        .flat_map(|view| view.managers())
        .filter_map(|node| Some(node.manager.as_ref()?.address.clone()));
    Json(WhoAmI {
        name: caller.map(|caller| caller.name.clone()).unwrap_or_default(),
        role: role.to_string(),
        stacks,
        expires_at: end.map(rfc3339).unwrap_or_default(),
        managers: managers.collect(),
    })
}

/// `GET /users` and `GET /tokens`: those that the caller may remove.
pub(crate) async fn list<const USERS: bool>(api: Api) -> Result<Json<Vec<Credential>>, Refusal> {
    let managing = api.reading().await?;
    let view = managing.control.view();
    let own =
        view.credentials().filter(|it| it.kind.word() == kind(USERS).word() && managing.control.manages(it));
    Ok(Json(own.map(|it| Credential::of(it, api.env.now())).collect()))
}

/// `POST /users` and `POST /tokens`.
pub(crate) async fn create<const USER: bool>(
    api: Api,
    JsonBody(request): JsonBody<CredentialCreate>,
) -> Result<(StatusCode, Json<Credential>), Refusal> {
    if USER && request.name.is_empty() {
        return Err(Refusal::malformed("a user needs a name"));
    }
    let role = request.role.parse().map_err(|error| Refusal::malformed(format!("invalid role: {error}")))?;
    created(&api, kind(USER), Rights { role, stacks: request.stacks.clone() }, request).await
}

/// `POST /swarm/jointokens`.
pub(crate) async fn create_join_token(
    api: Api,
    JsonBody(request): JsonBody<CredentialCreate>,
) -> Result<(StatusCode, Json<Credential>), Refusal> {
    let kind = match request.role.as_str() {
        _ if !request.stacks.is_empty() || !request.addresses.is_empty() => {
            return Err(Refusal::malformed("a join token has neither stacks nor addresses"));
        }
        "worker" => CredentialKind::WorkerJoin,
        "manager" => CredentialKind::ManagerJoin,
        other => return Err(Refusal::malformed(format!("invalid role '{other}': use worker or manager"))),
    };
    created(&api, kind, Rights::default(), request).await
}

async fn created(
    api: &Api,
    kind: CredentialKind,
    rights: Rights,
    request: CredentialCreate,
) -> Result<(StatusCode, Json<Credential>), Refusal> {
    let CredentialCreate { name, expires_in, uses, addresses, .. } = request;
    let request = CredentialRequest {
        name,
        kind,
        rights,
        valid_for: expires_in.map(Duration::from_secs),
        uses,
        addresses,
    };
    let (credential, secret) = api.reading().await?.control.create_credential(request).await?;
    Ok((StatusCode::CREATED, Json(Credential { secret, ..Credential::of(&credential, api.env.now()) })))
}

/// `DELETE /users/{name}` and `DELETE /tokens/{name}`.
pub(crate) async fn remove<const USER: bool>(
    api: Api,
    Path(name): Path<String>,
) -> Result<StatusCode, Refusal> {
    api.reading().await?.control.remove_credential(kind(USER).word(), &name).await?;
    Ok(StatusCode::NO_CONTENT)
}
