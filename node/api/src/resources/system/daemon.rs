//! Calls that concern the daemon itself. Docker has none of them.

use axum::Json;
use serde_json::{Value, json};
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::http::refusal::Refusal;

/// `POST /system/restart`.
pub(crate) async fn restart(daemon_host: Uses<dyn DaemonHost>) -> Result<Json<Value>, Refusal> {
    let version = daemon_host.daemon_restart().await?;
    Ok(Json(json!({ "Version": version })))
}

/// `POST /system/drain`.
pub(crate) async fn drain(daemon_host: Uses<dyn DaemonHost>) -> Result<Json<Value>, Refusal> {
    let stopped = daemon_host.daemon_drain().await?;
    Ok(Json(json!({ "ContainersStopped": stopped })))
}
