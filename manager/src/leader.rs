//! The background work that runs only while this manager leads.

use std::sync::Arc;

use skep_plan::{Delays, Driver, planners};
use skep_raft::RaftNode;
use skep_runtime::{Env, Latest, Task};
use skep_store::StoreWriter;

use crate::consensus::leader_calls::LeaderCalls;
use crate::consensus::{format, members, replication};
use crate::dispatcher::Dispatcher;
use crate::routes::Proxies;

/// The leader's background tasks. Dropping it stops them.
#[derive(Debug)]
pub(crate) struct Leader {
    dispatcher: Arc<Dispatcher>,
    delays: Latest<Delays>,
    _planners: Task<()>,
    _members: Task<()>,
    _replication: Task<()>,
    _format: Task<()>,
}

impl Leader {
    /// Starts the leader's tasks.
    pub(crate) fn start(
        env: &Env,
        writer: &StoreWriter,
        raft: &RaftNode,
        calls: &Arc<dyn LeaderCalls>,
    ) -> Self {
        let raising = format::raise(env.clone(), writer.clone(), raft.id(), Arc::clone(calls));
        let driver = Driver::new(writer.clone(), env.clone(), planners(env.now()));
        let dispatcher = Arc::new(Dispatcher::new(env.clone(), writer.clone(), raft.id()));
        let (back, delays) = (dispatcher.until_most_are_back(), driver.delays());
        let planning = async move {
            back.await;
            driver.run().await;
        };
        Self {
            dispatcher,
            delays,
            _planners: env.spawn("planners", planning),
            _replication: env
                .spawn("replication", replication::keep(env.clone(), writer.clone(), raft.clone())),
            _members: env.spawn("raft members", members::keep(env.clone(), writer.clone(), raft.clone())),
            _format: env.spawn("format", raising),
        }
    }
}

/// Gives the servers access to the leader's parts while this manager leads.
#[derive(Clone, Debug)]
pub(crate) struct LeaderSlot {
    leader: Latest<Option<Arc<Leader>>>,
}

impl LeaderSlot {
    pub(crate) fn new() -> Self {
        Self { leader: Latest::new(None) }
    }

    /// Sets the leader's parts, or removes them when leadership is lost.
    pub(crate) fn set(&self, leader: Option<Leader>) {
        self.leader.set(leader.map(Arc::new));
    }

    /// Waits until this manager leads.
    pub(crate) async fn until_leading(&self) {
        self.leader.until(Option::is_some).await;
    }

    /// Waits until the leadership to which these proxies belong has ended.
    pub(crate) async fn until_without(&self, proxies: &Arc<Proxies>) {
        self.leader
            .until(|leader| {
                leader.as_ref().is_none_or(|leader| !Arc::ptr_eq(&leader.dispatcher.proxies(), proxies))
            })
            .await;
    }

    /// The dispatcher, while this manager leads.
    pub(crate) fn dispatcher(&self) -> Option<Arc<Dispatcher>> {
        self.leader.get().map(|leader| Arc::clone(&leader.dispatcher))
    }

    /// How long the planners' rounds take; none if this manager does not lead.
    pub(crate) fn delays(&self) -> Option<Delays> {
        self.leader.get().map(|leader| leader.delays.get())
    }
}
