//! Maps paths to the API's calls.

use axum::Router;
use axum::extract::Request;
use axum::middleware;
use axum::routing::{delete, get, post};
use skep_model::{ConfigId, SecretId};

use crate::api::Api;
use crate::buildkit;
use crate::incoming::Incoming;
use crate::refusal::Refusal;
use crate::resources::content::ContentJson;
use crate::resources::{
    backup, backup_target, build, container, container_calls, container_change, container_files,
    container_stats, content, daemon, disk_usage, doctor, exec, image, image_archive, image_transfer, job,
    network, node, pause, route, service, service_change, service_rebalance, stack, stack_history, swarm,
    swarm_volumes, system, task, task_files, task_forward, unsupported, usage, volume, volume_work, why,
};
use crate::version::negotiate;
use crate::{events, logs, overview};

/// Routes all calls, with and without an API version in the path.
pub(crate) fn router(api: Api) -> Router {
    let calls = Router::new()
        .merge(node_calls())
        .merge(report_calls())
        .merge(swarm_calls())
        .merge(release_calls())
        .merge(data_calls())
        .nest("/secrets", content_calls::<SecretId>())
        .nest("/configs", content_calls::<ConfigId>())
        .merge(missing_objects())
        .fallback(no_call)
        .method_not_allowed_fallback(no_call)
        .with_state(api);
    // This layer removes the version from the path before the inner router matches it.
    Router::new().fallback_service(calls).layer(middleware::from_fn(negotiate))
}

/// Calls that concern only this node.
fn node_calls() -> Router<Api> {
    Router::new()
        .route("/_ping", get(system::ping))
        .route("/version", get(system::version))
        .route("/info", get(system::info))
        .route("/containers/json", get(container::list))
        .route("/containers/create", post(container_change::create))
        .route("/containers/prune", post(container_change::prune))
        .route("/containers/{id}", delete(container_change::remove))
        .route("/containers/{id}/json", get(container::inspect))
        .route("/containers/{id}/start", post(container_change::start))
        .route("/containers/{id}/stop", post(container_change::stop))
        .route("/containers/{id}/restart", post(container_change::restart))
        .route("/containers/{id}/kill", post(container_change::kill))
        .route("/containers/{id}/wait", post(container_change::wait))
        .route("/containers/{id}/rename", post(container_calls::rename))
        .route("/containers/{id}/pause", post(container_calls::pause))
        .route("/containers/{id}/unpause", post(container_calls::unpause))
        .route("/containers/{id}/top", get(container_calls::top))
        .route(
            "/containers/{id}/archive",
            get(container_files::archive).head(container_files::stat).put(container_files::unpack),
        )
        .route("/containers/{id}/changes", get(container_files::changes))
        .route("/containers/{id}/export", get(container_files::export))
        .route("/containers/{id}/stats", get(container_stats::stats))
        .route("/containers/{id}/update", post(container_calls::update))
        .route("/system/restart", post(daemon::restart))
        .route("/system/drain", post(daemon::drain))
        .route("/commit", post(container_calls::commit))
        .route("/containers/{id}/resize", post(container_change::resize))
        .route("/containers/{id}/logs", get(logs::container))
        .route("/containers/{id}/attach", post(logs::attach))
        .route("/containers/{id}/exec", post(exec::create))
        .route("/exec/{id}/start", post(exec::start))
        .route("/exec/{id}/json", get(exec::inspect))
        .route("/exec/{id}/resize", post(exec::resize))
        .route("/volumes", get(volume::list))
        .route("/volumes/create", post(volume::create))
        .route("/volumes/prune", post(volume::prune))
        .route("/volumes/{name}", get(volume::inspect).delete(volume::remove))
        .route("/images/json", get(image::list))
        .route("/images/prune", post(image::prune))
        .route("/images/get", get(image_archive::save))
        .route("/images/load", post(image_archive::load))
        .route("/images/create", post(image_archive::create))
        .route("/distribution/{*path}", get(image_transfer::distribution))
        .route("/auth", post(image_transfer::log_in))
        .route("/build", post(build::build))
        .route("/build/prune", post(build::prune))
        .route("/grpc", post(buildkit::grpc))
        .route("/session", post(buildkit::session))
        .route("/images/{*path}", get(image::get).post(image::post).delete(image::remove))
}

/// Calls about this node that managers may also make, through the relay.
pub(crate) fn report_calls() -> Router<Api> {
    Router::new()
        .route("/events", get(events::events))
        .route("/system/df", get(disk_usage::df))
        .route("/system/usage", get(usage::now))
        .route("/system/history", get(usage::history))
}

