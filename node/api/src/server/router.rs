//! Maps paths to the API's calls, and says who may make each.
//!
//! A line has the method, the path and the handler; then the role, the stacks for which it is needed and how the call is
//! recorded (`access/rule.rs`), and the call's name. There is no other way to add a route.

use std::sync::Arc;

use axum::extract::Request;
use axum::routing::{MethodFilter, MethodRouter, on};
use axum::{Extension, Router, middleware};
use skep_api_base::context::api::{Api, ReportRouter};
use skep_api_base::http::incoming::Incoming;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::version::negotiate;
use skep_api_monitoring::monitoring::overview;
use skep_api_monitoring::{events, logs};
use skep_model::{ConfigId, Role, SecretId};
use skep_runtime::{Env, Shutdown};

use super::parts::Parts;
use crate::access::{Audit, Rule, Scope, gate};
use crate::buildkit;
use crate::resources::{
    alerts, batch, containers, images, networks, secrets, services, stacks, swarm, system, tasks,
    unsupported, volumes,
};

pub(crate) struct Route {
    #[cfg(test)]
    pub(crate) method: &'static str,
    pub(crate) path: &'static str,
    pub(crate) rule: Rule,
    handler: fn() -> MethodRouter<Arc<Parts>>,
}

macro_rules! routes {
    ($($method:ident $path:literal => $handler:path, $role:ident $scope:ident $audit:ident $action:literal;)+) => {
        &[$(Route {
            #[cfg(test)]
            method: stringify!($method),
            path: $path,
            rule: Rule { role: Role::$role, scope: Scope::$scope, audit: Audit::$audit, action: $action },
            handler: || on(MethodFilter::$method, $handler),
        }),+]
    };
}

