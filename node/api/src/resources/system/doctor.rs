//! Checks the swarm for problems. Docker has no such calls.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::{DaemonHost, HostCheck};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_monitoring::monitoring::local_targets;
use skep_api_monitoring::monitoring::stale_copies::stale_copies;
use skep_model::{Inquiry, PortConfig, Protocol, TaskState};
use skep_rest::{Diagnosis, Finding};

/// `GET /doctor`: has all nodes check themselves and their connections, which takes up to ten seconds. On a
/// worker or outside a swarm it checks this host only. With `recall=1` it runs no checks, and returns at once
/// what the nodes have recorded about their connections; with `overlaps=1` as well, only the networks that overlap
/// addresses or routes of nodes.
pub(crate) async fn check(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    params: Params,
) -> Result<Json<Diagnosis>, Refusal> {
    let inquiry = match (params.flag("recall"), params.flag("overlaps")) {
        (true, true) => Inquiry::Overlaps,
        (true, false) => Inquiry::Recall,
        (false, _) => Inquiry::Look,
    };
    let mut diagnosis = daemon_host.doctor(inquiry).await?;
    if let (Inquiry::Look, Ok(managing)) = (inquiry, api.managing()) {
        let view = managing.view();
        let with_files =
            view.services().filter(|service| !service.spec.task.container.project_files.is_empty());
        let services: Vec<_> = with_files.map(|service| &**service).collect();
        diagnosis.findings.extend(stale_copies(&api, &view, &services).await);
        diagnosis.findings.extend(local_targets::findings(&api, &view).await);
    }
    Ok(Json(diagnosis.into()))
}

/// `POST /doctor`: like `GET`, but every node also repairs its own network where it can. Only on managers.
pub(crate) async fn repair(daemon_host: Uses<dyn DaemonHost>) -> Result<Json<Diagnosis>, Refusal> {
    Ok(Json(daemon_host.doctor(Inquiry::Repair).await?.into()))
}

/// `GET /doctor/host`: the checks of this host that take less than a second. With `tcp=` or `udp=`, which can be
/// repeated, it only checks whether the firewall lets other nodes reach these ports. `udp=data-path` stands for the
/// swarm's data path port, which a worker's clients cannot ask for. `clients=` asks the same about users and pipelines.
pub(crate) async fn host(
    daemon_host: Uses<dyn DaemonHost>,
    params: Params,
) -> Result<Json<Vec<Finding>>, Refusal> {
    if let Some(port) = params.get("clients") {
        return Ok(run(&*daemon_host, HostCheck::ClientPort(number(port)?)).await);
    }
    let mut ports = Vec::new();
    for (key, protocol) in [("tcp", Protocol::Tcp), ("udp", Protocol::Udp)] {
        for port in params.all(key) {
            let is_data_path = protocol == Protocol::Udp && port == "data-path";
            ports.push((protocol, if is_data_path { 0 } else { number(port)? }));
        }
    }
    Ok(run(&*daemon_host, if ports.is_empty() { HostCheck::Basics } else { HostCheck::NodePorts(ports) })
        .await)
}

/// `GET /doctor/ports/{port}`: connects to a published TCP port of this manager. No finding means that it answers.
pub(crate) async fn port(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    Path(port): Path<String>,
) -> Result<Json<Vec<Finding>>, Refusal> {
    let (published, view) = (number(&port)?, api.managing()?.view());
    let is_it = |port: &&PortConfig| port.protocol == Protocol::Tcp && port.published == published;
    let found =
        view.services().find_map(|service| Some((service, service.endpoint.ports.iter().find(is_it)?)));
    let unknown =
        || Refusal::new(StatusCode::NOT_FOUND, format!("no service publishes port {published}/tcp"));
    let (service, port) = found.ok_or_else(unknown)?;
    let (name, address) = (&service.spec.name, port.address);
    let check = HostCheck::Answer { service: name.clone(), address, port: published, target: port.target };
    let mut found = run(&*daemon_host, check).await;
    let has_program = view
        .wanted_tasks(service.id)
        .any(|task| matches!(task.status.state, TaskState::Starting | TaskState::Running));
    if !has_program {
        for finding in &mut found.0 {
            finding.cause = "the service has no running task".into();
            finding.fix = format!("see \"skep why {name}\"");
        }
    }
    Ok(found)
}

async fn run(daemon_host: &dyn DaemonHost, check: HostCheck) -> Json<Vec<Finding>> {
    Json(daemon_host.check_host(check).await.into_iter().map(Finding::from).collect())
}

fn number(port: &str) -> Result<u16, Refusal> {
    port.parse().map_err(|_| Refusal::malformed(format!("'{port}' is not a port number")))
}
