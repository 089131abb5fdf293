//! Calls to the certificate authority, made by nodes that join, renew their certificate or leave.

use std::net::IpAddr;

use skep_identity::{
    IdentityError, LiveIdentity, NodeIdentity, client_channel, is_unknown_root, joiner_channel, node_channel,
    raft_channel, root_fits_token,
};
use skep_model::version::TooOld;
use skep_model::{ClusterId, NodeCertificate, NodeId, deadlines, limits};
use skep_wire::v1::ca_client::CaClient;
use skep_wire::v1::raft_client::RaftClient;
use skep_wire::{Certified, FORMAT, Reason, Wire, WireError, v1};
use thiserror::Error;
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

use super::joiner::Joiner;
use super::reach::reach_all;
use super::renewal::Renewal;
use super::version::require_supported;
use crate::consensus::contacts::ContactError;

/// A call to a manager's certificate authority failed.
#[derive(Debug, Error)]
pub enum CaCallError {
    /// The manager cannot be reached or is not ready. Another one may work.
    #[error("the manager at {address} cannot be reached: {source}")]
    Unreachable {
        /// The manager.
        address: String,
        source: ContactError,
    },
    /// The manager refused the request.
    #[error("the manager at {address} refuses: {reason}")]
    Refused {
        /// The manager.
        address: String,
        reason: String,
    },
    /// The manager refused the request because this node is not part of the swarm (any more).
    #[error("the manager at {address} refuses: {reason}")]
    UnknownNode {
        /// The manager.
        address: String,
        reason: String,
    },
    /// The address belongs to another swarm, or the token does.
    #[error(
        "the manager at {address} does not belong to the swarm of this join token: check the address and the token \
         (\"skep swarm join-token\" on a manager shows both)"
    )]
    OtherSwarm {
        /// The manager.
        address: String,
    },
    /// A manager cannot be reached at its advertised address.
    #[error(
        "this host cannot reach a manager of the swarm at its advertised address {address}: {reason}. Every node needs that \
         address: open the port or fix the route. If the manager is down, try again when \"skep node ls\" shows it as down. If the \
         address is wrong and it is the only manager, run on it: skep swarm init --force-new-cluster --advertise-addr ADDRESS"
    )]
    AdvertisedInVain {
        /// The advertised address.
        address: String,
        /// Why it cannot be reached.
        reason: String,
    },
    /// The manager's certificate was not issued by a root that this node trusts.
    #[error(
        "the manager at {address} has a certificate from a root that this node does not trust: the swarm's root was replaced \
         more than {rotations} times while the node was away, or another swarm is there; let the node leave with \
         \"skep swarm leave --force\" and join again",
        rotations = limits::CROSS_CERTIFICATES_MAX
    )]
    UnknownRoot {
        /// The manager.
        address: String,
    },
    /// The manager is from before the last release.
    #[error(transparent)]
    TooOld(#[from] TooOld),
    /// The token or a certificate cannot be used.
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// The local address from which this host connects to `manager` (`host:port`).
///
/// # Errors
/// If the manager cannot be reached.
pub async fn local_address_towards(manager: &str) -> Result<IpAddr, CaCallError> {
    let unreachable = |error: std::io::Error| CaCallError::Unreachable {
        address: manager.to_owned(),
        source: error.into(),
    };
    let connecting = tokio::time::timeout(deadlines::CERTIFICATE_CALL, TcpStream::connect(manager));
    let stream = connecting.await.map_err(|late| unreachable(late.into()))?.map_err(unreachable)?;
    Ok(stream.local_addr().map_err(unreachable)?.ip())
}

/// Asks the manager at `address` to admit a node. The manager's root certificate must match the join token,
/// and this host must be able to reach all managers at their advertised addresses.
///
/// # Errors
/// See [`CaCallError`].
pub async fn join(address: &str, joiner: &Joiner) -> Result<(ClusterId, NodeId, Certified), CaCallError> {
    let mut anybody = CaClient::new(joiner_channel(None, address.to_owned())?);
    let root =
        anybody.root(timed(v1::RootRequest::default())).await.map_err(|status| refused(address, status))?;
    let root_pem = root.into_inner().root_pem;
    if !root_fits_token(&joiner.token, &root_pem)? {
        return Err(CaCallError::OtherSwarm { address: address.to_owned() });
    }
    let mut manager = CaClient::new(joiner_channel(Some(&root_pem), address.to_owned())?);
    let failed = |status: Status| match refused(address, status) {
        // The manager sent a root certificate that did not issue its own one.
        CaCallError::UnknownRoot { address } => CaCallError::OtherSwarm { address },
        other => other,
    };
    reach_all(|| {
        let (mut manager, token) = (manager.clone(), joiner.token.clone());
        async move {
            let with_token = timed(v1::RootRequest { token });
            Ok(manager.root(with_token).await.map_err(failed)?.into_inner().managers)
        }
    })
    .await?;
    let request = v1::JoinRequest {
        token: joiner.token.clone(),
        request: joiner.request.clone(),
        description: Some(joiner.description.to_wire()),
        availability: joiner.availability.to_wire(),
        address: joiner.address.clone(),
        format: FORMAT,
    };
    let answer = manager.join(timed(request)).await.map_err(failed)?.into_inner();
    let malformed = |error: WireError| unreadable(address, error);
    let cluster = ClusterId::from_wire(answer.cluster).map_err(malformed)?;
    let node = NodeId::from_wire(answer.node).map_err(malformed)?;
    Ok((cluster, node, certified(address, answer.certified)?))
}

/// Renews the certificate of a member, which keeps its key.
///
/// # Errors
/// See [`CaCallError`].
pub async fn renew(
    identity: &LiveIdentity,
    address: &str,
    renewal: &Renewal,
) -> Result<Certified, CaCallError> {
    let request = NodeIdentity::request_over(&identity.get().key_pem)?;
    let call = v1::RenewRequest {
        request,
        address: renewal.address.clone(),
        lost_raft_id: renewal.lost_raft_id.unwrap_or_default(),
        format: FORMAT,
    };
    let mut manager = member(identity, address);
    let answer = manager.renew(timed(call)).await.map_err(|status| refused(address, status))?;
    certified(address, answer.into_inner().certified)
}

/// Renews the certificate of a member whose certificate has expired. The member proves its identity by its
/// key.
///
/// # Errors
/// See [`CaCallError`].
pub async fn come_back(
    identity: &LiveIdentity,
    address: &str,
    renewal: &Renewal,
) -> Result<Certified, CaCallError> {
    let known = identity.get();
    let request = NodeIdentity::request_over(&known.key_pem)?;
    let call = v1::ReturnRequest {
        node: known.node()?.to_wire(),
        request,
        address: renewal.address.clone(),
        lost_raft_id: renewal.lost_raft_id.unwrap_or_default(),
        format: FORMAT,
    };
    let mut manager = CaClient::new(joiner_channel(Some(&known.root_pem), address.to_owned())?);
    let answer = manager.r#return(timed(call)).await.map_err(|status| refused(address, status))?;
    certified(address, answer.into_inner().certified)
}

/// Checks the version of the manager that has certified this node as a new manager, before this one starts. A leader from
/// before the last release would give it a vote, be refused by it, and so could lose its majority.
///
/// # Errors
/// See [`CaCallError`].
pub async fn check_version(identity: &LiveIdentity, address: &str) -> Result<(), CaCallError> {
    require_supported(address, || async {
        let mut manager = RaftClient::new(raft_channel(identity, address.to_owned()));
        let answer = manager.ping(timed(v1::PingRequest {})).await;
        Ok(answer.map_err(|status| refused(address, status))?.into_inner().format)
    })
    .await
}

/// The current root certificate of the swarm, PEM, as reported by a manager whose certificate chains up to
/// `trusted_pem`. Needs no client certificate: after a root rotation, a node that was offline has none that
/// managers would accept.
///
/// # Errors
/// See [`CaCallError`].
pub async fn root(trusted_pem: &str, address: &str) -> Result<String, CaCallError> {
    let mut manager = CaClient::new(joiner_channel(Some(trusted_pem), address.to_owned())?);
    let answer =
        manager.root(timed(v1::RootRequest::default())).await.map_err(|status| refused(address, status))?;
    Ok(answer.into_inner().root_pem)
}

/// Reports which certificate this member uses. The call uses a new connection made with that certificate.
///
/// # Errors
/// See [`CaCallError`].
pub async fn report(
    identity: &LiveIdentity,
    address: &str,
    certificate: &NodeCertificate,
) -> Result<(), CaCallError> {
    let call = v1::ReportCertificateRequest { certificate: Some(certificate.to_wire()) };
    let reported = member(identity, address).report_certificate(timed(call)).await;
    reported.map(drop).map_err(|status| refused(address, status))
}

/// Tells the swarm that this member leaves.
///
/// # Errors
/// See [`CaCallError`].
pub async fn leave(identity: &LiveIdentity, address: &str, host_id: u64) -> Result<(), CaCallError> {
    let left = member(identity, address).leave(timed(v1::LeaveRequest { host_id })).await;
    left.map(drop).map_err(|status| refused(address, status))
}

/// Whether a manager with the key of this node answers at the address.
pub async fn answers_as(identity: &LiveIdentity, node: NodeId, address: String) -> bool {
    CaClient::new(node_channel(identity, node, address)).root(v1::RootRequest::default()).await.is_ok()
}

fn member(identity: &LiveIdentity, address: &str) -> CaClient<Channel> {
    CaClient::new(client_channel(identity, address.to_owned()))
}

fn timed<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(deadlines::CERTIFICATE_CALL);
    request
}