/// Calls that concern only this node.
const NODE: &[Route] = routes! {
    GET "/_ping" => system::info::ping, View Own Read "ping";
    GET "/version" => system::info::version, View Own Read "version";
    GET "/info" => system::info::info, View Own Read "info";
    GET "/batch" => batch::read, View Own Read "several reads";
    GET "/distribution/{*path}" => images::registries::distribution, Deploy Own Read "image lookup";
    POST "/auth" => images::registries::log_in, Deploy Own Read "login";
    POST "/build" => images::build::build, Deploy Own Host "build";
    POST "/exec/{id}/start" => containers::exec::start, Deploy Own Read "exec";
    GET "/exec/{id}/json" => containers::exec::inspect, Deploy Own Read "exec";
    POST "/exec/{id}/resize" => containers::exec::resize, Deploy Own Read "exec";
    GET "/containers/json" => containers::list::list, Admin All Read "container ls";
    POST "/containers/create" => containers::lifecycle::create, Admin All Host "container create";
    POST "/containers/prune" => containers::lifecycle::prune, Admin All Host "container prune";
    DELETE "/containers/{id}" => containers::lifecycle::remove, Admin All Host "container rm";
    GET "/containers/{id}/json" => containers::list::inspect, Admin All Read "container inspect";
    POST "/containers/{id}/start" => containers::lifecycle::start, Admin All Host "container start";
    POST "/containers/{id}/stop" => containers::lifecycle::stop, Admin All Host "container stop";
    POST "/containers/{id}/restart" => containers::lifecycle::restart, Admin All Host "container restart";
    POST "/containers/{id}/kill" => containers::lifecycle::kill, Admin All Host "container kill";
    POST "/containers/{id}/wait" => containers::lifecycle::wait, Admin All Read "container wait";
    POST "/containers/{id}/rename" => containers::operations::rename, Admin All Host "container rename";
    POST "/containers/{id}/pause" => containers::operations::pause, Admin All Host "container pause";
    POST "/containers/{id}/unpause" => containers::operations::unpause, Admin All Host "container unpause";
    GET "/containers/{id}/top" => containers::operations::top, Admin All Read "container top";
    GET "/containers/{id}/archive" => containers::files::archive, Admin All Host "container cp";
    HEAD "/containers/{id}/archive" => containers::files::stat, Admin All Read "container cp";
    PUT "/containers/{id}/archive" => containers::files::unpack, Admin All Host "container cp";
    GET "/containers/{id}/changes" => containers::files::changes, Admin All Read "container diff";
    GET "/containers/{id}/export" => containers::files::export, Admin All Host "container export";
    GET "/containers/{id}/stats" => containers::stats::stats, Admin All Read "container stats";
    POST "/containers/{id}/update" => containers::operations::update, Admin All Host "container update";
    POST "/containers/{id}/resize" => containers::lifecycle::resize, Admin All Read "container resize";
    GET "/containers/{id}/logs" => logs::container, Admin All Read "container logs";
    POST "/containers/{id}/attach" => logs::attach, Admin All Host "container attach";
    POST "/containers/{id}/exec" => containers::exec::create, Admin All Command "container exec";
    POST "/commit" => containers::operations::commit, Admin All Host "container commit";
    POST "/system/restart" => system::daemon::restart, Admin All Access "system restart";
    POST "/system/drain" => system::daemon::drain, Admin All Access "system drain";
    POST "/volumes/create" => volumes::local::create, Admin All Access "volume create";
    POST "/volumes/prune" => volumes::local::prune, Admin All Access "volume prune";
    GET "/volumes/{name}" => volumes::local::inspect, Admin All Read "volume inspect";
    GET "/images/json" => images::store::list, Admin All Read "image ls";
    POST "/images/prune" => images::store::prune, Admin All Host "image prune";
    GET "/images/get" => images::archives::save, Admin All Read "image save";
    POST "/images/load" => images::archives::load, Admin All Host "image load";
    POST "/images/create" => images::archives::create, Admin All Host "image pull";
    GET "/images/{*path}" => images::store::get, Admin All Read "image inspect";
    POST "/images/{*path}" => images::store::post, Admin All Host "image tag or push";
    DELETE "/images/{*path}" => images::store::remove, Admin All Host "image rm";
    POST "/build/prune" => images::build::prune, Admin All Host "builder prune";
    POST "/grpc" => buildkit::grpc, Admin All Host "build with BuildKit";
    POST "/session" => buildkit::session, Admin All Read "build with BuildKit";
    GET "/plugins/{name}/json" => unsupported::plugin, Admin All Read "plugin inspect";
};

/// Calls about this node that managers may also make, through the relay.
const REPORTS: &[Route] = routes! {
    GET "/events" => events::events, View Own Read "events";
    GET "/volumes" => volumes::local::list, Admin All Read "volume ls";
    DELETE "/volumes/{name}" => volumes::local::remove, Admin All Access "volume rm";
    POST "/volumes/{name}/rename" => volumes::local::rename, Admin All Access "volume rename";
    GET "/system/df" => system::disk_usage::df, Admin All Read "system df";
    GET "/system/logs" => logs::search, Admin All Read "logs of this node";
    GET "/system/logs/services" => logs::services, Admin All Read "logs of this node";
    GET "/system/paths" => stacks::paths::of_node, Admin All Read "paths of this node";
    GET "/system/usage" => system::usage::now, Admin All Read "usage of this node";
    GET "/system/history" => system::usage::history, Admin All Read "usage of this node";
};

