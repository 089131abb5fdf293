//! Builds images.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::http::HeaderMap;
use axum::response::Response;
use futures::{StreamExt, stream};
use serde::de::DeserializeOwned;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::builds::{BuildEvents, BuildHost, ImageBuild};
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::streams::Upload;
use skep_api_base::http::body::streamed;
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_manager::access::is_within_grants;
use skep_model::protocol::KEPT_CONTEXT_PREFIX;
use skep_model::{ImageReference, ReleaseState, Service};
use skep_rest::BuildPruned;
use skep_store::View;

use super::build_keys::SentKeys;
use super::build_lines::ProgressFormat;
use super::builders::check_builder;
use crate::access::confine_build;
use crate::buildkit::{self, Builder, ContextSource, Vertices};

/// The value of `remote` with which a client says that its session has the files.
const IN_SESSION: &str = "client-session";

/// `POST /build`. With `version=2` the client speaks BuildKit's protocol, as Docker's did before buildx.
pub(crate) async fn build(
    builder: Builder,
    image_host: Uses<dyn ImageHost>,
    params: Params,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Refusal> {
    let body = Incoming::new(body);
    let started = start(&builder, &*image_host, &params, &headers, body.upload()).await;
    let (mut lines, events) = body.settle(started).await?;
    let first = stream::iter(lines.first());
    Ok(streamed("application/json", first.chain(events.flat_map(move |event| stream::iter(lines.of(event))))))
}

/// `POST /build/prune`. All of it goes, so `all` and the sizes to keep make no difference.
pub(crate) async fn prune(
    build_host: Uses<dyn BuildHost>,
    params: Params,
) -> Result<Json<BuildPruned>, Refusal> {
    if params.get("filters").is_some_and(|filters| !matches!(filters, "" | "{}")) {
        return Err(Refusal::unsupported("choosing what to remove of the build cache (filters=)"));
    }
    let (deleted, space_reclaimed) = build_host.builds_prune().await?;
    Ok(Json(BuildPruned { caches_deleted: Some(deleted), space_reclaimed }))
}

async fn start(
    builder: &Builder,
    image_host: &dyn ImageHost,
    params: &Params,
    headers: &HeaderMap,
    body: Upload,
) -> Result<(ProgressFormat, BuildEvents), Refusal> {
    let (mut build, is_buildkit) = (request(params, headers)?, params.get("version") == Some("2"));
    let api = &builder.api;
    if api.confined().is_some() && params.get("ssh").is_some() {
        return Err(Refusal::denied(
            "permission denied: the node's SSH agents need role admin for all stacks",
        ));
    }
    check_builder(api)?;
    confine_build(api, image_host, &mut build).await?;
    let stack = build.confined.as_ref().map(|access| access.stack.as_str()).or(params.get("stack"));
    if let Some(stack) = stack.map(str::to_owned)
        && let Ok(managing) = api.managing()
    {
        let view = managing.control.view();
        build.quota = view.quota_of(&stack).cloned();
        // Whoever cannot get into the stack's tasks must not read their images either.
        if build.confined.is_none() || is_within_grants(&view, &stack) {
            offer_deployed_images(&view, &stack, params.flag("reuse"), &mut build);
        }
    }
    // A plan is refused for the same names as its deployment, but moves none.
    if params.flag("dryrun") {
        build.names.clear();
    }
    // A session belongs to whoever opened it.
    if build.confined.is_some() && params.get("session").is_some() && is_buildkit {
        return Err(Refusal::denied(
            "permission denied: BuildKit needs role admin for all stacks: use skep build",
        ));
    }
    let lines = match (is_buildkit, params.flag("q")) {
        (true, _) => ProgressFormat::Traces(Vertices::new(&api.env, &build.names)),
        (false, true) => ProgressFormat::Quiet,
        (false, false) => ProgressFormat::Text(build.names.clone()),
    };
    let session = params.get("session").filter(|_| is_buildkit);
    let source = match session.filter(|_| params.get("remote") == Some(IN_SESSION)) {
        Some(id) => ContextSource::Directories(id.to_owned(), id.to_owned()),
        None if build.changed_context.is_some() => ContextSource::Body(body),
        None => params
            .refuse("remote", "a build context that the daemon fetches (remote=)")
            .map(|()| ContextSource::Body(body))?,
    };
    let events = match (session, source) {
        (None, ContextSource::Body(body)) => builder.builds.image_build(build, body).await?,
        (id, source) => {
            let started = buildkit::start(builder, id.unwrap_or_default(), build, source).await;
            started.map_err(|status| Refusal::malformed(status.message()))?
        }
    };
    Ok((lines, events))
}

fn offer_deployed_images(view: &View, stack: &str, reuse: bool, build: &mut ImageBuild) {
    let services = view.stack_services(stack);
    let specs = services.iter().flat_map(|service| service.previous_spec.iter().chain([&service.spec]));
    let images = specs.filter(|spec| spec.stack() == Some(stack)).map(|spec| &spec.task.container.image);
    build.stack_images = images.filter(|image| image.contains('@')).cloned().collect();
    if reuse {
        build.deployed = services.iter().find_map(|service| reusable_image(service, &build.names)).cloned();
    }
}

/// The service's image if it has one of these names. That of a failed release may be what is wrong.
fn reusable_image<'s>(service: &'s Service, names: &[String]) -> Option<&'s String> {
    let has_failed = service.releases.wanted.state == ReleaseState::Failed;
    let spec = if has_failed { service.previous_spec.as_ref()? } else { &service.spec };
    let image = &spec.task.container.image;
    names.iter().any(|name| ImageReference::is_pin_of(image, name)).then_some(image)
}

