//! Tests of what the leader concludes about hosts: their routes, whether others reach them, and its own liveness.

use std::time::Duration;

use futures::StreamExt;
use skep_model::{
    Change, ClusterSpec, HostRanges, NodeDescription, NodeId, NodeReport, NodeSpec, NodeState, PathReport,
    SessionId,
};
use skep_runtime::Env;
use skep_store::StoreWriter;
use skep_store::testing::DirectProposer;

use super::Dispatcher;
use super::dispatcher_test::{arrival, node};
use crate::ca::{FirstNode, new_swarm};

struct Swarm {
    env: Env,
    writer: StoreWriter,
    dispatcher: Dispatcher,
    manager: NodeId,
    sessions: Vec<(NodeId, SessionId)>,
}

impl Swarm {
    /// One manager, and workers with ids from 1.
    async fn new(workers: u128) -> Self {
        let env = super::dispatcher_test::env();
        let (description, spec) = (NodeDescription::default(), NodeSpec::default());
        let first = FirstNode { description, spec, address: "192.0.2.1:2377".into() };
        let mut swarm = new_swarm(&env, first, ClusterSpec::default()).unwrap();
        swarm
            .transaction
            .changes
            .extend((1..=workers).map(|id| Change::Create(node(NodeId::new(id)).into())));
        let writer = DirectProposer::writer(env.clone());
        writer.write(swarm.transaction).await.unwrap();
        let dispatcher = Dispatcher::new(env.clone(), writer.clone(), swarm.raft_id);
        Self { env, writer, dispatcher, manager: swarm.node, sessions: Vec::new() }
    }

    async fn connect(&mut self, id: NodeId, ranges: Option<HostRanges>) -> impl Sized + use<> {
        let mut arrival = arrival(&self.env);
        arrival.description.ranges = ranges;
        let mut updates = self.dispatcher.session(id, arrival).await.unwrap();
        self.sessions.push((id, updates.next().await.unwrap().session.id));
        updates
    }

    /// Opens a session from a host; none if it is refused.
    async fn claim(&mut self, id: NodeId, host_id: u64, address: &str) -> Option<impl Sized + use<>> {
        let mut arrival = arrival(&self.env);
        (arrival.description.host_id, arrival.address) = (host_id, address.to_owned());
        arrival.description.data = Some(skep_model::NodeData::default());
        arrival.description.vxlan_in_wireguard = true;
        let mut updates = self.dispatcher.session(id, arrival).await.ok()?;
        self.sessions.push((id, updates.next().await.unwrap().session.id));
        Some(updates)
    }

    async fn wait(&self, seconds: u32) {
        for _ in 0..seconds {
            self.sessions.iter().for_each(|(id, session)| drop(self.dispatcher.heartbeat(*id, *session, 0)));
            self.env.sleep(Duration::from_secs(1)).await;
        }
    }

    /// Lets every node report working paths, except those to and from `cut`.
    fn probe(&self, cut: Option<NodeId>) {
        for &(from, session) in &self.sessions {
            let path = |&(peer, _): &(NodeId, SessionId)| PathReport {
                peer,
                link_mtu: 1450,
                mtu: if cut == Some(from) || cut == Some(peer) { 0 } else { 1450 },
                unchecked_mtu: 0,
                sent: 1,
                answered: 1,
                altered: false,
                round_trip_us: 1,
                heard: cut != Some(from) && cut != Some(peer),
                outside: true,
            };
            let paths = self.sessions.iter().filter(|other| other.0 != from).map(path).collect();
            let report = NodeReport { paths, ..NodeReport::default() };
            self.dispatcher.diagnosed(from, session, (0, report), self.env.now()).unwrap();
        }
    }

    fn node(&self, id: NodeId) -> std::sync::Arc<skep_model::Node> {
        self.writer.view().node(id).unwrap().clone()
    }
}

