//! Converts `network_mode`.

use skep_model::{NetworkMode, ServiceSpec};

use crate::caller::Dialect;
use crate::reader::{Field, Findings};

/// Reads `network_mode`. Removes the ports of a service that is not on a network of the swarm.
pub(super) fn network_mode(
    mode: Option<&Field<'_>>,
    ports: Option<&Field<'_>>,
    spec: &mut ServiceSpec,
    dialect: Dialect,
    out: &mut Findings,
) {
    let task = &mut spec.task;
    if let Some((field, word)) = mode.and_then(|field| Some((field, field.text(out)?))) {
        let wanted = match word.as_str() {
            "host" => Some(NetworkMode::Host),
            "none" => Some(NetworkMode::None),
            _ => None,
        };
        match wanted {
            Some(wanted) => {
                task.network_mode = wanted;
                task.networks.clear();
            }
            None if matches!(word.as_str(), "" | "default") => {}
            // Traffic that is meant to go through the other container, such as a VPN, would go around it.
            None if dialect == Dialect::Compose
                && (word.starts_with("service:") || word.starts_with("container:")) =>
            {
                let advice = "put both on one network and use the other's name in place of localhost, or run the \
                              file with docker compose";
                field.refuse(
                    out,
                    format!("'{word}' is not supported: tasks cannot share a network namespace; {advice}"),
                );
            }
            None => field.warn(out, format!("'{word}' has no effect: use host or none, or 'networks'")),
        }
    }
    if task.network_mode != NetworkMode::Swarm && !spec.endpoint.ports.is_empty() {
        spec.endpoint.ports.clear();
        if let Some(ports) = ports {
            ports.warn(out, "has no effect: the service is not on a network of the swarm");
        }
    }
}