/// Calls that concern the swarm.
const SWARM: &[Route] = routes! {
    GET "/doctor" => system::doctor::check, Admin All Read "doctor";
    POST "/doctor" => system::doctor::repair, Admin All Access "doctor --repair";
    GET "/doctor/host" => system::doctor::host, Admin All Read "doctor";
    GET "/doctor/ports/{port}" => system::doctor::port, Admin All Read "doctor";
    POST "/swarm/init" => swarm::membership::init, Admin All Host "swarm init";
    POST "/swarm/join" => swarm::membership::join, Admin All Host "swarm join";
    POST "/swarm/leave" => swarm::membership::leave, Admin All Access "swarm leave";
    POST "/swarm/update" => swarm::membership::update, Admin All Change "swarm update";
    POST "/swarm/unlock" => swarm::membership::unlock, Admin All Host "swarm unlock";
    GET "/swarm/unlockkey" => swarm::membership::unlock_key, Admin All Access "swarm unlock-key";
    GET "/swarm/backup" => swarm::membership::backup, Admin All Access "swarm backup";
    POST "/swarm/restore" => swarm::membership::restore, Admin All Host "swarm restore";
    DELETE "/nodes/{id}" => swarm::nodes::remove, Admin All Change "node rm";
    POST "/nodes/{id}/update" => swarm::nodes::update, Admin All Change "node update";
    POST "/nodes/{id}/drain" => swarm::nodes::drain, Admin All Change "node drain";
    GET "/nodes/{id}/stranded" => swarm::nodes::stranded, Admin All Read "node drain";
    GET "/nodes/{id}/reboot" => swarm::nodes::reboot, Admin All Read "node reboot";
    GET "/nodes/{id}/df" => system::usage::disk, Admin All Read "system df";
    POST "/networks/prune" => networks::calls::prune, Admin All Change "network prune";
    POST "/networks/{id}/connect" => networks::calls::connect, Admin All Host "network connect";
    POST "/networks/{id}/disconnect" => networks::calls::disconnect, Admin All Host "network disconnect";
    GET "/swarm" => swarm::membership::inspect, View Own Tokens "swarm join-token";
    GET "/nodes" => swarm::nodes::list, View Own Read "node ls";
    GET "/nodes/{id}" => swarm::nodes::inspect, View Own Read "node inspect";
    GET "/nodes/{id}/history" => system::usage::of_node, View Own Read "usage of a node";
    GET "/services" => services::list::list, View Own Read "service ls";
    POST "/services/create" => services::change::create, Deploy Own Change "service create";
    GET "/services/{id}" => services::list::inspect, View Service Read "service inspect";
    DELETE "/services/{id}" => services::change::remove, Deploy Service Change "service rm";
    POST "/services/{id}/update" => services::change::update, Operate Service Change "service update";
    POST "/services/{id}/rebalance" => services::rebalance::rebalance, Operate Service Change "service rebalance";
    GET "/services/{id}/logs" => logs::service, Operate Service Read "service logs";
    GET "/services/{id}/history" => system::usage::of_service, View Service Read "usage of a service";
    GET "/tasks" => tasks::list::list, View Own Read "service ps";
    GET "/tasks/{id}" => tasks::list::inspect, View Task Read "task inspect";
    GET "/tasks/{id}/logs" => logs::task, Operate Task Read "service logs";
    POST "/tasks/{id}/exec" => containers::exec::create_in_task, Deploy Inside Command "service exec";
    POST "/services/{id}/run" => tasks::one_off::create, Deploy Service Change "service run";
    POST "/tasks/{id}/attach" => tasks::one_off::attach, Deploy Inside Command "task attach";
    POST "/tasks/{id}/stop" => tasks::one_off::stop, Operate Task Change "job stop";
    POST "/tasks/{id}/forward" => tasks::port_forward::forward, Deploy Inside Repeated "port-forward";
    GET "/tasks/{id}/archive" => tasks::files::archive, Deploy Inside Access "service cp from";
    HEAD "/tasks/{id}/archive" => tasks::files::stat, Deploy Inside Read "service cp";
    PUT "/tasks/{id}/archive" => tasks::files::unpack, Deploy Inside Access "service cp to";
    GET "/networks" => networks::calls::list, View Own Read "network ls";
    POST "/networks/create" => networks::calls::create, Deploy Own Change "network create";
    GET "/networks/{id}" => networks::calls::inspect, View Own Read "network inspect";
    DELETE "/networks/{id}" => networks::calls::remove, Deploy Own Change "network rm";
    GET "/swarm/volumes" => volumes::cluster::list, View Own Read "volume ls";
    GET "/swarm/unwritten-volumes" => volumes::unwritten::list, View Own Read "volume ls";
    GET "/why/{*name}" => system::why::why, View Own Read "why";
    GET "/overview" => overview::follow, View Own Read "dashboard";
    GET "/overview/events" => overview::events, View Own Read "dashboard";
    GET "/overview/releases" => overview::releases, View Own Read "dashboard";
    GET "/overview/resources" => overview::resources, View Own Read "dashboard";
    GET "/overview/services/{id}" => overview::details, View Service Read "dashboard";
    GET "/secrets" => secrets::list::<SecretId>, View Own Read "secret ls";
    POST "/secrets/create" => secrets::create::<SecretId>, Deploy Own Change "secret create";
    GET "/secrets/{id}" => secrets::inspect::<SecretId>, View Own Read "secret inspect";
    DELETE "/secrets/{id}" => secrets::remove::<SecretId>, Deploy Own Change "secret rm";
    POST "/secrets/{id}/update" => secrets::update::<SecretId>, Deploy Own Change "secret update";
    POST "/secrets/{id}/rotate" => secrets::rotate::<SecretId>, Deploy Own Change "secret update";
    POST "/secrets/{id}/purge" => secrets::purge::<SecretId>, Deploy Own Change "secret purge";
    GET "/configs" => secrets::list::<ConfigId>, View Own Read "config ls";
    POST "/configs/create" => secrets::create::<ConfigId>, Deploy Own Change "config create";
    GET "/configs/{id}" => secrets::inspect::<ConfigId>, View Own Read "config inspect";
    DELETE "/configs/{id}" => secrets::remove::<ConfigId>, Deploy Own Change "config rm";
    POST "/configs/{id}/update" => secrets::update::<ConfigId>, Deploy Own Change "config update";
    POST "/configs/{id}/rotate" => secrets::rotate::<ConfigId>, Deploy Own Change "config update";
    POST "/configs/{id}/purge" => secrets::purge::<ConfigId>, Deploy Own Change "config purge";
};

