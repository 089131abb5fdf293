//! Saves, loads and imports images as archives.

use axum::body::Body;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use futures::stream;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_rest::{DistributionPlatform, ProgressLine, image_architecture};

use super::registries::{self, RegistryLogin};

/// `GET /images/get?names=`.
pub(crate) async fn save(image_host: Uses<dyn ImageHost>, params: Params) -> Result<Response, Refusal> {
    let names: Vec<String> = params.all("names").filter(|name| !name.is_empty()).map(str::to_owned).collect();
    if names.is_empty() {
        return Err(Refusal::malformed("no image is given: send ?names=NAME for each image to save"));
    }
    saved(&*image_host, names, &params).await
}

/// A response with the given images as one archive.
pub(crate) async fn saved(
    image_host: &dyn ImageHost,
    names: Vec<String>,
    params: &Params,
) -> Result<Response, Refusal> {
    if params.get("platform").is_some() {
        for name in &names {
            check_platform(params, &image_host.image(name).await?.architecture)?;
        }
    }
    let archive = image_host.image_save(names).await?;
    let kind = HeaderValue::from_static("application/x-tar");
    Ok(([(header::CONTENT_TYPE, kind)], Body::from_stream(archive)).into_response())
}

/// `POST /images/load`.
pub(crate) async fn load(
    daemon_host: Uses<dyn DaemonHost>,
    image_host: Uses<dyn ImageHost>,
    params: Params,
    body: Body,
) -> Result<Response, Refusal> {
    let body = Incoming::new(body);
    let loaded = match check_platform(&params, &own_architecture(&*daemon_host)) {
        Ok(()) => image_host.image_load(body.upload()).await.map_err(Refusal::from),
        Err(refusal) => Err(refusal),
    };
    let loaded = body.settle(loaded).await?;
    Ok(answer(loaded.into_iter().map(|name| {
        let what = if name.starts_with("sha256:") { "Loaded image ID" } else { "Loaded image" };
        ProgressLine { stream: Some(format!("{what}: {name}\n")), ..ProgressLine::default() }
    })))
}

/// `POST /images/create`: pulls an image (`fromImage=`) or imports a root file system (`fromSrc=-`).
pub(crate) async fn create(
    daemon_host: Uses<dyn DaemonHost>,
    image_host: Uses<dyn ImageHost>,
    registry_host: Uses<dyn RegistryHost>,
    params: Params,
    login: RegistryLogin,
    body: Body,
) -> Result<Response, Refusal> {
    if params.get("fromImage").is_some() {
        return registries::pull(&*registry_host, &params, login).await;
    }
    let body = Incoming::new(body);
    let imported = match check_import(&params)
        .and_then(|()| check_platform(&params, &own_architecture(&*daemon_host)))
    {
        Ok(()) => import(&*image_host, &params, &body).await,
        Err(refusal) => Err(refusal),
    };
    let id = body.settle(imported).await?;
    Ok(answer([ProgressLine { status: Some(id), ..ProgressLine::default() }]))
}

async fn import(image_host: &dyn ImageHost, params: &Params, body: &Incoming) -> Result<String, Refusal> {
    let changes: Vec<String> = params.all("changes").map(str::to_owned).collect();
    Ok(image_host.image_import(body.upload(), target(params).as_deref(), &changes).await?)
}

fn check_import(params: &Params) -> Result<(), Refusal> {
    match params.get("fromSrc") {
        Some("-") => {}
        Some(_) => return Err(Refusal::unsupported("importing from an address (fromSrc other than -)")),
        None => {
            let text =
                "no source for the image is given: send fromImage=NAME, or fromSrc=- and a tar archive";
            return Err(Refusal::malformed(text));
        }
    }
    params.refuse("message", "a commit message of an import (message=)")
}

fn own_architecture(daemon_host: &dyn DaemonHost) -> String {
    image_architecture(&daemon_host.facts().host.architecture).to_owned()
}

/// A node keeps one version of each image, so a client can only ask for that one. It names platforms as
/// `OS/ARCHITECTURE`, or in JSON.
fn check_platform(params: &Params, architecture: &str) -> Result<(), Refusal> {
    let fits = |text: &str| match serde_json::from_str::<DistributionPlatform>(text) {
        Ok(platform) => platform.os == "linux" && platform.architecture == architecture,
        Err(_) => text.split('/').take(2).all(|word| word == "linux" || word == architecture),
    };
    if params.get("platform").is_none() || params.all("platform").any(fits) {
        return Ok(());
    }
    Err(Refusal::not_found(format!(
        "no such platform: this node has only the version for linux/{architecture}"
    )))
}

fn answer(lines: impl IntoIterator<Item = ProgressLine>) -> Response {
    let lines: Vec<Bytes> = lines.into_iter().map(|line| json_line(&line)).collect();
    streamed("application/json", stream::iter(lines))
}

/// The image name from the parameters `repo` and `tag`.
pub(crate) fn target(params: &Params) -> Option<String> {
    let repo = params.get("repo")?;
    Some(params.get("tag").map_or_else(|| repo.to_owned(), |tag| format!("{repo}:{tag}")))
}
