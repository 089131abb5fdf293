//! Objects for tests that write to a store directly.

use std::sync::Arc;

use skep_model::{
    CertIssuer, Change, Cluster, ClusterId, ClusterSpec, Content, JoinTokens, Meta, Network, NetworkId,
    NetworkSpec, NetworkTarget, Node, NodeDescription, NodeId, NodeRole, NodeSpec, NodeState, NodeStatus,
    PortConfig, PortMode, Protocol, RootCa, Service, ServiceEndpoint, ServiceId, ServiceNetwork, ServiceSpec,
    Task, TaskId, TaskNetwork, TaskState, TaskStatus, Timestamp, Transaction, UnlockKey,
};
use skep_store::Store;

pub(crate) fn node(id: u16, number: u16, address: &str, state: NodeState) -> Node {
    Node {
        id: NodeId::new(id.into()),
        meta: Meta::default(),
        spec: NodeSpec::default(),
        role: NodeRole::Worker,
        description: NodeDescription::default(),
        status: NodeStatus { state, address: address.to_owned(), ..NodeStatus::default() },
        manager: None,
        key_digest: String::new(),
        certificate: None,
        number,
    }
}

pub(crate) fn network(id: u128) -> Network {
    Network {
        id: NetworkId::new(id),
        meta: Meta::default(),
        spec: NetworkSpec { name: format!("net{id}"), ingress: id == 1, ..NetworkSpec::default() },
        subnet: format!("10.{id}.0.0/16").parse().ok(),
        subnet6: None,
        address_cursor: 0,
        removing: false,
    }
}

pub(crate) fn cluster() -> Cluster {
    let issuer = CertIssuer { subject: Vec::new(), public_key: Vec::new() };
    Cluster {
        id: ClusterId::new(1),
        meta: Meta::default(),
        spec: ClusterSpec::default(),
        root_ca: RootCa { certificate_pem: String::new(), key_pem: String::new(), issuer },
        root_rotation: None,
        cross_certificates: Vec::new(),
        join_tokens: JoinTokens::default(),
        epoch: 0,
        unlock_key: UnlockKey::default(),
        http_keys: None,
        quotas: Vec::new(),
        format: 0,
    }
}

/// A service on these networks. It publishes `port` unless that is 0.
pub(crate) fn service(id: u128, networks: &[u128], port: u16) -> Service {
    let attach = |network: &u128| ServiceNetwork {
        target: NetworkTarget::Id(NetworkId::new(*network)),
        aliases: Vec::new(),
        options: Default::default(),
    };
    let mut spec = ServiceSpec { name: format!("service{id}"), ..ServiceSpec::default() };
    spec.task.networks = networks.iter().map(attach).collect();
    let port = PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: port,
        mode: PortMode::Ingress,
        address: None,
    };
    let ports = Some(port).filter(|port| port.published != 0).into_iter().collect();
    Service {
        releases: Box::new(skep_model::Releases::first(&spec)),
        id: ServiceId::new(id),
        meta: Meta::default(),
        spec: Arc::new(spec),
        spec_version: 1,
        previous_spec: None,
        update: None,
        job: None,
        runs: None,
        pre_start: None,
        paused_routes: Vec::new(),
        proven: 0,
        pruned: None,
        rebalance: Vec::new(),
        registry_login: Content::default(),
        endpoint: ServiceEndpoint { ports, ..ServiceEndpoint::default() },
    }
}

pub(crate) fn task(id: u128, service: u128, node: u128, networks: &[u128]) -> Task {
    let place = |network: &u128| TaskNetwork {
        network: NetworkId::new(*network),
        address: [10, *network as u8, 1, id as u8].into(),
    };
    Task {
        node: Some(NodeId::new(node)),
        status: TaskStatus { state: TaskState::Running, ..TaskStatus::default() },
        networks: networks.iter().map(place).collect(),
        ..Task::new(TaskId::new(id), ServiceId::new(service), 1, 1)
    }
}

pub(crate) fn write(store: &Store, changes: Vec<Change>) {
    let index = store.view().version() + 1;
    drop(store.apply(index, Timestamp::from_nanos(1), Transaction { changes }));
}
