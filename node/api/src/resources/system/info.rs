//! Information on the daemon and its host.

use axum::Json;
use axum::http::{HeaderName, header};
use axum::response::IntoResponse;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::swarm::{Member, SwarmState};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::warnings;
use skep_rest::{
    API_VERSION, API_VERSION_MIN, ClusterInfo, DriverNames, EngineVersion, Info, Peer, RUNTIME, RuntimePath,
    SwarmInfo, VersionComponent, VersionPlatform, image_architecture, rfc3339,
};

/// The name of the container log format.
const LOG_DRIVER: &str = "cri";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// `GET` and `HEAD /_ping`. Clients call it first to learn the API version and whether this node is a
/// manager.
pub(crate) async fn ping(api: Api) -> impl IntoResponse {
    let swarm = match api.swarm.swarm() {
        SwarmState::Inactive => "inactive",
        SwarmState::Starting(_) => "pending",
        SwarmState::Locked => "locked",
        SwarmState::Error(..) => "error",
        SwarmState::Member(member) if member.control.is_some() => "active/manager",
        SwarmState::Member(_) => "active/worker",
    };
    let headers = [
        (header::CONTENT_TYPE, "text/plain; charset=utf-8"),
        (header::CACHE_CONTROL, "no-cache, no-store, must-revalidate"),
        (header::PRAGMA, "no-cache"),
        (HeaderName::from_static("swarm"), swarm),
    ];
    (headers, "OK")
}

/// `GET /version`.
pub(crate) async fn version(daemon_host: Uses<dyn DaemonHost>) -> Json<EngineVersion> {
    let facts = daemon_host.facts();
    let mut version = EngineVersion {
        version: VERSION.into(),
        api_version: API_VERSION.into(),
        min_api_version: API_VERSION_MIN.into(),
        git_commit: option_env!("SKEP_COMMIT").unwrap_or("unknown").into(),
        go_version: concat!("rust ", env!("CARGO_PKG_RUST_VERSION")).into(),
        os: "linux".into(),
        arch: image_architecture(&facts.host.architecture).into(),
        kernel_version: facts.host.kernel_version,
        build_time: option_env!("SKEP_BUILD_TIME").unwrap_or("unknown").into(),
        platform: VersionPlatform { name: "Skep".into() },
        components: Vec::new(),
    };
    version.components = vec![VersionComponent::engine(&version)];
    Json(version)
}

/// `GET /info?quorum=`. With that flag, one of several managers also finds out whether it has a quorum.
pub(crate) async fn info(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    container_host: Uses<dyn ContainerHost>,
    image_host: Uses<dyn ImageHost>,
    params: Params,
) -> Result<Json<Info>, Refusal> {
    let facts = daemon_host.facts();
    let containers = container_host.containers();
    let in_state =
        |state: &str| containers.iter().filter(|container| container.state == state).count() as u64;
    let (running, paused) = (in_state("running"), in_state("paused"));
    let total = containers.len() as u64;
    let swarm = api.swarm.swarm();
    let mut warnings = warnings::of_limits(&facts.host, |_| true);
    if let (SwarmState::Member(member), None) = (&swarm, api.confined()) {
        warnings.extend(warnings_of(member));
    }
    let mut swarm = swarm_info(swarm);
    if params.flag("quorum") && swarm.managers > 1 {
        swarm.has_quorum = Some(api.reading().await.is_ok() && !api.has_no_quorum());
    }
    let has = |controller: &str| !facts.host.missing_controllers.iter().any(|name| name == controller);
    let security = ["name=apparmor", "name=seccomp,profile=builtin", "name=cgroupns"].map(str::to_owned);
    Ok(Json(Info {
        id: facts.id,
        containers: total,
        containers_running: running,
        containers_paused: paused,
        containers_stopped: total - running - paused,
        images: image_host.images().await?.len() as u64,
        driver: "overlayfs".into(),
        cgroup_driver: "cgroupfs".into(),
        cgroup_version: facts.host.cgroup_version.to_string(),
        logging_driver: LOG_DRIVER.into(),
        name: facts.host.hostname,
        server_version: VERSION.into(),
        operating_system: facts.host.operating_system,
        os_type: "linux".into(),
        architecture: facts.host.architecture,
        kernel_version: facts.host.kernel_version,
        ncpu: facts.host.cpus,
        mem_total: facts.host.memory_bytes,
        docker_root_dir: facts.data_root,
        labels: facts.labels,
        system_time: rfc3339(facts.now),
        debug: facts.debug,
        swarm,
        warnings,
        plugins: DriverNames {
            volume: vec!["local".into()],
            network: vec!["overlay".into()],
            authorization: None,
            log: skep_model::LOG_DRIVERS.map(str::to_owned).to_vec(),
        },
        runtimes: [(RUNTIME.to_owned(), RuntimePath { path: "skep keeper".into() })].into(),
        default_runtime: RUNTIME.into(),
        security_options: security.into_iter().skip((!facts.host.apparmor).into()).collect(),
        memory_limit: has("memory"),
        swap_limit: facts.host.counts_swap,
        cpu_cfs_quota: has("cpu"),
        cpu_cfs_period: has("cpu"),
        cpu_shares: has("cpu"),
        cpu_set: has("cpuset"),
        pids_limit: has("pids"),
        ipv4_forwarding: true,
    }))
}

/// Uses only what this node knows, so that it also works without a leader.
fn swarm_info(state: SwarmState) -> SwarmInfo {
    let local = |word: &str, node: String, error: String| SwarmInfo {
        local_node_state: word.into(),
        node_id: node,
        error,
        ..SwarmInfo::default()
    };
    match state {
        SwarmState::Inactive => local("inactive", String::new(), String::new()),
        SwarmState::Starting(node) => local("pending", node.to_string(), String::new()),
        SwarmState::Locked => local("locked", String::new(), String::new()),
        SwarmState::Error(node, reason) => local("error", node.to_string(), reason),
        SwarmState::Member(member) => member_info(&member),
    }
}

/// A worker has no warnings, because it does not know the swarm's state.
fn warnings_of(member: &Member) -> Vec<String> {
    let Some(control) = &member.control else { return Vec::new() };
    warnings::of_address(&member.address).into_iter().chain(warnings::of(&control.view())).collect()
}

fn member_info(member: &Member) -> SwarmInfo {
    let mut info = SwarmInfo {
        node_id: member.node.to_string(),
        node_addr: member.address.clone(),
        data_path_addr: member.data_path.clone(),
        local_node_state: "active".into(),
        control_available: member.control.is_some(),
        ..SwarmInfo::default()
    };
    if member.control.is_none() {
        let known = member.managers.iter().map(|addr| Peer { node_id: String::new(), addr: addr.clone() });
        info.remote_managers = Some(known.collect());
    }
    if let Some(control) = &member.control {
        let view = control.view();
        let managers = view.nodes().filter_map(|node| {
            let addr = node.manager.as_ref()?.address.clone();
            Some(Peer { node_id: node.id.to_string(), addr })
        });
        let managers: Vec<Peer> = managers.collect();
        info.nodes = view.nodes().count() as u64;
        info.managers = managers.len() as u64;
        info.remote_managers = Some(managers);
        info.cluster = view.cluster().map(|cluster| ClusterInfo::from(&**cluster));
    }
    info
}
