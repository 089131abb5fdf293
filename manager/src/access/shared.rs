//! What a stack may use of the names that all stacks share: secrets, configs, networks, ports and host names.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use skep_model::{
    ForwardAuth, Grant, GrantKind, NetworkSpec, Object, PortConfig, PortMode, Protocol, Route, Service,
    ServiceSpec, StackAccess,
};
use skep_store::View;

use super::guard::{Needs, is_own_name, labelled};
use crate::routes::asked_route;

/// A port below this may be one of a host's own services, such as ssh.
const FIRST_FREE_PORT: u16 = 1024;
/// The ports of Skep's and Docker's daemons, where they have not been changed.
const DAEMON_PORTS: [u16; 6] = [2375, 2376, 2377, 4789, 4790, 7946];

/// The unique name of a service, network, secret or config.
pub(super) fn name_of(object: &Object) -> Option<&str> {
    Some(match object {
        Object::Service(own) => &own.spec.name,
        Object::Network(own) => &own.spec.name,
        Object::Secret(own) => &own.spec.name,
        Object::Config(own) => &own.spec.name,
        _ => return None,
    })
}

/// What creating or changing an object needs, apart from a service's spec.
pub(super) fn of_object(view: &View, stack: &str, old: Option<&Object>, new: &Object, needs: &mut Needs) {
    let Some(name) = name_of(new).filter(|name| old.and_then(name_of) != Some(name)) else { return };
    if let Object::Network(network) = new {
        of_network(&network.spec, needs);
    }
    match new {
        _ if is_own_name(view, stack, name) => {}
        Object::Network(_) => needs.add(name, [Grant::new(GrantKind::Network, name)]),
        Object::Secret(_) => needs.add(name, [Grant::new(GrantKind::Secret, name)]),
        Object::Config(_) => needs.add(name, [Grant::new(GrantKind::Config, name)]),
        _ => needs.refuse(format!(
            "the name of service {name} must begin with {stack}_, and not with the name of another stack"
        )),
    }
}

fn of_network(spec: &NetworkSpec, needs: &mut Needs) {
    let NetworkSpec {
        name,
        ingress,
        subnet,
        subnet6,
        ip_range,
        gateway,
        labels: _,
        internal: _,
        encrypted: _,
        attachable: _,
        options: _,
        ipv6: _,
    } = spec;
    if *ingress {
        needs.refuse("only an admin for all stacks can create the ingress network".into());
    }
    // A subnet could take the addresses that other stacks need, or hide those of a host.
    let has_addresses = subnet.is_some() || subnet6.is_some() || ip_range.is_some() || gateway.is_some();
    needs.add(name, has_addresses.then(|| Grant::new(GrantKind::Setting, "ipam")));
}

pub(super) fn of_spec(view: &View, stack: &str, spec: &ServiceSpec, needs: &mut Needs) {
    let (name, container, own) = (&spec.name, &spec.task.container, Some(stack));
    let foreign = |kind, name: &str, labels| (labelled(labels) != own).then(|| Grant::new(kind, name));
    let secrets = spec.secrets().filter_map(|it| view.secret(it.id?));
    needs.add(name, secrets.filter_map(|it| foreign(GrantKind::Secret, &it.spec.name, &it.spec.labels)));
    let configs = container.configs.iter().filter_map(|it| view.config(it.id?));
    needs.add(name, configs.filter_map(|it| foreign(GrantKind::Config, &it.spec.name, &it.spec.labels)));
    let networks = spec.task.networks.iter().filter_map(|it| view.network(it.target.id()?));
    needs.add(name, networks.filter_map(|it| foreign(GrantKind::Network, &it.spec.name, &it.spec.labels)));
    needs.add_with_reasons(name, spec.endpoint.ports.iter().filter_map(|port| of_port(view, stack, port)));
    needs.add_with_reasons(name, spec.routes.iter().filter_map(|route| of_route(view, stack, route)));

    let is_foreign = |service: &str| match view.service_named(service) {
        Some(known) => known.spec.stack() != own,
        None => !is_own_name(view, stack, service),
    };
    let shared = Some(&spec.task.network_of).filter(|other| !other.is_empty());
    if let Some(other) = spec.depends_on.iter().map(|it| &it.service).chain(shared).find(|it| is_foreign(it))
    {
        needs.refuse(format!("service {name} refers to service {other}, which is not in stack {stack}"));
    }
    let mut labels = spec.named_volumes().map(|(_, volume)| &volume.labels).chain([&container.labels]);
    if labels.any(|labels| labelled(labels).is_some_and(|other| other != stack)) {
        needs.refuse(format!("service {name} gives its containers or volumes the label of another stack"));
    }
}