/// Calls about stacks, updates, jobs and routes, which Docker does not have.
const RELEASES: &[Route] = routes! {
    GET "/stacks" => stacks::deploy::list, View Own Read "stack ls";
    GET "/stacks/{name}" => stacks::deploy::inspect, View Stack Read "stack inspect";
    PUT "/stacks/{name}" => stacks::deploy::deploy, Deploy Stack Change "stack deploy";
    DELETE "/stacks/{name}" => stacks::deploy::remove, Deploy Stack Change "stack rm";
    GET "/stacks/{name}/ticket" => stacks::deploy::ticket, Deploy Stack Read "stack deploy";
    POST "/stacks/{name}/files" => stacks::project_files::upload, Deploy Stack Host "files upload";
    POST "/stacks/{name}/paths" => stacks::paths::of_swarm, Deploy Stack Read "stack paths";
    POST "/stacks/{name}/plan" => stacks::deploy::plan, Deploy Stack Read "stack plan";
    GET "/stacks/{name}/history" => stacks::history::history, View Stack Read "stack history";
    GET "/stacks/{name}/diff" => stacks::history::diff, View Stack Read "stack diff";
    POST "/stacks/{name}/rollback" => stacks::history::rollback, Deploy Stack Change "stack rollback";
    POST "/stacks/{name}/pause" => services::pause::stack::<true>, Operate Stack Change "stack pause";
    POST "/stacks/{name}/resume" => services::pause::stack::<false>, Operate Stack Change "stack resume";
    POST "/services/{id}/pause" => services::pause::service::<true>, Operate Service Change "service pause";
    POST "/services/{id}/resume" => services::pause::service::<false>, Operate Service Change "service resume";
    POST "/services/{id}/stop" => services::change::stop, Operate Service Change "service stop";
    POST "/services/{id}/promote" => services::routes::promote, Operate Service Change "service promote";
    GET "/jobs" => services::jobs::list, View Own Read "job ls";
    GET "/jobs/{id}" => services::jobs::inspect, View Service Read "job history";
    POST "/jobs/{id}/run" => services::jobs::run, Operate Service Change "job run";
    POST "/jobs/{id}/stop" => services::jobs::stop, Operate Service Change "job stop";
    POST "/jobs/{id}/pull" => services::jobs::pull, Deploy Service Host "image pull";
    GET "/routes" => services::routes::list, View Own Read "route ls";
    GET "/routes/ca" => services::routes::authority, View Own Read "route ca";
    POST "/routes/pause" => services::routes::pause::<true>, Operate Own Change "route pause";
    POST "/routes/resume" => services::routes::pause::<false>, Operate Own Change "route resume";
    POST "/routes/renew" => services::routes::renew, Admin All Change "route renew";
};

