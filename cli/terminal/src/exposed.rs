//! Finds a stack's published ports, and prints those that are new after a deployment.

use std::time::Duration;

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{PortConfig, Service};

use crate::output;

/// Time between two polls for the services' ports.
const PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of polls. If a port cannot be assigned, `service ps` says why.
const LOOKS: u32 = 60;

/// Lists the stack's services.
pub async fn read(client: &Client, stack: &str) -> Result<Vec<Service>, Failure> {
    let filters = Filters::default().with_stack(stack);
    let query = Query::new("/services").with_some("filters", filters.json().as_deref());
    Ok(client.get::<Option<Vec<Service>>>(query.as_str()).await?.unwrap_or_default())
}

/// Prints the published ports that did not exist before.
pub async fn announce(client: &Client, stack: &str, before: &[Service]) -> Result<(), Failure> {
    let mut after = read(client, stack).await?;
    for _ in 0..LOOKS {
        if after.iter().all(has_its_ports) {
            break;
        }
        tokio::time::sleep(PAUSE).await;
        client.forget();
        after = read(client, stack).await?;
    }
    delta(stack, before, &after).iter().try_for_each(output::line)
}

/// Whether all requested ports are assigned. A port without a fixed number gets one shortly after the
/// deployment.
fn has_its_ports(service: &Service) -> bool {
    let asked = service.endpoint.spec.ports.iter().flatten();
    let given = |asked: &PortConfig| {
        service.endpoint.ports.iter().any(|port| {
            let same = (port.target_port, &port.protocol) == (asked.target_port, &asked.protocol);
            same && (asked.published_port == 0 || asked.published_port == port.published_port)
        })
    };
    asked.into_iter().all(given)
}

/// One line for each port that the stack did not publish before, sorted by port number.
fn delta(stack: &str, before: &[Service], after: &[Service]) -> Vec<String> {
    let old = lines(stack, before);
    let mut new = lines(stack, after);
    new.retain(|line| !old.contains(line));
    new.sort_unstable();
    new.into_iter().map(|(_, line)| line).collect()
}

fn lines(stack: &str, services: &[Service]) -> Vec<(u16, String)> {
    let prefix = format!("{stack}_");
    let ports = services.iter().flat_map(|service| {
        let full = service.spec.name.as_str();
        let name = full.strip_prefix(&prefix).unwrap_or(full);
        // A port in host mode without a fixed number is only known once its task runs.
        service.endpoint.ports.iter().filter(|port| port.published_port != 0).map(move |port| (name, port))
    });
    let line = |(name, port): (&str, &PortConfig)| {
        let (published, target, protocol) = (port.published_port, port.target_port, &port.protocol);
        let address = output::shown_address(&port.host_ip, "0.0.0.0");
        (published, format!("published {address}:{published}/{protocol} -> {name}:{target}"))
    };
    ports.map(line).collect()
}

#[cfg(test)]
mod tests {
    use skep_rest::EndpointSpec;

    use super::*;

    fn service(name: &str, asked: &[u16], given: &[u16]) -> Service {
        let port = |number: &u16| PortConfig {
            protocol: "tcp".into(),
            target_port: 80,
            published_port: *number,
            ..PortConfig::default()
        };
        let mut service = Service::default();
        service.spec.name = name.into();
        service.endpoint.spec =
            EndpointSpec { ports: Some(asked.iter().map(port).collect()), ..EndpointSpec::default() };
        service.endpoint.ports = given.iter().map(port).collect();
        service
    }

    #[test]
    fn only_what_is_new_is_said() {
        let before = [service("app_web", &[8080], &[8080])];
        let after = [service("app_web", &[8080, 9000], &[8080, 9000]), service("app_api", &[0], &[30_000])];
        assert_eq!(
            delta("app", &before, &after),
            ["published 0.0.0.0:9000/tcp -> web:80", "published 0.0.0.0:30000/tcp -> api:80"]
        );
        assert_eq!(delta("app", &[], &before), ["published 0.0.0.0:8080/tcp -> web:80"]);
        assert!(delta("app", &before, &before).is_empty());
    }

    #[test]
    fn a_port_that_is_left_open_is_waited_for() {
        assert!(has_its_ports(&service("web", &[], &[])) && has_its_ports(&service("web", &[0], &[30_000])));
        assert!(!has_its_ports(&service("web", &[0], &[])) && !has_its_ports(&service("web", &[1], &[2])));
    }
}
