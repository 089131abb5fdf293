//! Delays a task's "running" state until its servers listen, so that no client is sent to a port that refuses
//! it.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{Protocol, ServiceSpec};
use skep_network::{Listeners, NetworkError, namespace_of};
use skep_runtime::Env;

/// Longest wait. After it the task counts as running even if no server listens, as in Docker Swarm, which
/// does not wait at all.
const LIMIT: Duration = Duration::from_secs(30);
/// First wait between two looks at the open ports; it doubles up to the longest.
const LOOK_FIRST: Duration = Duration::from_millis(1);
/// Longest such wait, and so the longest delay before a started server is noticed.
const LOOK_LONGEST: Duration = Duration::from_millis(100);

/// The task's ports that must have a listener: published TCP ports, and those that routes name.
pub(crate) fn ports(spec: &ServiceSpec) -> BTreeSet<u16> {
    let published = spec.endpoint.ports.iter().filter(|port| port.protocol == Protocol::Tcp);
    let routed = spec.routes.iter().map(|route| route.port).filter(|port| *port != 0);
    published.map(|port| port.target).chain(routed).collect()
}

/// Finds the port for routes that name none. It waits for a listener on a port that the image exposes, or on any if
/// that has none. Returns 0 if nothing is known.
pub(crate) async fn http_port(env: &Env, pid: i32, runs: Duration, exposed: &[String]) -> u16 {
    let exposed: BTreeSet<u16> =
        exposed.iter().filter_map(|port| port.strip_suffix("/tcp").unwrap_or(port).parse().ok()).collect();
    let (end, mut wait, mut open) = (env.uptime() + LIMIT.saturating_sub(runs), LOOK_FIRST, BTreeSet::new());
    let looking = async {
        let mut listeners = Listeners::open(namespace_of(pid)?).await?;
        loop {
            open = listeners.outward_ports()?;
            if !open.is_disjoint(&exposed) || (exposed.is_empty() && !open.is_empty()) || env.uptime() >= end
            {
                return Ok::<_, NetworkError>(());
            }
            env.sleep(wait).await;
            wait = (wait * 2).min(LOOK_LONGEST);
        }
    };
    if let Err(error) = looking.await {
        tracing::debug!(%error, "cannot see on which ports a container listens");
    }
    let likeliest =
        [&open & &exposed, open, exposed].into_iter().find(|ports| !ports.is_empty()).unwrap_or_default();
    [80, 8080].into_iter().find(|usual| likeliest.contains(usual)).or(likeliest.first().copied()).unwrap_or(0)
}

/// Waits until all ports have a listener in the network namespace of process `pid`, or the container has run
/// for the longest wait.
pub(crate) async fn until_listening(
    env: &Env,
    container: &str,
    pid: i32,
    runs: Duration,
    ports: &BTreeSet<u16>,
) {
    let Some(left) = LIMIT.checked_sub(runs) else { return };
    match env.timeout(left, all_listen(env, pid, ports)).await {
        Ok(Ok(())) => {}
        // The process is gone, or the kernel does not tell: there is nothing to wait for.
        Ok(Err(error)) => {
            tracing::debug!(container, %error, "cannot see whether the container's servers listen")
        }
        Err(_) => tracing::warn!(
            container,
            ?ports,
            "nothing listens on all of the task's published and routed ports after {} s; it counts as running now, and connections to it \
             may be refused",
            LIMIT.as_secs()
        ),
    }
}

async fn all_listen(env: &Env, pid: i32, ports: &BTreeSet<u16>) -> Result<(), NetworkError> {
    let mut listeners = Listeners::open(namespace_of(pid)?).await?;
    let mut wait = LOOK_FIRST;
    while !ports.is_subset(&listeners.ports()?) {
        env.sleep(wait).await;
        wait = (wait * 2).min(LOOK_LONGEST);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use skep_model::{EndpointSpec, PortConfig, PortMode};

    use super::*;

    #[test]
    fn servers_of_published_tcp_ports_are_waited_for() {
        let port = |protocol, target| PortConfig {
            protocol,
            target,
            published: 8080,
            mode: PortMode::Ingress,
            address: None,
        };
        let ports = |ports| {
            super::ports(&ServiceSpec {
                endpoint: EndpointSpec { ports, ..EndpointSpec::default() },
                ..ServiceSpec::default()
            })
        };
        assert_eq!(ports(vec![port(Protocol::Tcp, 80), port(Protocol::Udp, 53)]), BTreeSet::from([80]));
        assert!(ports(Vec::new()).is_empty());
    }

    #[tokio::test]
    async fn the_wait_ends_with_the_server_the_process_or_the_time() {
        let env = Env::real();
        let own = std::process::id().cast_signed();
        let server = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let here = BTreeSet::from([server.local_addr().unwrap().port()]);
        assert_eq!(all_listen(&env, own, &here).await.map_err(|error| error.to_string()), Ok(()));
        // Nobody can listen on port 0.
        let nobody = BTreeSet::from([0]);
        assert!(all_listen(&env, -1, &nobody).await.is_err(), "there is no such process");
        let waited = env.timeout(Duration::from_millis(50), all_listen(&env, own, &nobody)).await;
        assert!(waited.is_err(), "it is waited for");
        until_listening(&env, "late", own, LIMIT, &nobody).await;
    }
}
