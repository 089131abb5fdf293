//! Validation of standalone containers.

use std::collections::BTreeSet;
use std::path::Path;

use super::container::{validate_container, validate_image};
use super::mount::{validate_mount_target, validate_subpath};
use super::service::{validate_ports, validate_resources};
use crate::{
    Invalid, LogFiles, NamedNetwork, NamespaceMode, PortMode, Protocol, RestartMode, SharedMemory,
    StandaloneNetwork, StandaloneSpec, limits,
};

/// Checks the spec of a standalone container.
///
/// # Errors
/// The first invalid field, and what to change.
pub fn validate_standalone(spec: &StandaloneSpec) -> Result<(), Invalid> {
    validate_container(&spec.container, None)?;
    validate_resources(&spec.resources).map_err(|error| error.within("resources"))?;
    validate_ports(&spec.ports)?;
    if spec.ports.iter().any(|port| port.mode == PortMode::Ingress) {
        return Err(Invalid::new(
            "ports",
            "a standalone container can publish ports only on its own node, with mode host",
        ));
    }
    LogFiles::of(&spec.log).map_err(|error| error.within("log"))?;
    for (port, _) in &spec.port_ranges {
        validate_ports(std::slice::from_ref(port))?;
    }
    validate_image_mounts(spec).map_err(|error| error.within("mounts"))?;
    if spec.auto_remove && spec.restart != RestartMode::Never {
        let reason =
            "a container that is removed when it ends cannot be started again: leave out one of the two";
        return Err(Invalid::new("restart", reason));
    }
    validate_neighbours(spec)?;
    validate_standalone_network(spec)
}

fn validate_neighbours(spec: &StandaloneSpec) -> Result<(), Invalid> {
    if spec.neighbours.pid_of.is_some() && spec.container.pid_mode == NamespaceMode::Host {
        let reason = "a container sees the processes of its node or of a container, not both";
        return Err(Invalid::new("pid_of", reason));
    }
    if spec.neighbours.memory != SharedMemory::Private && spec.container.ipc_mode == NamespaceMode::Host {
        return Err(Invalid::new(
            "memory",
            "a container shares memory with its node or with containers, not both",
        ));
    }
    Ok(())
}

fn validate_image_mounts(spec: &StandaloneSpec) -> Result<(), Invalid> {
    let mut targets: BTreeSet<&Path> =
        spec.container.mounts.iter().map(|mount| Path::new(&mount.target)).collect();
    for mount in &spec.image_mounts {
        validate_image("source", &mount.image)?;
        validate_mount_target("target", &mount.target)?;
        validate_subpath(&mount.subpath, "image")?;
        if !targets.insert(Path::new(&mount.target)) {
            return Err(Invalid::new("target", format!("duplicate mount point: {}", mount.target)));
        }
    }
    Ok(())
}

fn validate_standalone_network(spec: &StandaloneSpec) -> Result<(), Invalid> {
    let ports = || spec.ports.iter().chain(spec.port_ranges.iter().map(|(port, _)| port));
    let publishes = ports().next().is_some();
    let places = match &spec.network {
        StandaloneNetwork::None | StandaloneNetwork::Host if publishes => {
            let reason = "a container on the network none or host has no address to forward a port to: leave out the \
                          ports or the network";
            return Err(Invalid::new("ports", reason));
        }
        StandaloneNetwork::Container(other) if publishes => {
            let reason = format!("the container shares the network of {other}: publish the ports there");
            return Err(Invalid::new("ports", reason));
        }
        StandaloneNetwork::Bridge
            if ports().any(|port| {
                port.protocol == Protocol::Udp && port.address.is_some_and(|at| at.is_ipv6())
            }) =>
        {
            let reason = "a container on the network bridge has no IPv6 address, which UDP needs: publish on an IPv4 \
                          address, or name a network that has IPv6";
            return Err(Invalid::new("ports", reason));
        }
        StandaloneNetwork::None
        | StandaloneNetwork::Host
        | StandaloneNetwork::Bridge
        | StandaloneNetwork::Container(_) => return Ok(()),
        StandaloneNetwork::Named(places) => places,
    };
    let mut seen = BTreeSet::new();
    for place in places {
        if !seen.insert(&place.network) {
            return Err(Invalid::new("networks", format!("{} is named twice", place.network)));
        }
        validate_named_network(place)?;
    }
    Ok(())
}

/// Checks a container's names on a network.
///
/// # Errors
/// The first invalid name.
pub fn validate_named_network(place: &NamedNetwork) -> Result<(), Invalid> {
    crate::LinkOptions::read(&place.options)?;
    let links = place.links.iter().map(|(name, _)| name);
    let is_name = |name: &&String| {
        (1..=limits::LOCAL_NAME_BYTES_MAX).contains(&name.len())
            && !name.contains(|c: char| c.is_whitespace() || c.is_control())
    };
    match place.aliases.iter().chain(links).find(|name| !is_name(name)) {
        Some(name) => Err(Invalid::new("aliases", format!("{name:?} is not a host name: use one word"))),
        None => Ok(()),
    }
}

