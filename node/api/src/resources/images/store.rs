//! Lists, inspects, names and removes images of this node.

use axum::Json;
use axum::extract::Path;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{DeletedImage, ImageSummary, ImagesPruned};

use super::archives::saved;
use super::filters::ImageConditions;
use super::registries::{self, RegistryLogin};
use crate::resources::images::archives::target;
use crate::resources::unsupported;

/// The label of images that only keep a layer for later builds.
pub(crate) const BUILD_LABEL: &str = "skep.build";
const FILTERS: &[&str] = &["before", "dangling", "label", "reference", "since", "until"];
const PRUNE_FILTERS: &[&str] = &["dangling", "label", "label!", "until"];

/// `GET /images/json`.
pub(crate) async fn list(
    api: Api,
    image_host: Uses<dyn ImageHost>,
    params: Params,
) -> Result<Json<Vec<ImageSummary>>, Refusal> {
    let filters = params.filters(FILTERS)?;
    let mut images = image_host.images().await?;
    if !params.flag("all") {
        images.retain(|image| !image.labels.as_ref().is_some_and(|labels| labels.contains_key(BUILD_LABEL)));
    }
    let conditions = ImageConditions::new(&api, &*image_host, &filters, &images).await?;
    images = images.into_iter().filter_map(|image| conditions.fitting(image)).collect();
    if !params.flag("shared-size") {
        images.iter_mut().for_each(|image| image.shared_size = -1);
    }
    Ok(Json(images))
}

/// `POST /images/prune`: removes images without a tag that no container uses. With the filter
/// `dangling=false`, also those with tags.
pub(crate) async fn prune(
    api: Api,
    image_host: Uses<dyn ImageHost>,
    params: Params,
) -> Result<Json<ImagesPruned>, Refusal> {
    let filters = params.filters(PRUNE_FILTERS)?;
    let with_tags = filters.switch("dangling")? == Some(false);
    let images = image_host.images().await?;
    let conditions = ImageConditions::to_prune(&api, &filters)?;
    let goes = |image: &ImageSummary| with_tags || image.repo_tags.is_empty();
    let fitting = images.into_iter().filter(goes).filter_map(|image| conditions.fitting(image));
    let ids = fitting.filter(|image| image.containers <= 0).map(|image| image.id).collect();
    let (deleted, space_reclaimed) = image_host.images_prune(ids).await?;
    Ok(Json(ImagesPruned { images_deleted: Some(deleted), space_reclaimed }))
}

/// `GET /images/{name}/json`, `/history` and `/get`. Image names contain slashes, so the last part of the
/// path selects the call.
pub(crate) async fn get(
    image_host: Uses<dyn ImageHost>,
    Path(path): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    match path.rsplit_once('/') {
        Some((name, "json")) => Ok(Json(image_host.image(name).await?).into_response()),
        Some((name, "history")) => Ok(Json(image_host.image_history(name).await?).into_response()),
        Some((name, "get")) => saved(&*image_host, vec![name.to_owned()], &params).await,
        _ => Err(unsupported::refusal(&Method::GET, &format!("/images/{path}"))),
    }
}

/// `POST /images/{name}/tag` and `/push`.
pub(crate) async fn post(
    image_host: Uses<dyn ImageHost>,
    registry_host: Uses<dyn RegistryHost>,
    Path(path): Path<String>,
    params: Params,
    login: RegistryLogin,
) -> Result<Response, Refusal> {
    match path.rsplit_once('/') {
        Some((name, "tag")) => {
            let target = target(&params).ok_or_else(|| {
                Refusal::malformed("the new name is missing: send it as ?repo=NAME&tag=TAG")
            })?;
            image_host.image_tag(name, &target).await?;
            Ok(StatusCode::CREATED.into_response())
        }
        Some((name, "push")) => registries::push(&*registry_host, name, &params, login).await,
        _ => Err(unsupported::refusal(&Method::POST, &format!("/images/{path}"))),
    }
}

/// `DELETE /images/{name}`. `noprune` is ignored, because images have no parents here.
pub(crate) async fn remove(
    image_host: Uses<dyn ImageHost>,
    Path(name): Path<String>,
    params: Params,
) -> Result<Json<Vec<DeletedImage>>, Refusal> {
    Ok(Json(image_host.image_remove(&name, params.flag("force")).await?))
}
