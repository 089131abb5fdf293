//! Lists, inspects, names and removes images of this node.

use axum::Json;
use axum::extract::Path;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use skep_rest::{DeletedImage, ImageSummary, ImagesPruned};

use super::archives::saved;
use super::filters::ImageConditions;
use super::registries::{self, RegistryLogin};
use crate::context::api::Api;
use crate::http::params::Params;
use crate::http::refusal::Refusal;
use crate::resources::unsupported;

/// The label of images that only keep a layer for later builds.
pub(crate) const BUILD_LABEL: &str = "skep.build";
const FILTERS: &[&str] = &["before", "dangling", "label", "reference", "since", "until"];
const PRUNE_FILTERS: &[&str] = &["dangling", "label", "label!", "until"];

/// `GET /images/json`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<ImageSummary>>, Refusal> {
    let filters = params.filters(FILTERS)?;
    let mut images = api.host.images().await?;
    if !params.flag("all") {
        images.retain(|image| !image.labels.as_ref().is_some_and(|labels| labels.contains_key(BUILD_LABEL)));
    }
    let conditions = ImageConditions::new(&api, &filters, &images).await?;
    images = images.into_iter().filter_map(|image| conditions.fitting(image)).collect();
    if !params.flag("shared-size") {
        images.iter_mut().for_each(|image| image.shared_size = -1);
    }
    Ok(Json(images))
}

/// `POST /images/prune`: removes images without a tag that no container uses. With the filter
/// `dangling=false`, also those with tags.
pub(crate) async fn prune(api: Api, params: Params) -> Result<Json<ImagesPruned>, Refusal> {
    let filters = params.filters(PRUNE_FILTERS)?;
    let with_tags = filters.switch("dangling")? == Some(false);
    let images = api.host.images().await?;
    let conditions = ImageConditions::to_prune(&api, &filters)?;
    let goes = |image: &ImageSummary| with_tags || image.repo_tags.is_empty();
    let fitting = images.into_iter().filter(goes).filter_map(|image| conditions.fitting(image));
    let ids = fitting.filter(|image| image.containers <= 0).map(|image| image.id).collect();
    let (deleted, space_reclaimed) = api.host.images_prune(ids).await?;
    Ok(Json(ImagesPruned { images_deleted: Some(deleted), space_reclaimed }))
}

/// `GET /images/{name}/json`, `/history` and `/get`. Image names contain slashes, so the last part of the
/// path selects the call.
pub(crate) async fn get(api: Api, Path(path): Path<String>, params: Params) -> Result<Response, Refusal> {
    match path.rsplit_once('/') {
        Some((name, "json")) => Ok(Json(api.host.image(name).await?).into_response()),
        Some((name, "history")) => Ok(Json(api.host.image_history(name).await?).into_response()),
        Some((name, "get")) => saved(&api, vec![name.to_owned()], &params).await,
        _ => Err(unsupported::refusal(&Method::GET, &format!("/images/{path}"))),
    }
}

/// `POST /images/{name}/tag` and `/push`.
pub(crate) async fn post(
    api: Api,
    Path(path): Path<String>,
    params: Params,
    login: RegistryLogin,
) -> Result<Response, Refusal> {
    match path.rsplit_once('/') {
        Some((name, "tag")) => {
            let target = target(&params).ok_or_else(|| {
                Refusal::malformed("the new name is missing: send it as ?repo=NAME&tag=TAG")
            })?;
            api.host.image_tag(name, &target).await?;
            Ok(StatusCode::CREATED.into_response())
        }
        Some((name, "push")) => registries::push(&api, name, &params, login).await,
        _ => Err(unsupported::refusal(&Method::POST, &format!("/images/{path}"))),
    }
}

/// `DELETE /images/{name}`. `noprune` is ignored, because images have no parents here.
pub(crate) async fn remove(
    api: Api,
    Path(name): Path<String>,
    params: Params,
) -> Result<Json<Vec<DeletedImage>>, Refusal> {
    Ok(Json(api.host.image_remove(&name, params.flag("force")).await?))
}

/// The image name from the parameters `repo` and `tag`.
pub(crate) fn target(params: &Params) -> Option<String> {
    let repo = params.get("repo")?;
    Some(params.get("tag").map_or_else(|| repo.to_owned(), |tag| format!("{repo}:{tag}")))
}