/// Checks the name of a standalone container. The message is Docker's.
///
/// # Errors
/// An error for the field `path`, with what to change.
pub fn validate_container_name(path: &str, name: &str) -> Result<(), Invalid> {
    let inner = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-');
    let begins = name.chars().next().is_some_and(|c| c.is_ascii_alphanumeric());
    if begins && name.len() >= 2 && name.len() <= limits::LOCAL_NAME_BYTES_MAX && name.chars().all(inner) {
        return Ok(());
    }
    let reason = format!(
        "Invalid container name ({name}), only [a-zA-Z0-9][a-zA-Z0-9_.-] are allowed, 2 to {} of them",
        limits::LOCAL_NAME_BYTES_MAX
    );
    Err(Invalid::new(path, reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ContainerSpec, ImageMount, Neighbours, PortConfig};

    fn spec() -> StandaloneSpec {
        let container = ContainerSpec { image: "web:1".into(), ..ContainerSpec::default() };
        StandaloneSpec { container, ..StandaloneSpec::default() }
    }

    #[test]
    fn names_are_dockers() {
        for good in ["db", "my_app.1", "A-b", &"x".repeat(86)] {
            assert!(validate_container_name("name", good).is_ok(), "{good}");
        }
        for bad in ["", "a", "-ab", "a b", "a/b", "ä1", &"x".repeat(limits::LOCAL_NAME_BYTES_MAX + 1)] {
            assert!(validate_container_name("name", bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn what_cannot_work_is_refused() {
        assert!(validate_standalone(&spec()).is_ok());
        let port =
            |mode| PortConfig { protocol: Protocol::Tcp, target: 80, published: 0, mode, address: None };
        let with_port = |mode, network| StandaloneSpec { ports: vec![port(mode)], network, ..spec() };
        assert!(validate_standalone(&with_port(PortMode::Host, StandaloneNetwork::Bridge)).is_ok());
        assert!(validate_standalone(&with_port(PortMode::Ingress, StandaloneNetwork::Bridge)).is_err());
        assert!(validate_standalone(&with_port(PortMode::Host, StandaloneNetwork::None)).is_err());
        let mut at_ipv6 = with_port(PortMode::Host, StandaloneNetwork::Bridge);
        at_ipv6.ports[0].address = Some(std::net::Ipv6Addr::LOCALHOST.into());
        assert_eq!(validate_standalone(&at_ipv6), Ok(()));
        at_ipv6.ports[0].protocol = Protocol::Udp;
        assert!(validate_standalone(&at_ipv6).unwrap_err().to_string().contains("has no IPv6 address"));
        let place = |aliases: &[&str]| NamedNetwork {
            network: "net".into(),
            aliases: aliases.iter().map(ToString::to_string).collect(),
            ..NamedNetwork::default()
        };
        let on = |places| StandaloneSpec { network: StandaloneNetwork::Named(places), ..spec() };
        assert!(validate_standalone(&on(vec![place(&["db", "a", "*.example.com"])])).is_ok());
        assert!(validate_standalone(&on(vec![place(&["d b"])])).is_err());
        let twice = validate_standalone(&on(vec![place(&[]), place(&[])])).unwrap_err();
        assert_eq!(twice.to_string(), "networks: net is named twice");
    }

    #[test]
    fn namespaces_are_shared_with_the_node_or_with_containers() {
        let refused = |neighbours| {
            let mut spec = StandaloneSpec { neighbours, ..spec() };
            (spec.container.pid_mode, spec.container.ipc_mode) = (NamespaceMode::Host, NamespaceMode::Host);
            validate_standalone(&spec).unwrap_err().path
        };
        assert_eq!(refused(Neighbours { pid_of: Some("a".into()), ..Neighbours::default() }), "pid_of");
        assert_eq!(
            refused(Neighbours { memory: SharedMemory::Shareable, ..Neighbours::default() }),
            "memory"
        );
    }

    #[test]
    fn an_image_is_mounted_at_a_place_of_its_own() {
        let with = |mounts: &[(&str, &str)]| {
            let mount = |(subpath, target): &(&str, &str)| ImageMount {
                image: "web".into(),
                subpath: (*subpath).into(),
                target: (*target).into(),
            };
            validate_standalone(&StandaloneSpec {
                image_mounts: mounts.iter().map(mount).collect(),
                ..spec()
            })
        };
        assert_eq!(with(&[("bin", "/a"), ("", "/b")]), Ok(()));
        assert!(with(&[("..", "/a")]).is_err() && with(&[("", "a")]).is_err());
        assert!(with(&[("", "/a"), ("", "/a/")]).is_err());
    }
}
