//! Converts `network_mode`.

use skep_model::{Dependency, NetworkMode, ServiceSpec};

use crate::caller::{Caller, Dialect};
use crate::keys::nearest;
use crate::reader::{Diagnostics, Field};

/// Keys that belong to the owner of a shared network namespace.
const OF_OWNER: [&str; 5] = ["networks", "dns", "dns_search", "dns_opt", "extra_hosts"];

/// Reads `network_mode` among the entries of a service, and removes the ports of a service that is not on a network of
/// the swarm. `names` are the sorted keys of all services in the file.
pub(super) fn network_mode(
    entries: &[Field<'_>],
    spec: &mut ServiceSpec,
    caller: Caller<'_>,
    names: &[&str],
    out: &mut Diagnostics,
) {
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    if let Some((field, word)) = find("network_mode").and_then(|field| Some((field, field.text(out)?))) {
        match (word.as_str(), word.split_once(':')) {
            ("" | "default", _) => {}
            ("host", _) => spec.task.network_mode = NetworkMode::Host,
            ("none", _) => spec.task.network_mode = NetworkMode::None,
            (_, Some(("service", owner))) if names.binary_search(&owner).is_ok() => {
                share(spec, caller.full_name(owner));
                for entry in OF_OWNER.into_iter().filter_map(find).filter(|entry| !entry.node.is_empty()) {
                    entry.warn(
                        out,
                        format!("has no effect: set it on '{owner}', whose network the service shares"),
                    );
                }
            }
            (_, Some(("service", owner))) => {
                let near = field.spend(out, names.len(), 0).then(|| nearest(owner, names)).flatten();
                let hint = near.map(|near| format!(": did you mean '{near}'?")).unwrap_or_default();
                field.refuse(out, format!("there is no service '{owner}' in the stack{hint}"));
            }
            // Traffic that is meant to go through the other container, such as a VPN, would go around it.
            (_, Some(("container", _))) if caller.dialect == Dialect::Compose => {
                field.refuse(
                    out,
                    format!("'{word}' is not supported: use 'service:NAME' with a service of this stack"),
                );
            }
            _ => field
                .warn(out, format!("'{word}' has no effect: use host, none, service:NAME, or 'networks'")),
        }
    }
    if spec.task.network_mode == NetworkMode::Swarm {
        return;
    }
    spec.task.networks.clear();
    if let Some(ports) = find("ports").filter(|_| !spec.endpoint.ports.is_empty()) {
        ports.warn(
            out,
            match spec.task.network_of.is_empty() {
                true => "has no effect: the service is not on a network of the swarm",
                false => "has no effect: publish the ports on the service whose network this one shares",
            },
        );
    }
    spec.endpoint.ports.clear();
}

/// As in Compose, a service depends on the one whose network it shares. That also rules out cycles.
fn share(spec: &mut ServiceSpec, owner: String) {
    if spec.depends_on.iter().all(|dependency| dependency.service != owner) && owner != spec.name {
        spec.depends_on.push(Dependency { service: owner.clone(), required: true, ..Dependency::default() });
    }
    (spec.task.container.dns, spec.task.container.hosts) = Default::default();
    (spec.task.network_mode, spec.task.network_of) = (NetworkMode::None, owner);
}