/// The ports and routes that a service keeps until its deployment has succeeded lead to its new program too.
pub(super) fn of_kept_exposure(view: &View, stack: &str, service: &Service, needs: &mut Needs) {
    let Some(before) = service.spec_before() else { return };
    if before.task.container == service.spec.task.container {
        return;
    }
    let ports = before.endpoint.ingress_ports().filter_map(|port| of_port(view, stack, port));
    let routes = before.routes.iter().filter_map(|route| of_route(view, stack, route));
    let explained =
        |(grant, why)| (grant, format!("{why} (to remove it, deploy that change on its own first)"));
    needs.add_with_reasons(&service.spec.name, ports.chain(routes).map(explained));
}

/// That no other service has the port is checked for everybody.
fn of_port(view: &View, stack: &str, port: &PortConfig) -> Option<(Grant, String)> {
    let PortConfig { published, mode, protocol: _, target: _, address: _ } = port;
    let grant = port_grant(port);
    let is_of_swarm = || {
        let mut managers =
            view.managers().filter_map(|node| node.manager.as_ref()?.address.parse::<SocketAddr>().ok());
        let tunnel = view.cluster().map_or(0, |cluster| cluster.spec.data_path_port);
        DAEMON_PORTS.contains(published)
            || [tunnel, tunnel.saturating_add(1)].contains(published)
            || managers.any(|address| address.port() == *published)
    };
    let is_given_up_by = |other: &Service| {
        let mut ports = other.spec_before().into_iter().flat_map(|before| &before.endpoint.ports);
        ports.any(|old| old.clashes(port)) && other.spec.stack() != Some(stack)
    };
    let why = match *published {
        _ if *mode == PortMode::Host => "is in host mode".into(),
        0 => return None,
        1..FIRST_FREE_PORT => format!("is below {FIRST_FREE_PORT}"),
        _ if is_of_swarm() => "the daemon uses".into(),
        _ if view.services().any(|other| is_given_up_by(other)) => "another stack is still giving up".into(),
        _ => reserved(view, stack, &grant)?,
    };
    Some((grant, why))
}

fn port_grant(port: &PortConfig) -> Grant {
    let number = if port.published == 0 { port.target } else { port.published };
    Grant::new(
        GrantKind::Port,
        &format!("{number}{}", if port.protocol == Protocol::Udp { "/udp" } else { "" }),
    )
}

/// A host name is one stack's with all its paths, because they share cookies and a certificate.
fn of_route(view: &View, stack: &str, route: &Route) -> Option<(Grant, String)> {
    let (host, grant) = (route.host.as_str(), Grant::new(GrantKind::Host, &route.host));
    let wildcard = host.split_once('.').map(|(_, parent)| format!("*.{parent}")).unwrap_or_default();
    let used = |name: &str| {
        let routes = view.routes_of(name);
        let (other, _) = routes.iter().find(|(service, _)| service.spec.stack() != Some(stack))?;
        Some(format!("service {} has a route for", other.spec.name))
    };

    // The swarm would write to the operator's zone and prove a name that need not lead to it. A TXT record also hides its
    // parents from a wildcard record (RFC 4592), and these may be the names of other stacks.
    let is_proved_by_dns = || {
        let settings = &view.cluster()?.spec;
        let is_ordered = !route.plain && route.certificate.is_none() && settings.certified_name(host) == host;
        settings.dns_provider(host).filter(|_| is_ordered).map(|_| "is certified by DNS-01".to_owned())
    };
    let why = match host.starts_with('*') {
        true => "is a wildcard".into(),
        false => used(host)
            .or_else(|| used(&wildcard))
            .or_else(|| reserved(view, stack, &grant))
            .or_else(is_proved_by_dns)?,
    };
    Some((grant, why))
}

