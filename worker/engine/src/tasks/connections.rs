//! Describes how the container of a task is connected to its networks.

use skep_executor::ControllerError;
use skep_model::{NetworkId, ServiceNetwork, ServiceSpec, TaskAssignment, TaskError};

use crate::networks::KnownNetworks;
use crate::networks::NetworkConnection;

/// The networks and addresses of a task's container. Fails if the endpoint table does not name one of the
/// networks (yet).
pub(super) fn connections(
    assignment: &TaskAssignment,
    known: &KnownNetworks,
) -> Result<Vec<NetworkConnection>, ControllerError> {
    let connection = |(id, address): &(NetworkId, std::net::Ipv4Addr)| {
        let network = known.get(id).ok_or_else(|| {
            ControllerError::Temporary(TaskError::NetworkUnknown { network: id.to_string() })
        })?;
        let joined = assignment.spec.task.networks.iter().find(|own| own.target.id() == Some(*id));
        let (options, aliases) =
            joined.map(|it| (it.options.clone(), own_names(&assignment.spec, it))).unwrap_or_default();
        Ok(NetworkConnection { options, aliases, ..NetworkConnection::new(network, *address) })
    };
    assignment.networks.iter().map(connection).collect()
}

/// The names of the service that, inside its only task, stand for the task's own address.
fn own_names(spec: &ServiceSpec, joined: &ServiceNetwork) -> Vec<String> {
    match spec.conventions().container_names && spec.is_single() {
        true => [joined.aliases.clone(), spec.container_names()].concat(),
        false => Vec::new(),
    }
}
