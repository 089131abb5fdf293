//! Tells which nodes have a path. Docker's API has no such calls.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Path;
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_api_base::relay::paths::look;
use skep_manager::groups::is_single_file;
use skep_model::{Grant, GrantKind, Node, NodeState, StackSpec, directory_volume, limits};
use skep_rest::{NodePath, StackPath};

use crate::resources::volumes::local;

const NODES_AT_ONCE: usize = 64;

/// `GET /system/paths`: what this node has at each `path`. With `modified`, also their digests. With `volume`, the paths
/// are in that.
pub(crate) async fn of_node(
    daemon_host: Uses<dyn DaemonHost>,
    volume_host: Uses<dyn VolumeHost>,
    params: Params,
) -> Result<Json<Vec<NodePath>>, Refusal> {
    let modified = params.get("modified").map(str::parse).transpose().map_err(Refusal::malformed)?;
    let root = match params.get("volume") {
        Some(name) => format!("{}/", local::inspect(volume_host, Path(name.to_owned())).await?.mountpoint),
        None => String::new(),
    };
    let mut found = Vec::new();
    for path in params.all("path") {
        found.push(daemon_host.look_at_path(format!("{root}{path}"), modified).await);
    }
    Ok(Json(found))
}

/// `POST /stacks/{name}/paths`: the nodes that have each of these paths. A caller learns nothing about a path that it may not
/// mount. With `volume`, which is for admins, the paths are in that.
pub(crate) async fn of_swarm(
    api: Api,
    Path(stack): Path<String>,
    params: Params,
    JsonBody(paths): JsonBody<Vec<String>>,
) -> Result<Json<Vec<StackPath>>, Refusal> {
    if paths.len() > limits::ASKED_PATHS_MAX {
        return Err(Refusal::malformed(format!(
            "at most {} paths can be asked for",
            limits::ASKED_PATHS_MAX
        )));
    }
    Ok(Json(on_nodes(&api, &stack, paths, params.get("volume")).await?))
}

/// A node that does not answer may have them all.
pub(super) async fn on_nodes(
    api: &Api,
    stack: &str,
    paths: Vec<String>,
    volume: Option<&str>,
) -> Result<Vec<StackPath>, Refusal> {
    on_nodes_where(api, stack, paths, volume, |found| Some(found.is_none_or(|path| path.exists))).await
}

/// The paths that a stack's backups are to cover from now on, and that are single files on some node.
pub(super) async fn single_files(api: &Api, stack: &StackSpec) -> Result<Vec<String>, Refusal> {
    let view = api.managing()?.view();
    let mut new = BTreeSet::new();
    for spec in &stack.services {
        let deployed =
            view.service_named(&spec.name).into_iter().flat_map(|known| known.spec.included_paths());
        let deployed = BTreeSet::from_iter(deployed);
        new.extend(spec.included_paths().filter(|path| !deployed.contains(path)).map(str::to_owned));
    }
    // The swarm knows those that have been written, also on a node that is down.
    let is_known = |path: &String| {
        view.volumes_named(&directory_volume(path), None).any(|record| is_single_file(&view, record))
    };
    let (mut files, open): (Vec<_>, Vec<_>) = new.into_iter().partition(is_known);
    for some in open.chunks(limits::ASKED_PATHS_MAX) {
        let answers =
            on_nodes_where(api, &stack.name, some.to_vec(), None, |found| Some(found?.is_file)).await?;
        files.extend(answers.into_iter().filter(|own| !own.hostnames.is_empty()).map(|own| own.path));
    }
    Ok(files)
}

/// What a node says of a path, or none if it does not answer, decides whether it is listed. With no verdict, the request fails.
type PathTest = fn(Option<&NodePath>) -> Option<bool>;

async fn on_nodes_where(
    api: &Api,
    stack: &str,
    paths: Vec<String>,
    volume: Option<&str>,
    test: PathTest,
) -> Result<Vec<StackPath>, Refusal> {
    let view = api.reading().await?.view();
    let access = view.access_of(stack);
    let entry = |path: String| {
        let is_granted =
            volume.is_none() && access.allows(&Grant::new(GrantKind::Bind, &format!("{path}/:ro")));
        StackPath { allowed: api.confined().is_none() || is_granted, path, hostnames: Vec::new() }
    };
    let mut answer: Vec<StackPath> = paths.into_iter().map(entry).collect();
    let asked: Vec<String> = answer.iter().filter(|it| it.allowed).map(|it| it.path.clone()).collect();
    if asked.is_empty() {
        return Ok(answer);
    }
    let nodes = view.nodes().filter(|node| match volume {
        // One that is down cannot tell, and may well have the data.
        Some(name) => node.has_volume(name),
        None => node.status.state == NodeState::Ready,
    });
    let asking: Vec<_> = nodes.map(|node| has_paths(api, node, &asked, volume, test)).collect();
    let mut reports = stream::iter(asking).buffered(NODES_AT_ONCE);
    while let Some((hostname, has)) = reports.next().await {
        let has = has.ok_or_else(|| {
            unavailable(format!(
                "{hostname} does not answer, so {} cannot be checked there: try again in a minute",
                asked.join(", ")
            ))
        })?;
        let entries = answer.iter_mut().filter(|entry| entry.allowed);
        entries
            .zip(has)
            .filter(|(_, has)| *has)
            .for_each(|(entry, _)| entry.hostnames.push(hostname.clone()));
    }
    Ok(answer)
}

async fn has_paths(
    api: &Api,
    node: &Node,
    paths: &[String],
    volume: Option<&str>,
    test: PathTest,
) -> (String, Option<Vec<bool>>) {
    let has = match look(api, node.id, paths, volume.map(|name| ("volume", name.to_owned()))).await {
        Ok(found) => found.iter().map(|path| test(Some(path))).collect(),
        Err(_) => test(None).map(|verdict| vec![verdict; paths.len()]),
    };
    (node.description.hostname.clone(), has)
}