#[tokio::test(start_paused = true)]
async fn routes_are_stored_and_then_follow_the_host() {
    let mut swarm = Swarm::new(0).await;
    let (id, ranges) = (swarm.manager, |route: &str| HostRanges::new([], route.parse()));
    let _session = swarm.connect(id, Some(ranges("10.1.0.0/16"))).await;
    assert_eq!(swarm.node(id).description.ranges, Some(ranges("10.1.0.0/16")));
    swarm.dispatcher.ranges(id, swarm.sessions[0].1, ranges("10.2.0.0/16")).unwrap();
    swarm.wait(5).await;
    assert_eq!(swarm.node(id).description.ranges, Some(ranges("10.2.0.0/16")));
    let version = swarm.writer.view().version();
    swarm.wait(20).await;
    assert_eq!(swarm.writer.view().version(), version, "nothing is written again");
}

#[tokio::test(start_paused = true)]
async fn a_node_is_unreachable_after_a_long_loss_and_until_it_is_reached() {
    let (mut swarm, cut) = (Swarm::new(2).await, NodeId::new(2));
    let mut updates = Vec::new();
    for id in [swarm.manager, NodeId::new(1), cut] {
        updates.push(swarm.connect(id, None).await);
    }
    for (lost, seconds, wanted) in
        [(true, 8, false), (false, 4, false), (true, 8, false), (true, 6, true), (false, 3, false)]
    {
        swarm.probe(lost.then_some(cut));
        swarm.wait(seconds).await;
        let marked: Vec<_> =
            swarm.writer.view().nodes().filter(|node| node.status.unreachable).map(|node| node.id).collect();
        assert_eq!(marked, Vec::from_iter(wanted.then_some(cut)), "{lost} for {seconds} s");
    }
}

#[tokio::test(start_paused = true)]
async fn the_leader_is_patient_with_its_own_node_and_never_gives_up_the_only_one() {
    let (alone, pair) = (Swarm::new(0).await, Swarm::new(1).await);
    let is_down = |swarm: &Swarm, id| swarm.node(id).status.state == NodeState::Down;
    pair.wait(30).await;
    assert!(is_down(&pair, NodeId::new(1)) && !is_down(&pair, pair.manager));
    pair.wait(300).await;
    assert!(is_down(&pair, pair.manager) && !is_down(&alone, alone.manager));
}

#[tokio::test(start_paused = true)]
async fn a_clone_is_refused_for_good_and_a_moved_host_until_its_node_is_down() {
    let (mut swarm, id) = (Swarm::new(1).await, NodeId::new(1));
    let _original = swarm.claim(id, 1, "192.0.2.11").await.unwrap();
    assert!(swarm.claim(id, 2, "192.0.2.12").await.is_none());
    swarm.wait(5).await;
    let before = swarm.node(id);
    assert!(swarm.claim(id, 2, "192.0.2.12").await.is_none());
    assert_eq!(swarm.node(id), before, "nothing is written again");
    assert!(super::is_clone(&before, 0, "192.0.2.12") && !super::is_clone(&before, 0, "192.0.2.11"));
    swarm.dispatcher.heartbeat(id, swarm.sessions[0].1, 0).unwrap();

    swarm.sessions.clear();
    assert!(swarm.claim(id, 3, "192.0.2.13").await.is_none());
    swarm.wait(120).await;
    assert!(swarm.claim(id, 2, "192.0.2.12").await.is_none());
    assert!(swarm.claim(id, 3, "192.0.2.13").await.is_some());
}

#[tokio::test(start_paused = true)]
async fn ids_are_stored_and_never_lock_the_leader_out() {
    let mut swarm = Swarm::new(0).await;
    let id = swarm.manager;
    let _session = swarm.claim(id, 1, "127.0.0.1").await.unwrap();
    let stored = swarm.node(id);
    assert_eq!((stored.description.host_id, stored.description.data.is_some()), (1, true));
    assert!(stored.description.vxlan_in_wireguard);
    assert!(swarm.claim(id, 2, "192.0.2.12").await.is_none());
    assert!(swarm.claim(id, 2, "127.0.0.1").await.is_some());
}