/// Dry runs: the same handlers, which change nothing below `/plan` (`resources/intents.rs`).
const PLANS: &[Route] = routes! {
    POST "/plan/services/{id}/update" => services::change::update, Operate Service Read "plan of service update";
    DELETE "/plan/services/{id}" => services::change::remove, Deploy Service Read "plan of service rm";
    DELETE "/plan/stacks/{name}" => stacks::deploy::remove, Deploy Stack Read "plan of stack rm";
    POST "/plan/nodes/{id}/drain" => swarm::nodes::drain, Admin All Read "plan of node drain";
    POST "/plan/nodes/{id}/update" => swarm::nodes::update, Admin All Read "plan of node update";
    DELETE "/plan/nodes/{id}" => swarm::nodes::remove, Admin All Read "plan of node rm";
};

/// Calls about backups and about moving volumes, which Docker does not have.
const DATA: &[Route] = routes! {
    POST "/swarm/volumes/{name}/move" => volumes::operations::move_to, Admin All Change "volume move";
    POST "/swarm/volumes/{name}/failover" => volumes::operations::fail_over, Admin All Change "volume failover";
    POST "/swarm/volumes/{name}/restore" => volumes::operations::restore, Admin All Change "volume restore";
    POST "/swarm/volumes/{name}/backup" => volumes::operations::back_up, Admin All Change "backup now";
    POST "/swarm/volumes/{name}/recover" => volumes::operations::recover, Admin All Change "volume recover";
    POST "/swarm/volumes/{name}/keep" => volumes::operations::keep, Admin All Change "volume keep";
    POST "/swarm/volumes/{name}/cancel" => volumes::operations::cancel, Admin All Change "volume cancel";
    POST "/swarm/volumes/{name}/rename" => volumes::names::rename, Admin All Access "volume rename";
    DELETE "/swarm/volumes/{name}" => volumes::names::remove, Admin All Access "volume rm";
    POST "/stacks/{name}/volumes/plan" => stacks::volumes::remove::<true>, Deploy Stack Read "down --volumes";
    POST "/stacks/{name}/volumes/remove" => stacks::volumes::remove::<false>, Deploy Stack Access "down --volumes";
    GET "/backups" => volumes::backups::list, Admin All Read "backup ls";
    GET "/backups/{id}/dump" => volumes::dumps::read, Admin All Access "backup cat";
    DELETE "/backups/{id}" => volumes::backup_removal::remove, Admin All Access "backup rm";
    POST "/backups/verify" => volumes::backups::verify, Admin All Read "backup verify";
    POST "/backups/unlock" => volumes::backups::unlock, Admin All Access "backup unlock";
    GET "/backups/targets" => volumes::backup_targets::list, Admin All Read "backup target ls";
    POST "/backups/targets" => volumes::backup_targets::add, Admin All Change "backup target add";
    DELETE "/backups/targets/{name}" => volumes::backup_targets::remove, Admin All Change "backup target rm";
    GET "/backups/targets/{name}/key" => volumes::backup_targets::key, Admin All Access "backup target key";
    POST "/backups/targets/{name}/backup" => volumes::backup_targets::back_up, Admin All Change "backup now";
    POST "/backups/targets/{name}/pause" => volumes::backup_targets::pause::<true>, Admin All Change "backup target pause";
    POST "/backups/targets/{name}/resume" => volumes::backup_targets::pause::<false>, Admin All Change "backup target resume";
    GET "/alerts" => alerts::list, Admin All Read "alert ls";
    POST "/alerts/receivers" => alerts::add, Admin All Change "alert add";
    DELETE "/alerts/receivers/{name}" => alerts::remove, Admin All Change "alert rm";
    POST "/alerts/receivers/{name}/test" => alerts::test, Admin All Access "alert test";
    POST "/alerts/silences" => alerts::silence, Admin All Change "alert silence";
};