/// Calls that concern the swarm.
fn swarm_calls() -> Router<Api> {
    Router::new()
        .route("/doctor", get(doctor::check).post(doctor::repair))
        .route("/doctor/host", get(doctor::host))
        .route("/doctor/ports/{port}", get(doctor::port))
        .route("/swarm", get(swarm::inspect))
        .route("/swarm/init", post(swarm::init))
        .route("/swarm/join", post(swarm::join))
        .route("/swarm/leave", post(swarm::leave))
        .route("/swarm/update", post(swarm::update))
        .route("/swarm/unlock", post(swarm::unlock))
        .route("/swarm/unlockkey", get(swarm::unlock_key))
        .route("/swarm/backup", get(swarm::backup))
        .route("/swarm/restore", post(swarm::restore))
        .route("/nodes", get(node::list))
        .route("/nodes/{id}", get(node::inspect).delete(node::remove))
        .route("/nodes/{id}/update", post(node::update))
        .route("/nodes/{id}/history", get(usage::of_node))
        .route("/nodes/{id}/df", get(usage::disk))
        .route("/services", get(service::list))
        .route("/services/create", post(service_change::create))
        .route("/services/{id}", get(service::inspect).delete(service_change::remove))
        .route("/services/{id}/update", post(service_change::update))
        .route("/services/{id}/rebalance", post(service_rebalance::rebalance))
        .route("/services/{id}/logs", get(logs::service))
        .route("/services/{id}/history", get(usage::of_service))
        .route("/tasks", get(task::list))
        .route("/tasks/{id}", get(task::inspect))
        .route("/tasks/{id}/logs", get(logs::task))
        .route("/tasks/{id}/exec", post(exec::create_in_task))
        .route("/tasks/{id}/forward", post(task_forward::forward))
        .route("/tasks/{id}/archive", get(task_files::archive).head(task_files::stat).put(task_files::unpack))
        .route("/networks", get(network::list))
        .route("/networks/create", post(network::create))
        .route("/networks/prune", post(network::prune))
        .route("/networks/{id}", get(network::inspect).delete(network::remove))
        .route("/networks/{id}/connect", post(network::connect))
        .route("/networks/{id}/disconnect", post(network::disconnect))
        .route("/swarm/volumes", get(swarm_volumes::list))
        .route("/why/{*name}", get(why::why))
        .route("/overview", get(overview::follow))
        .route("/overview/events", get(overview::events))
        .route("/overview/releases", get(overview::releases))
        .route("/overview/resources", get(overview::resources))
        .route("/overview/services/{id}", get(overview::details))
}

/// Calls about stacks, updates, jobs and routes, which Docker does not have.
fn release_calls() -> Router<Api> {
    Router::new()
        .route("/stacks", get(stack::list))
        .route("/stacks/{name}", get(stack::inspect).put(stack::deploy).delete(stack::remove))
        .route("/stacks/{name}/plan", post(stack::plan))
        .route("/stacks/{name}/history", get(stack_history::history))
        .route("/stacks/{name}/diff", get(stack_history::diff))
        .route("/stacks/{name}/rollback", post(stack_history::rollback))
        .route("/stacks/{name}/pause", post(pause::stack::<true>))
        .route("/stacks/{name}/resume", post(pause::stack::<false>))
        .route("/services/{id}/pause", post(pause::service::<true>))
        .route("/services/{id}/resume", post(pause::service::<false>))
        .route("/jobs", get(job::list))
        .route("/jobs/{id}", get(job::inspect))
        .route("/jobs/{id}/run", post(job::run))
        .route("/jobs/{id}/stop", post(job::stop))
        .route("/routes", get(route::list))
        .route("/routes/ca", get(route::authority))
        .route("/routes/pause", post(route::pause::<true>))
        .route("/routes/resume", post(route::pause::<false>))
        .route("/routes/renew", post(route::renew))
        .route("/services/{id}/promote", post(route::promote))
}

/// Calls about backups and about moving volumes, which Docker does not have.
fn data_calls() -> Router<Api> {
    Router::new()
        .route("/swarm/volumes/{name}/move", post(volume_work::move_to))
        .route("/swarm/volumes/{name}/failover", post(volume_work::fail_over))
        .route("/swarm/volumes/{name}/restore", post(volume_work::restore))
        .route("/swarm/volumes/{name}/backup", post(volume_work::back_up))
        .route("/swarm/volumes/{name}/cancel", post(volume_work::cancel))
        .route("/backups", get(backup::list))
        .route("/backups/{id}", delete(backup::remove))
        .route("/backups/verify", post(backup::verify))
        .route("/backups/targets", get(backup_target::list).post(backup_target::add))
        .route("/backups/targets/{name}", delete(backup_target::remove))
        .route("/backups/targets/{name}/key", get(backup_target::key))
        .route("/backups/targets/{name}/backup", post(backup_target::back_up))
        .route("/backups/targets/{name}/pause", post(backup_target::pause::<true>))
        .route("/backups/targets/{name}/resume", post(backup_target::pause::<false>))
}

/// The calls of secrets or of configs.
fn content_calls<I: ContentJson>() -> Router<Api> {
    Router::new()
        .route("/", get(content::list::<I>))
        .route("/create", post(content::create::<I>))
        .route("/{id}", get(content::inspect::<I>).delete(content::remove::<I>))
        .route("/{id}/update", post(content::update::<I>))
        .route("/{id}/rotate", post(content::rotate::<I>))
        .route("/{id}/purge", post(content::purge::<I>))
}

/// Calls on kinds of objects that never exist in Skep.
fn missing_objects() -> Router<Api> {
    Router::new().route("/plugins/{name}/json", get(unsupported::plugin))
}

async fn no_call(request: Request) -> Result<(), Refusal> {
    let refusal = unsupported::refusal(request.method(), request.uri().path());
    Incoming::new(request.into_body()).settle(Err(refusal)).await
}
