//! Receives the files of a project. Docker's API has no such call.

use axum::Json;
use axum::body::Body;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::images::ImageHost;
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::refusal::Refusal;
use skep_model::{ProjectFile, validate_stack_name};

/// `POST /stacks/{name}/files`: takes a tar archive, and returns the `Image` for an entry of `ProjectFiles`.
pub(crate) async fn upload(
    api: Api,
    image_host: Uses<dyn ImageHost>,
    Path(stack): Path<String>,
    body: Body,
) -> Result<Json<String>, Refusal> {
    let body = Incoming::new(body);
    let imported = import(&api, &*image_host, &stack, &body).await;
    Ok(Json(format!("{}@{}", ProjectFile::REPOSITORY, body.settle(imported).await?)))
}

async fn import(
    api: &Api,
    image_host: &dyn ImageHost,
    stack: &str,
    body: &Incoming,
) -> Result<String, Refusal> {
    validate_stack_name(stack).map_err(Refusal::malformed)?;
    // Only a manager takes them.
    api.reading().await?;
    Ok(image_host.files_import(body.upload(), stack).await?)
}