fn request(params: &Params, headers: &HeaderMap) -> Result<ImageBuild, Refusal> {
    params.refuse("squash", "squashing the layers of a build (squash=)")?;
    if params.get("outputs").is_some_and(|outputs| !matches!(outputs, "null" | "[]")) {
        params.refuse("outputs", "other outputs of a build than an image (outputs=)")?;
    }
    Ok(ImageBuild {
        names: params.all("t").filter(|name| !name.is_empty()).map(str::to_owned).collect(),
        bases: params.all("base").map(str::to_owned).collect(),
        dockerfile: params.get("dockerfile").unwrap_or("Dockerfile").to_owned(),
        keep_context: params.get("keep").map(str::to_owned),
        changed_context: params
            .get("remote")
            .and_then(|remote| remote.strip_prefix(KEPT_CONTEXT_PREFIX))
            .map(str::to_owned),
        target: params.get("target").map(str::to_owned),
        args: json(params, "buildargs")?,
        labels: json(params, "labels")?,
        no_cache: params.flag("nocache"),
        cache_from: json(params, "cachefrom")?,
        inline_cache: false,
        contexts: json(params, "contexts")?,
        pull: params.flag("pull"),
        network: params.get("networkmode").unwrap_or("default").to_owned(),
        extra_hosts: params
            .all("extrahosts")
            .flat_map(|hosts| hosts.split(','))
            .filter(|host| !host.is_empty())
            .map(str::to_owned)
            .collect(),
        file: None,
        confined: None,
        stack_images: Vec::new(),
        for_release: params.flag("release"),
        deployed: None,
        quota: None,
        platform: params.get("platform").map(str::to_owned),
        keys: Some(Arc::new(SentKeys::read(headers, json(params, "ssh")?)?)),
    })
}

fn json<T: DeserializeOwned + Default>(params: &Params, key: &str) -> Result<T, Refusal> {
    let Some(text) = params.get(key) else { return Ok(T::default()) };
    let read: Option<T> =
        serde_json::from_str(text).map_err(|error| Refusal::malformed(format!("{key}: {error}")))?;
    Ok(read.unwrap_or_default())
}
