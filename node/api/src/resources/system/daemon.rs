//! Calls that concern the daemon itself. Docker has none of them.

use axum::Json;
use serde_json::{Value, json};

use crate::context::api::Api;
use crate::http::refusal::Refusal;

/// `POST /system/restart`.
pub(crate) async fn restart(api: Api) -> Result<Json<Value>, Refusal> {
    let version = api.host.daemon_restart().await?;
    Ok(Json(json!({ "Version": version })))
}

/// `POST /system/drain`.
pub(crate) async fn drain(api: Api) -> Result<Json<Value>, Refusal> {
    let stopped = api.host.daemon_drain().await?;
    Ok(Json(json!({ "ContainersStopped": stopped })))
}