/// What a change needs that makes a stack ask a new URL, or answer at a new name. Records in `access` who answers.
pub(super) fn of_forward_auth(before: &View, after: &View, access: &mut StackAccess, needs: &mut Needs) {
    let stack = access.stack.as_str();
    let is_own = |service: &Service| service.spec.stack() == Some(stack);
    let own_routes =
        |view: &View| {
            let services = view.stack_services(stack).into_iter();
            services
                .flat_map(|service| {
                    service.spec.routes.iter().map(|route| {
                        (route.host.clone(), route.forward_auth.as_ref().map(ForwardAuth::place))
                    })
                })
                .unzip()
        };
    let [(old_hosts, old_asked), (hosts, asked)]: [(BTreeSet<_>, BTreeSet<_>); 2] =
        [before, after].map(own_routes);
    // A name without a route could become an internal one.
    for (host, target) in asked.difference(&old_asked).flatten() {
        let found = asked_route(after, host, target);
        if found.is_none_or(|(service, route)| route.internal && !is_own(service)) {
            needs.refuse(format!(
                "forward_auth cannot ask {host}{target}: it must be the URL of a public route, or belong to an internal route of stack {stack}"
            ));
        }
        if let Some((service, _)) = found {
            access.auth_hosts.insert(host.clone(), service.spec.stack().unwrap_or_default().to_owned());
        }
    }
    access.auth_hosts.retain(|host, _| asked.iter().flatten().any(|(asked, _)| asked == host));
    // Whoever has such a name decides about the other service's requests, and sees their cookies.
    let new_hosts: BTreeSet<&String> = hosts.difference(&old_hosts).collect();
    for (service, route) in
        new_hosts.first().into_iter().flat_map(|_| before.routes()).filter(|it| !is_own(it.0))
    {
        let asker = service.spec.stack().and_then(|asker| before.stack_access(asker));
        // A stack may return to a name at which it answered when the other one chose it.
        let was_own =
            |host: &String| asker.and_then(|it| it.auth_hosts.get(host)).is_some_and(|it| it == stack);
        let named = route.forward_auth.as_ref().map(|auth| auth.place().0);
        let taken = named.filter(|host| new_hosts.contains(host) && !was_own(host));
        let why = || format!("service {} names in its forward_auth", service.spec.name);
        needs.add_with_reasons(stack, taken.map(|host| (Grant::new(GrantKind::Host, &host), why())));
    }
}

fn reserved(view: &View, stack: &str, wanted: &Grant) -> Option<String> {
    let other = view.all_stack_access().find(|other| other.stack != stack && other.allows(wanted))?;
    Some(format!("is reserved for stack {}", other.stack))
}

/// Whether a stack can be given this port or host name. It is reserved from then on, which would lock out the deployers of a
/// stack that uses it now.
pub(crate) fn check_reservation(view: &View, stack: &str, grant: &Grant) -> Result<(), String> {
    for service in view.services() {
        let Some(other) = service.spec.stack().filter(|other| *other != stack) else { continue };
        let (name, access) = (&service.spec.name, view.stack_access(other));
        let is_taken = |used: &Grant| grant.includes(used) && access.is_none_or(|own| !own.allows(used));
        let specs = [&service.spec].into_iter().chain(service.spec_before());
        if specs
            .flat_map(|spec| &spec.endpoint.ports)
            .filter(|port| port.published != 0)
            .map(port_grant)
            .any(|it| is_taken(&it))
        {
            return Err(format!("port {} is already used by service {name}", grant.value));
        }
        // Stacks can share a host name.
        let routes = service.routes().filter(|_| access.is_some_and(|own| own.delegated));
        let mut hosts = routes.map(|route| (route, Grant::new(GrantKind::Host, &route.host)));
        if let Some((_, host)) =
            hosts.find(|(route, host)| is_taken(host) && of_route(view, other, route).is_none())
        {
            return Err(format!(
                "host name {} is already used by service {name}, whose deployers would lose it. To share it, first run: \
                 skep stack allow {other} {host}",
                host.value
            ));
        }
    }
    Ok(())
}