/// Calls about users, tokens, grants and the audit log, which Docker does not have.
const TEAM: &[Route] = routes! {
    GET "/whoami" => swarm::credentials::whoami, View Own Named "whoami";
    GET "/users" => swarm::credentials::list::<true>, Admin Own Read "user ls";
    POST "/users" => swarm::credentials::create::<true>, Admin Own Change "user add";
    DELETE "/users/{name}" => swarm::credentials::remove::<true>, Admin Own Change "user rm";
    GET "/tokens" => swarm::credentials::list::<false>, Admin Own Read "token ls";
    POST "/tokens" => swarm::credentials::create::<false>, Admin Own Change "token create";
    DELETE "/tokens/{name}" => swarm::credentials::remove::<false>, Admin Own Change "token rm";
    POST "/swarm/jointokens" => swarm::credentials::create_join_token, Admin All Change "swarm join-token";
    GET "/grants" => swarm::grants::list, View Own Read "stack allow";
    POST "/stacks/{name}/grants" => swarm::grants::change, Admin All Change "stack allow";
    GET "/quotas" => swarm::grants::quotas, View Own Read "stack quota";
    POST "/quotas" => swarm::grants::set_quota, Admin All Change "stack quota";
    GET "/audit" => swarm::audit::list, Admin Own Read "audit";
};

pub(crate) fn all_routes() -> impl Iterator<Item = &'static Route> {
    [NODE, REPORTS, SWARM, RELEASES, PLANS, DATA, TEAM].into_iter().flatten()
}

/// What every call on this node starts from.
pub(crate) fn context(parts: &Arc<Parts>, env: Env, shutdown: Shutdown) -> Api {
    let own = Arc::clone(parts);
    let reports = ReportRouter(Arc::new(move |api| gated(api, &own, REPORTS.iter())));
    let hostname = parts.host.daemon.facts().host.hostname;
    Api::new(Arc::clone(&parts.host.swarm), &hostname, env, shutdown, reports)
}

/// Routes all calls, with and without an API version in the path.
pub(crate) fn router(api: &Api, parts: &Arc<Parts>) -> Router {
    let calls = gated(api, parts, all_routes()).fallback(no_call).method_not_allowed_fallback(no_call);
    let calls = calls.layer(middleware::from_fn_with_state(Arc::clone(parts), super::full_disk::advise));
    // This layer removes the version from the path before the inner router matches it.
    let calls = Router::new().fallback_service(calls).layer(middleware::from_fn(negotiate));
    calls.clone().layer(Extension(batch::Calls(calls)))
}

fn gated(api: &Api, parts: &Arc<Parts>, routes: impl Iterator<Item = &'static Route>) -> Router {
    let api = Arc::new(api.clone());
    let router = routes.fold(Router::new(), |router, route| {
        let gate = middleware::from_fn_with_state((Arc::clone(&api), &route.rule), gate);
        router.route(route.path, (route.handler)().route_layer(gate))
    });
    router.with_state(Arc::clone(parts))
}

async fn no_call(request: Request) -> Result<(), Refusal> {
    let refusal = unsupported::refusal(request.method(), request.uri().path());
    Incoming::new(request.into_body()).settle(Err(refusal)).await
}
