//! Conversions of the messages between managers and agents.

use std::time::Duration;

use skep_model::{
    AssignedContent, BackendChanges, Checkup, ContentKey, EndpointTable, PublishedPort, RelayedCall,
    SessionId, SwarmView, TaskAssignment, TaskId,
};

use super::common::{node_address_from_wire, node_address_to_wire};
use super::{Wire, message, required};
use crate::{WireError, v1};

message!(TaskAssignment {
    id,
    service,
    slot,
    node,
    desired,
    networks,
    network_of,
    egress,
    waits_for_health,
    has_no_fallback,
    monitor,
    generic,
    quota,
    registry_login
} nested {
    spec
} defaulted {
    data,
    expected_ports
});
message!(ExpectedPorts {
    must_listen,
    required,
    previous,
    previous_http,
    old_version_at,
    is_another_attempt
});
message!(SwarmView {
    role,
    raft_id,
    managers,
    root_pem,
    issuer,
    certificate,
    has_routes,
    gets_no_tasks,
    hands_over,
    knows_of_shutdown,
    volumes
});
message!(TaskReport { task } nested { status });
message!(EndpointTable {
    version,
    networks,
    services,
    own,
    peers,
    tunnel_port,
    partial,
    networks_gone,
    services_gone,
    peers_gone
});
message!(Peer { node, number, address, key, ipv6, vxlan_in_wireguard });
message!(EndpointNetwork { id, name, subnet6, internal, encrypted } nested { subnet });
message!(EndpointService { id, name, vips, published, backends, by_source, prefer_local, slot_prefixes });
message!(Vip { network, address, aliases });
message!(RequestedNetwork as PlainPlace { network, aliases });
message!(Backend { task, name, node, addresses, ready, standby });
message!(BackendChanges { service, changed, gone });

/// The session that a message belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Session {
    pub id: SessionId,
    /// The time between two heartbeats.
    pub heartbeat_period: Duration,
}

/// An update that a manager sends to an agent within a session.
#[derive(Clone, Debug, PartialEq)]
pub struct SessionUpdate {
    pub session: Session,
    /// True if `assign` lists everything that the node should run.
    pub complete: bool,
    /// New and changed tasks.
    pub assign: Vec<TaskAssignment>,
    /// Tasks that managers have deleted.
    pub forget: Vec<TaskId>,
    /// The endpoint table, if it changed.
    pub endpoints: Option<EndpointTable>,
    /// With a partial table: the services of which only backends have changed.
    pub backends: Vec<BackendChanges>,
    /// What concerns the node itself, if it changed.
    pub swarm: Option<SwarmView>,
    /// Asks the node to check itself and the paths to all others now.
    pub checkup: Option<Checkup>,
    /// Secrets and configs that the node's tasks need and that it does not have yet.
    pub contents: Vec<AssignedContent>,
    /// Secrets and configs that the node no longer needs.
    pub contents_gone: Vec<ContentKey>,
    /// Users' calls to the node.
    pub calls: Vec<RelayedCall>,
}

impl Wire for PublishedPort {
    type Form = v1::PublishedPort;
    fn to_wire(&self) -> v1::PublishedPort {
        let (address, address6) = node_address_to_wire(self.address);
        v1::PublishedPort {
            protocol: self.protocol.to_wire(),
            published: self.published.to_wire(),
            target: self.target.to_wire(),
            address,
            address6,
        }
    }
    fn from_wire(form: v1::PublishedPort) -> Result<Self, WireError> {
        Ok(Self {
            protocol: Wire::from_wire(form.protocol)?,
            published: Wire::from_wire(form.published)?,
            target: Wire::from_wire(form.target)?,
            address: node_address_from_wire(form.address, form.address6)?,
        })
    }
}

impl Wire for SessionUpdate {
    type Form = v1::SessionMessage;
    fn to_wire(&self) -> v1::SessionMessage {
        v1::SessionMessage {
            session: self.session.id.to_wire(),
            heartbeat_period: Some(self.session.heartbeat_period.to_wire()),
            complete: self.complete,
            assign: self.assign.to_wire(),
            forget: self.forget.to_wire(),
            endpoints: self.endpoints.to_wire(),
            swarm: self.swarm.to_wire(),
            checkup: self.checkup.to_wire(),
            contents: self.contents.to_wire(),
            contents_gone: self.contents_gone.to_wire(),
            calls: self.calls.to_wire(),
            backends: self.backends.to_wire(),
            packed_peers: Vec::new(),
        }
    }
    fn from_wire(form: v1::SessionMessage) -> Result<Self, WireError> {
        let session = Session {
            id: Wire::from_wire(form.session)?,
            heartbeat_period: required(form.heartbeat_period, "SessionMessage.heartbeat_period")?,
        };
        Ok(Self {
            session,
            complete: form.complete,
            assign: Wire::from_wire(form.assign)?,
            forget: Wire::from_wire(form.forget)?,
            endpoints: Wire::from_wire(form.endpoints)?,
            swarm: Wire::from_wire(form.swarm)?,
            checkup: Wire::from_wire(form.checkup)?,
            contents: Wire::from_wire(form.contents)?,
            contents_gone: Wire::from_wire(form.contents_gone)?,
            calls: Wire::from_wire(form.calls)?,
            backends: Wire::from_wire(form.backends)?,
        })
    }
}