fn certified(address: &str, form: Option<v1::Certified>) -> Result<Certified, CaCallError> {
    let form = form.ok_or(WireError::Missing { field: "certified" });
    form.and_then(Certified::from_wire).map_err(|error| unreadable(address, error))
}

fn unreadable(address: &str, error: WireError) -> CaCallError {
    CaCallError::Unreachable { address: address.to_owned(), source: error.into() }
}

fn refused(address: &str, status: Status) -> CaCallError {
    let address = address.to_owned();
    match status.code() {
        Code::PermissionDenied if Reason::of(&status) == Some(Reason::UnknownNode) => {
            CaCallError::UnknownNode { address, reason: status.message().to_owned() }
        }
        Code::PermissionDenied | Code::InvalidArgument | Code::FailedPrecondition => {
            CaCallError::Refused { address, reason: status.message().to_owned() }
        }
        _ if is_unknown_root(&status) => CaCallError::UnknownRoot { address },
        _ => CaCallError::Unreachable { address, source: ContactError::Lost(status) },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_refusal_that_says_so_means_that_the_node_is_unknown() {
        let unknown = |status: Status| matches!(refused("a", status), CaCallError::UnknownNode { .. });
        assert!(unknown(crate::consensus::status::unknown_node("who?")));
        assert!(!unknown(Status::permission_denied("node 7 has another key than this one")));
        assert!(!unknown(Status::unavailable("was removed from the swarm")));
    }
}
