//! Calls on the swarm as a whole.

use axum::Json;
use axum::body::Body;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::swarm::{MembershipHost, SwarmState};
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::warnings;
use skep_api_monitoring::events::history::EventHistory;
use skep_manager::{GivenRoot, Rotation};
use skep_rest::{Swarm, SwarmInit, SwarmJoin, SwarmSpec, SwarmUnlockKey};

use crate::resources::services::change::version;

/// `GET /swarm`.
pub(crate) async fn inspect(api: Api) -> Result<Json<Swarm>, Refusal> {
    let view = api.reading().await?.view();
    let cluster = view.cluster().ok_or_else(not_there)?;
    Ok(Json(Swarm::from(&**cluster)))
}

/// `POST /swarm/init`.
pub(crate) async fn init(
    api: Api,
    membership_host: Uses<dyn MembershipHost>,
    events: Uses<EventHistory>,
    JsonBody(request): JsonBody<SwarmInit>,
) -> Result<(HeaderMap, Json<String>), Refusal> {
    let fixed = warnings::of_raft(&request.spec.raft);
    let node = membership_host.swarm_init(request).await?;
    events.enter_swarm(&api.env).await;
    Ok((warnings::as_headers(&fixed), Json(node)))
}

/// `POST /swarm/join`.
pub(crate) async fn join(
    api: Api,
    membership_host: Uses<dyn MembershipHost>,
    events: Uses<EventHistory>,
    JsonBody(request): JsonBody<SwarmJoin>,
) -> Result<StatusCode, Refusal> {
    membership_host.swarm_join(request).await?;
    events.enter_swarm(&api.env).await;
    Ok(StatusCode::OK)
}

/// `POST /swarm/update?version=&rotateWorkerToken=&rotateManagerToken=&rotateManagerUnlockKey=`. With
/// `defaultAddrPool=CIDR,...`, which Docker does not have, it sets the address pools and moves networks into them.
pub(crate) async fn update(
    api: Api,
    params: Params,
    JsonBody(spec): JsonBody<SwarmSpec>,
) -> Result<HeaderMap, Refusal> {
    let managing = api.reading().await?;
    let view = managing.view();
    let cluster = view.cluster().ok_or_else(not_there)?;
    let root = spec.signing_root()?.map(|(certificate_pem, key_pem)| GivenRoot { certificate_pem, key_pem });
    let pools = params.get("defaultAddrPool");
    let rotation = Rotation {
        worker_token: params.flag("rotateWorkerToken"),
        manager_token: params.flag("rotateManagerToken"),
        root,
        unlock_key: params.flag("rotateManagerUnlockKey"),
        subnets: pools.is_some(),
    };
    spec.supported()?;
    let fixed = warnings::of_raft(&spec.raft);
    let mut spec = spec.applied(cluster.spec.clone());
    if let Some(pools) = pools {
        let pools: Result<_, _> = pools.split(',').map(str::parse).collect();
        spec.address_pools = pools.map_err(|error| Refusal::new(StatusCode::BAD_REQUEST, error))?;
        spec.pools_given = true;
    }
    managing.control.update_cluster(version(&params, "swarm")?, spec, rotation).await?;
    Ok(warnings::as_headers(&fixed))
}

/// `GET /swarm/unlockkey`.
pub(crate) async fn unlock_key(api: Api) -> Result<Json<SwarmUnlockKey>, Refusal> {
    let key = api.reading().await?.control.unlock_key();
    Ok(Json(SwarmUnlockKey { unlock_key: key.0 }))
}

/// `POST /swarm/unlock`.
pub(crate) async fn unlock(
    api: Api,
    membership_host: Uses<dyn MembershipHost>,
    events: Uses<EventHistory>,
    JsonBody(request): JsonBody<SwarmUnlockKey>,
) -> Result<StatusCode, Refusal> {
    if !matches!(api.swarm.swarm(), SwarmState::Locked) {
        // A node that is not a manager gets that error first, as in Docker.
        api.managing()?;
    }
    membership_host.swarm_unlock(request.unlock_key).await?;
    events.enter_swarm(&api.env).await;
    Ok(StatusCode::OK)
}

fn not_there() -> Refusal {
    Refusal::new(
        StatusCode::SERVICE_UNAVAILABLE,
        "Manager is being prepared: the swarm's state is not ready yet. Try again in a moment.",
    )
}

/// `GET /swarm/backup`: the swarm's complete state, including its secrets, for `POST /swarm/restore`. Docker
/// has no such call.
pub(crate) async fn backup(api: Api) -> Result<Response, Refusal> {
    let backup = api.reading().await?.control.backup();
    let backup = backup.map_err(|error| Refusal::new(StatusCode::INTERNAL_SERVER_ERROR, error))?;
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], backup).into_response())
}

/// `POST /swarm/restore?advertiseAddr=`. Docker has no such call.
pub(crate) async fn restore(
    membership_host: Uses<dyn MembershipHost>,
    params: Params,
    body: Body,
) -> Result<Json<String>, Refusal> {
    let body = Incoming::new(body);
    let advertise = params.get("advertiseAddr").unwrap_or_default();
    let restored = membership_host.swarm_restore(body.upload(), advertise).await.map_err(Refusal::from);
    Ok(Json(body.settle(restored).await?))
}

/// `POST /swarm/leave`.
pub(crate) async fn leave(
    membership_host: Uses<dyn MembershipHost>,
    params: Params,
) -> Result<StatusCode, Refusal> {
    membership_host.swarm_leave(params.flag("force")).await?;
    Ok(StatusCode::OK)
}
