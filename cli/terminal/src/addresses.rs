//! Prints the addresses at which a stack answers, after trying them.

use std::time::Duration;

use futures::future::join_all;
use skep_client::{Client, Failure};
use skep_rest::{Finding, Info, PortConfig, RouteStatus, Service, ServiceMode};
use tokio::time::{Instant, sleep};

use super::exposed;
use crate::output;

/// How long a program may take to listen after its start. One that needs longer should have a health check.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long the first certificate of a route is waited for.
const CERTIFICATE_PATIENCE: Duration = Duration::from_secs(20);
const PAUSE: Duration = Duration::from_millis(50);

/// Prints a line for each route and published port, and says why if one does not answer.
pub async fn print_addresses(client: &Client, stack: &str) -> Result<(), Failure> {
    let services = exposed::read(client, stack).await?;
    print_routes(client, &services).await?;
    let ports: Vec<_> = services
        .iter()
        .flat_map(|service| service.endpoint.ports.iter().map(move |port| (service, port)))
        .collect();
    let faults = join_all(ports.iter().map(|(service, port)| fault(client, service, port))).await;
    let host = host_of(client).await;
    for ((service, port), fault) in ports.into_iter().zip(faults) {
        let (name, replicas) =
            (&service.spec.name, service.spec.mode.as_ref().map(replicas).unwrap_or_default());
        let number = port.published_port;
        output::line(match (port.protocol.as_str(), &fault) {
            ("udp", _) => format!("{host}:{number}/udp  {name} ({replicas})"),
            (_, None) => format!("{}{host}:{number}  {name} ({replicas})", scheme(port.target_port)),
            (_, Some(_)) => format!("port {number}  {name} ({replicas}): not answering yet"),
        })?;
        fault.iter().for_each(|fault| output::warning(&output::finding(fault)));
    }
    Ok(())
}

/// The paths that [`print_addresses`] reads for these services, for [`Client::read_ahead`].
pub async fn reads(client: &Client, services: &[Service]) -> Vec<String> {
    let mut paths = Vec::from_iter(client.host().starts_with("ssh://").then(|| "/info".to_owned()));
    for service in services {
        paths.extend(service.spec.routes.is_some().then(|| "/routes".to_owned()));
        for port in &service.endpoint.ports {
            paths.extend(trial_path(client, service, port).await);
        }
    }
    paths
}

/// Where this computer reaches the daemon's host.
async fn host_of(client: &Client) -> String {
    if client.host().starts_with("ssh://")
        && let Ok(info) = client.get::<Info>("/info").await
    {
        return info.swarm.node_addr;
    }
    client.manager().rsplit_once(':').map_or("127.0.0.1", |(host, _)| host).to_owned()
}

/// Goes by the port in the container. A trial request would count as a failed login with some servers.
fn scheme(target: impl Into<u64>) -> &'static str {
    match target.into() {
        443 | 8443 | 9443 => "https://",
        // FTP, SSH, mail, DNS, LDAP and file sharing.
        21..=25
        | 53
        | 110
        | 139
        | 143
        | 389
        | 445
        | 465
        | 587
        | 636
        | 853
        | 993
        | 995
        | 1025
        | 2049
        | 2222 => "",
        // Databases and caches.
        1433 | 1521 | 3306 | 5432 | 6379 | 6432 | 7687 | 9042 | 11211 | 26257 | 26379 | 27017 => "",
        // Message brokers.
        1883 | 2181 | 4222 | 5671 | 5672 | 8883 | 9092 | 61616 => "",
        _ => "http://",
    }
}

/// Warns of the routes of these services that fail.
pub async fn warn_of_routes(client: &Client, services: &[&String]) -> Result<(), Failure> {
    let routes: Vec<RouteStatus> =
        if services.is_empty() { Vec::new() } else { client.get("/routes").await? };
    for route in routes.iter().filter(|route| route.state == "failing" && services.contains(&&route.service))
    {
        output::warning(&format!("WARNING: {} is failing: {}", route.url, output::one_line(&route.reason)));
    }
    Ok(())
}

async fn print_routes(client: &Client, services: &[Service]) -> Result<(), Failure> {
    if services.iter().all(|service| service.spec.routes.is_none()) {
        return Ok(());
    }
    let end = Instant::now() + CERTIFICATE_PATIENCE;
    loop {
        let mut routes: Vec<RouteStatus> = client.get("/routes").await?;
        routes.retain(|route| services.iter().any(|service| service.id == route.service_id));
        if Instant::now() < end && routes.iter().any(|route| route.state == "waiting") {
            sleep(PAUSE * 4).await;
            continue;
        }
        return routes.iter().try_for_each(|RouteStatus { url, service, reason, .. }| {
            output::line(if reason.is_empty() {
                format!("{url}  {service}")
            } else {
                format!("{url}  {service}: {}", output::one_line(reason))
            })
        });
    }
}

/// Why a port does not answer; none if it does, or if it cannot be tried.
async fn fault(client: &Client, service: &Service, port: &PortConfig) -> Option<Finding> {
    let path = trial_path(client, service, port).await?;
    let end = Instant::now() + PATIENCE;
    loop {
        // The deployment has succeeded, even if the port has gone since, or the manager.
        let found: Vec<Finding> = client.get(&path).await.ok()?;
        let fault = found.into_iter().next()?;
        if Instant::now() >= end {
            return Some(fault);
        }
        sleep(PAUSE).await;
    }
}

/// The call that tries a port; none if it cannot be tried.
async fn trial_path(client: &Client, service: &Service, port: &PortConfig) -> Option<String> {
    let is_stopped = service.spec.mode.as_ref().and_then(count) == Some(0);
    let can_be_tried = port.protocol != "udp" && !is_stopped && !client.is_confined().await;
    can_be_tried.then(|| format!("/doctor/ports/{}", port.published_port))
}

fn count(mode: &ServiceMode) -> Option<u64> {
    mode.replicated.as_ref()?.replicas
}

fn replicas(mode: &ServiceMode) -> String {
    match count(mode) {
        _ if mode.global.is_some() => "global".to_owned(),
        Some(1) | None => "1 replica".to_owned(),
        Some(count) => format!("{count} replicas"),
    }
}
