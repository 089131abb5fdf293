//! Joins an existing swarm.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};

use skep_api::{HostError, HostErrorKind};
use skep_identity::{LiveIdentity, NodeIdentity};
use skep_manager::ca::Joiner;
use skep_manager::ca::client::{self, CaCallError};
use skep_model::limits;
use skep_rest::SwarmJoin;

use super::enter::{description, enter_new, until_ready};
use super::errors::{internal, invalid};
use super::old_log::remove_raft;
use super::rejoin::rejoin;
use crate::keys::Secrets;
use crate::member::address;
use crate::member::record::Membership;
use crate::state::local::LocalNodeState;
use crate::state::node::Node;

/// Joins the swarm of the manager that the request names.
pub async fn join(node: &Node, request: SwarmJoin) -> Result<(), HostError> {
    let _alone = node.state.changing.lock().await;
    if !matches!(node.state.get(), LocalNodeState::Inactive) {
        return rejoin(node, &request).await;
    }
    let data_path = address::data_path(&request.data_path_addr, &address::of_host()).map_err(invalid)?;
    if request.remote_addrs.is_empty() {
        return Err(invalid("at least one address of a manager is needed to join"));
    }
    remove_raft(&node.setup)?;
    let (membership, manager) = admitted(node, &request, data_path).await?;
    let membership = membership.with_data_path(&request.data_path_addr);
    node.records.keep(&membership).map_err(internal)?;
    enter_new(node, membership).await.map_err(|error| {
        internal(format!("{error}. The swarm knows this node already: remove it there with \"skep node rm\""))
    })?;
    tracing::info!(manager, "this node joined a swarm");
    until_ready(node).await;
    Ok(())
}

/// Asks the managers one after the other. Returns the new membership and the manager that accepted the node.
async fn admitted(
    node: &Node,
    request: &SwarmJoin,
    data_path: Option<Ipv4Addr>,
) -> Result<(Membership, String), HostError> {
    let (key_pem, csr) = NodeIdentity::request().map_err(internal)?;
    let mut refusals = Vec::new();
    for remote in &request.remote_addrs {
        let remote = with_port(remote);
        let addresses = match addresses(request, &remote).await {
            Ok(addresses) => addresses,
            Err(AddressError::Wrong(text)) => return Err(invalid(text)),
            Err(AddressError::Call(error)) => {
                refusals.push(error.to_string());
                continue;
            }
        };
        let joiner = Joiner {
            token: request.join_token.clone(),
            request: csr.clone(),
            description: description(node, data_path),
            availability: request.availability().map_err(invalid)?,
            address: addresses.1.to_string(),
        };
        let held = held(addresses.0);
        let answer = client::join(&remote, &joiner).await;
        drop(held);
        match answer {
            Ok((cluster, id, certified)) => {
                let secrets = Secrets::new(key_pem, node.env.random().bytes());
                let membership = Membership::new((cluster, id), certified, addresses);
                if membership.raft_id.is_some() {
                    confirm_as_manager(membership.identity(&secrets), &remote).await?;
                }
                node.setup.keys.create(secrets, None).map_err(internal)?;
                return Ok((membership, remote));
            }
            Err(
                error @ (CaCallError::OtherSwarm { .. }
                | CaCallError::AdvertisedInVain { .. }
                | CaCallError::Identity(_)),
            ) => {
                return Err(invalid(error));
            }
            Err(error) => refusals.push(error.to_string()),
        }
    }
    Err(HostError::new(HostErrorKind::Unavailable, refusals.join("; ")))
}

/// Leaves again if this node must not be a manager there. A manager tells its version only to other managers, so this
/// cannot be checked earlier.
async fn confirm_as_manager(identity: NodeIdentity, manager: &str) -> Result<(), HostError> {
    let identity = LiveIdentity::new(identity).map_err(internal)?;
    let Err(refusal) = client::check_version(&identity, manager).await else { return Ok(()) };
    let remains = match client::leave(&identity, manager, 0).await {
        Ok(()) => "the swarm lists it as down: remove it there with \"skep node rm\"",
        Err(error) => {
            tracing::info!(%error, "cannot tell the manager that this node does not join after all");
            "the swarm may still list it as a manager: remove it there with \"skep node demote\" and \"skep node rm\""
        }
    };
    let text = format!("{refusal}. This node has not joined, but {remains}");
    Err(HostError::new(HostErrorKind::Unavailable, text))
}

/// Listens on the port for members while the manager checks whether it can reach this node there. Only future
/// managers need the port, and the role is known only from the answer. So a port that is in use is not an
/// error yet.
fn held(listen: SocketAddr) -> Option<TcpListener> {
    let bound = TcpListener::bind(listen);
    bound.inspect_err(|error| tracing::debug!(%listen, %error, "the port for members is not free")).ok()
}

enum AddressError {
    Wrong(String),
    Call(CaCallError),
}

/// The address to listen on and the one to advertise. The default for the second is the address from which
/// this node connects to the manager.
async fn addresses(request: &SwarmJoin, remote: &str) -> Result<(SocketAddr, SocketAddr), AddressError> {
    let host = address::of_host();
    let listen = address::listen(&request.listen_addr, &host).map_err(AddressError::Wrong)?;
    if !request.advertise_addr.is_empty() || !listen.ip().is_unspecified() {
        let advertise =
            address::advertise(&request.advertise_addr, listen, &host).map_err(AddressError::Wrong)?;
        return Ok((listen, advertise));
    }
    let own = client::local_address_towards(remote).await.map_err(AddressError::Call)?;
    Ok((listen, (own, listen.port()).into()))
}

pub(super) fn with_port(address: &str) -> String {
    if let Ok(ip) = address.parse::<IpAddr>() {
        return SocketAddr::new(ip, limits::CLUSTER_PORT_DEFAULT).to_string();
    }
    let has_port = address.rsplit_once(':').is_some_and(|(host, port)| {
        (!host.contains(':') || host.ends_with(']')) && port.parse::<u16>().is_ok()
    });
    if has_port { address.to_owned() } else { format!("{address}:{}", limits::CLUSTER_PORT_DEFAULT) }
}

#[cfg(test)]
mod tests {
    use super::with_port;

    #[test]
    fn the_port_of_managers_is_the_default() {
        assert_eq!(with_port("10.0.0.1"), "10.0.0.1:2377");
        assert_eq!(with_port("10.0.0.1:99"), "10.0.0.1:99");
        assert_eq!(with_port("manager"), "manager:2377");
        assert_eq!(with_port("[fd00::1]:5"), "[fd00::1]:5");
        assert_eq!(with_port("fd00::1"), "[fd00::1]:2377");
    }
}
