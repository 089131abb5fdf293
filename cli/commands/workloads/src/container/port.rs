//! `skep port`.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_rest::{ContainerInspect, PortConfig, Service};
use skep_terminal::output;

use crate::project_names::{service_here, split_slot};
use crate::service::exec::wanted_tasks;

/// List the published ports of a container, or those of one port.
#[derive(Debug, Args)]
pub struct Port {
    /// Its name or id; in a project's directory also a service.
    container: String,
    /// A port of the container, like 80 or 53/udp.
    #[arg(value_name = "PORT[/udp]")]
    port: Option<String>,
}

/// A port of a container as in `80/tcp`, and an address at which it is published.
type Published = (String, String);

impl Port {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut ports = match Box::pin(service_here(client, &self.container)).await {
            Some(service) => of_service(client, &service.full).await?,
            None => of_container(client, &self.container).await?,
        };
        let Some(wanted) = self.port else {
            return ports.iter().try_for_each(|(target, place)| output::line(format!("{target} -> {place}")));
        };
        let wanted = if wanted.contains('/') { wanted } else { format!("{wanted}/tcp") };
        ports.retain(|(target, _)| *target == wanted);
        if ports.is_empty() {
            return Err(Failure::Invalid(format!(
                "No public port '{wanted}' published for {}",
                self.container
            )));
        }
        ports.iter().try_for_each(|(_, place)| output::line(place))
    }
}

async fn of_container(client: &Client, name: &str) -> Result<Vec<Published>, Failure> {
    let container: ContainerInspect =
        client.get(&format!("/containers/{}/json", Query::segment(name))).await?;
    let mut ports = Vec::new();
    for (target, places) in
        container.network_settings.get("Ports").and_then(Value::as_object).into_iter().flatten()
    {
        for place in places.as_array().into_iter().flatten() {
            let text = |key: &str| place.get(key).and_then(Value::as_str).unwrap_or_default();
            ports.push((target.clone(), address(text("HostIp"), text("HostPort"))));
        }
    }
    Ok(ports)
}

async fn of_service(client: &Client, name: &str) -> Result<Vec<Published>, Failure> {
    let (name, slot) = split_slot(name);
    let service: Service = client.get(&format!("/services/{}", Query::segment(name))).await?;
    let (mut published, unnumbered): (Vec<PortConfig>, Vec<PortConfig>) =
        service.endpoint.ports.into_iter().partition(|port| port.published_port != 0);
    // In host mode, each task's node chooses such a port.
    if !unnumbered.is_empty() {
        let tasks = wanted_tasks(client, name).await?;
        let chosen = tasks
            .iter()
            .filter(|task| slot.is_none_or(|slot| task.slot == slot))
            .flat_map(|task| task.status.ports());
        published.extend(chosen.filter(|port| {
            unnumbered.iter().any(|own| own.target_port == port.target_port && own.protocol == port.protocol)
        }));
    }
    let shown = |port: &PortConfig| {
        let host = if port.host_ip.is_empty() { "0.0.0.0" } else { &port.host_ip };
        (format!("{}/{}", port.target_port, port.protocol), address(host, &port.published_port.to_string()))
    };
    Ok(published.iter().map(shown).collect())
}

fn address(host: &str, port: &str) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}
