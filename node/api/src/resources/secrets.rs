//! Secrets and configs. Their calls are the same, except that the content of a secret is never shown.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_manager::ContentKind;
use skep_manager::PreStartSteps;
use skep_model::{self as model, ConfigId, SecretId};
use skep_rest::{ContentCreated, ContentObject, ContentPurged, ContentRotate, ContentRotated, ContentSpec};

use super::services::change::version;

const FILTERS: &[&str] = &["id", "name", "names", "label"];

/// How a secret or a config is shown in JSON.
pub(crate) trait ContentJson: ContentKind {
    fn shown(held: &model::ContentObject<Self>) -> ContentObject;
}

impl ContentJson for SecretId {
    fn shown(held: &model::ContentObject<Self>) -> ContentObject {
        ContentObject::secret(held)
    }
}

impl ContentJson for ConfigId {
    fn shown(held: &model::ContentObject<Self>) -> ContentObject {
        ContentObject::config(held)
    }
}

/// `GET /secrets` and `GET /configs`.
pub(crate) async fn list<I: ContentJson>(
    api: Api,
    params: Params,
) -> Result<Json<Vec<ContentObject>>, Refusal> {
    let filters = params.filters(FILTERS)?;
    let view = api.reading().await?.view();
    let fits = |held: &ContentObject| {
        filters.prefix("id", &held.id)
            && filters.prefix("name", &held.spec.name)
            && filters.any("names", |name| name == held.spec.name)
            && held.spec.labels.as_ref().is_none_or(|labels| filters.labels("label", labels))
    };
    Ok(Json(I::all(&view).map(|held| I::shown(held)).filter(fits).collect()))
}

/// `GET /secrets/{id}` and `GET /configs/{id}`.
pub(crate) async fn inspect<I: ContentJson>(
    api: Api,
    Path(reference): Path<String>,
) -> Result<Json<ContentObject>, Refusal> {
    let view = api.reading().await?.view();
    Ok(Json(I::shown(I::find(&view, &reference)?)))
}

/// `POST /secrets/create` and `POST /configs/create`.
pub(crate) async fn create<I: ContentJson>(
    api: Api,
    JsonBody(spec): JsonBody<ContentSpec>,
) -> Result<(StatusCode, Json<ContentCreated>), Refusal> {
    let managing = api.managing()?;
    let id: I =
        managing.control.create_content(model::ContentSpec::try_from(&spec)?, spec.content()?).await?;
    Ok((StatusCode::CREATED, Json(ContentCreated { id: id.to_string() })))
}

/// `POST /secrets/{id}/update?version=` and `POST /configs/{id}/update?version=`: changes labels and content.
/// Docker refuses new content, but its client sends it for changed files of a stack.
pub(crate) async fn update<I: ContentJson>(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
    JsonBody(spec): JsonBody<ContentSpec>,
) -> Result<StatusCode, Refusal> {
    let version = version(&params, I::KIND.word())?;
    let reading = api.reading().await?;
    let view = reading.view();
    let id = I::find(&view, &reference)?.id.to_string();
    let content = spec.data.as_ref().map(|_| spec.content()).transpose()?;
    reading
        .control
        .update_content::<I>(&id, Some(version), model::ContentSpec::try_from(&spec)?, content)
        .await?;
    Ok(StatusCode::OK)
}

/// `POST /secrets/{id}/rotate?version=` and `POST /configs/{id}/rotate?version=`: replaces the content and
/// updates the services that use it. Docker has no such call.
pub(crate) async fn rotate<I: ContentJson>(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
    JsonBody(request): JsonBody<ContentRotate>,
) -> Result<Json<ContentRotated>, Refusal> {
    let version = match params.get("version") {
        Some(_) => Some(version(&params, I::KIND.word())?),
        None => None,
    };
    let control = control_of::<I>(&api, &reference).await?;
    let steps = if params.flag("skipPreStart") { PreStartSteps::Skip } else { PreStartSteps::Run };
    let done = control.rotate_content::<I>(&reference, version, request.content()?, steps).await?;
    Ok(Json(ContentRotated {
        content_version: done.version,
        services: done.services,
        warnings: done.warnings,
    }))
}

/// `POST /secrets/{id}/purge` and `POST /configs/{id}/purge`: deletes all contents but the current one. Docker has no such
/// call.
pub(crate) async fn purge<I: ContentJson>(
    api: Api,
    Path(reference): Path<String>,
) -> Result<Json<ContentPurged>, Refusal> {
    Ok(Json(ContentPurged {
        versions: control_of::<I>(&api, &reference).await?.purge_content::<I>(&reference).await?,
    }))
}

/// `DELETE /secrets/{id}` and `DELETE /configs/{id}`.
pub(crate) async fn remove<I: ContentJson>(
    api: Api,
    Path(reference): Path<String>,
) -> Result<StatusCode, Refusal> {
    control_of::<I>(&api, &reference).await?.remove_content::<I>(&reference).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The way to change this one, if the caller sees it. Otherwise "nothing has changed" would confirm a guessed content.
async fn control_of<I: ContentJson>(api: &Api, reference: &str) -> Result<skep_manager::ControlApi, Refusal> {
    let reading = api.reading().await?;
    if api.confined().is_some() {
        I::find(&reading.view(), reference)?;
    }
    Ok(reading.control)
}
