//! Pauses and resumes updates. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_manager::Updates;
use skep_rest::UpdatesChanged;

/// `POST /services/{id}/pause` and `POST /services/{id}/resume`.
pub(crate) async fn service<const PAUSE: bool>(
    api: Api,
    Path(name): Path<String>,
) -> Result<Json<UpdatesChanged>, Refusal> {
    change(&api, Updates::OfService(&name), PAUSE).await
}

/// `POST /stacks/{name}/pause` and `POST /stacks/{name}/resume`.
pub(crate) async fn stack<const PAUSE: bool>(
    api: Api,
    Path(name): Path<String>,
) -> Result<Json<UpdatesChanged>, Refusal> {
    change(&api, Updates::OfStack(&name), PAUSE).await
}

async fn change(api: &Api, updates: Updates<'_>, pause: bool) -> Result<Json<UpdatesChanged>, Refusal> {
    let control = api.reading().await?.control;
    let services =
        if pause { control.pause_updates(updates).await? } else { control.resume_updates(updates).await? };
    Ok(Json(UpdatesChanged { services }))
}
