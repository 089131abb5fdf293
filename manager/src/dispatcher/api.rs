//! What agents ask of the leading manager.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_model::{
    CallId, CallPiece, Change, NodeCall, NodeId, NodeMessage, NodeState, NodeStatus, ProxyReport,
    ProxyStatus, ProxyUpdate, SessionId, TaskReport, Transaction,
};
use skep_runtime::{Duplex, Env, Latest, Task};
use skep_store::StoreWriter;
use skep_wire::{Session, SessionUpdate};
use tokio_stream::wrappers::ReceiverStream;

use super::admission::{Admission, SessionPermit};
use super::arrival::Arrival;
use super::endpoints::SentEndpoints;
use super::error::DispatchError;
use super::host_notes::{HostNotes, bounded};
use super::session::Sessions;
use super::status::StatusWriter;
use super::{announce, assignments, clock, disk_faults, identities, liveness, needed};
use crate::doctor::Checkups;
use crate::images::ImageCatalogue;
use crate::relay::CallQueue;
use crate::routes::{Proxies, Recipient, feed};

/// Maximum number of updates queued for a slow agent.
const UPDATES_QUEUED: usize = 4;

/// Serves the agents while this manager leads.
#[derive(Debug)]
pub struct Dispatcher {
    pub(super) env: Env,
    pub(super) writer: StoreWriter,
    pub(super) sessions: Arc<Sessions>,
    /// This manager's Raft id.
    pub(super) own: u64,
    admission: Admission,
    status: StatusWriter,
    pub(super) checkups: Arc<Checkups>,
    /// The findings that dashboards got last, with the uptime then.
    pub(super) routine: tokio::sync::Mutex<Option<(Duration, skep_model::Diagnosis)>>,
    pub(super) notes: Arc<HostNotes>,
    calls: Arc<CallQueue>,
    pub(super) images: ImageCatalogue,
    loops: Latest<Vec<Arc<Task<()>>>>,
}

impl Dispatcher {
    /// Creates a dispatcher without sessions. Every agent has to open a new one. `own` is this manager's Raft id.
    pub(crate) fn new(env: Env, writer: StoreWriter, own: u64) -> Self {
        let expected = writer.view().nodes().filter(|node| node.may_be_up()).map(|node| node.id).collect();
        let sessions = Arc::new(Sessions::expecting(expected));
        let status = StatusWriter::start(&env, writer.clone());
        let admission = Admission::default();
        let watch =
            liveness::watch(env.clone(), writer.clone(), Arc::clone(&sessions), admission.clone(), own);
        let announcements = announce::run(writer.clone(), Arc::clone(&sessions));
        let (checkups, notes, calls, images): (_, Arc<HostNotes>, _, _) = Default::default();
        let noting = Arc::clone(&notes).keep(
            env.clone(),
            writer.clone(),
            (Arc::clone(&sessions), Arc::clone(&checkups)),
        );
        let loops = [
            env.spawn("liveness", watch),
            env.spawn("announcements", announcements),
            env.spawn("host notes", noting),
        ];
        Self {
            env,
            writer,
            sessions,
            own,
            admission,
            status,
            checkups,
            routine: Default::default(),
            notes,
            calls,
            images,
            loops: Latest::new(loops.map(Arc::new).into()),
        }
    }

    /// Opens a session for a node. An earlier session of the same node ends.
    ///
    /// # Errors
    /// If the node is not part of the swarm, the caller is a copy of it, too many others wait, or the store cannot be written.
    pub async fn session(
        &self,
        node: NodeId,
        arrival: Arrival,
    ) -> Result<BoxStream<'static, SessionUpdate>, DispatchError> {
        let ahead_ms = clock::greeted_ahead_ms(arrival.clock, self.env.now());
        self.refuse_clone(node, &arrival).await?;
        self.refuse_for_failover(node, &arrival).await?;
        let turn = self.turn(node, &arrival).await?;
        self.writer.until_calm().await;
        let id = SessionId::new(self.env.random().id());
        let session = Session { id, heartbeat_period: self.heartbeat_period() };
        // Before the node is looked at: whoever marks it as unknown meanwhile then sees the session.
        let wake = self.sessions.open(node, id, self.env.uptime(), arrival.leaving);
        if let Err(error) = self.register(node, &arrival, ahead_ms).await {
            self.sessions.close(node);
            return Err(error);
        }
        if let Some(turn) = turn {
            self.sessions.await_answer(node, turn.until_answered(&self.env));
        }
        match ahead_ms {
            Some(ahead_ms) => clock::warn_of(node, ahead_ms),
            None => self.sessions.doubt_clock(node, self.env.now()),
        }
        tracing::info!(%node, session = %id, address = arrival.address, "agent connected");
        let (sender, receiver) = tokio::sync::mpsc::channel(UPDATES_QUEUED);
        let feed = assignments::Feed {
            env: self.env.clone(),
            writer: self.writer.clone(),
            sessions: Arc::clone(&self.sessions),
            checkups: Arc::clone(&self.checkups),
            calls: Arc::clone(&self.calls),
            node,
            session,
            wake,
            leaving: arrival.leaving,
            running_tasks: arrival.running_tasks.into_iter().collect(),
        };
        let updates = assignments::run(feed, SentEndpoints::default(), sender);
        self.keep(self.env.spawn("assignments", updates));
        Ok(ReceiverStream::new(receiver).boxed())
    }

    /// Opens the stream of a node's proxy.
    pub(crate) fn follow_routes(
        &self,
        node: NodeId,
        reports: BoxStream<'static, ProxyReport>,
    ) -> BoxStream<'static, ProxyUpdate> {
        let (sender, receiver) = tokio::sync::mpsc::channel(1);
        let sessions = Arc::clone(&self.sessions);
        let to = Recipient { node, reaches: Box::new(move |version| sessions.hasten(node, version)) };
        self.keep(self.env.spawn(
            "proxy",
            feed(self.env.clone(), self.writer.clone(), self.proxies(), to, reports, sender),
        ));
        ReceiverStream::new(receiver).boxed()
    }

    pub(crate) fn proxies(&self) -> Arc<Proxies> {
        Arc::clone(&self.sessions.proxies)
    }

    pub(crate) fn proxy_status(&self) -> ProxyStatus {
        self.sessions.proxies.status(self.env.uptime())
    }

    /// Lets a task run until it ends or the dispatcher does.
    fn keep(&self, task: Task<()>) {
        self.loops.update(|loops| {
            // Only before the list would grow, so that not every new session walks all others.
            if loops.len() == loops.capacity() {
                loops.retain(|task| !task.is_finished());
                loops.reserve(loops.len());
            }
            loops.push(Arc::new(task));
        });
    }

    /// Waits until it is the node's turn. Managers and nodes that are about to stop need none.
    async fn turn(&self, node: NodeId, arrival: &Arrival) -> Result<Option<SessionPermit>, DispatchError> {
        let is_manager = self.writer.view().node(node).is_some_and(|known| known.manager.is_some());
        if is_manager || arrival.leaving {
            return Ok(None);
        }
        self.sessions.greeted(node, self.env.uptime());
        let nodes = self.writer.view().node_count();
        self.admission.turn(&self.env, nodes).await.map(Some)
    }

    /// Tells a node of a user's call, and returns the caller's end of the line.
    pub(crate) fn call(&self, node: NodeId, call: NodeCall) -> Duplex<CallPiece> {
        let (id, calls, env) =
            (CallId::new(self.env.random().id()), Arc::clone(&self.calls), self.env.clone());
        let line = calls.open(id, node, call);
        self.sessions.wake(node);
        self.env.spawn("relay deadline", async move { calls.give_up(&env, node, id).await }).detach();
        line
    }

    /// The users' calls to single nodes.
    pub(crate) fn calls(&self) -> &CallQueue {
        &self.calls
    }

    /// The images used by services.
    pub(crate) fn named_images(&self) -> Vec<String> {
        needed::images(&self.writer.view())
    }

    /// The images that have last worked with some data, also those of removed services.
    pub(crate) fn data_images(&self) -> Vec<String> {
        needed::data_images(&self.writer.view())
    }

    /// The volumes of a node that services need.
    pub(crate) fn named_volumes(&self, node: NodeId) -> Vec<String> {
        needed::volumes(&self.writer.view(), node)
    }

    /// Those that hold a service's data.
    pub(crate) fn data_volumes(&self, node: NodeId) -> Vec<String> {
        needed::data_volumes(&self.writer.view(), node)
    }

    /// Keeps a session alive. Returns the time until the next heartbeat.
    ///
    /// # Errors
    /// If this is not the node's current session.
    pub fn heartbeat(
        &self,
        node: NodeId,
        session: SessionId,
        endpoints_version: u64,
    ) -> Result<Duration, DispatchError> {
        self.touch(node, session, endpoints_version)?;
        Ok(self.heartbeat_period())
    }

    /// Stores the task states that an agent reports.
    ///
    /// # Errors
    /// If this is not the node's current session, or the store cannot be written.
    pub async fn report(
        &self,
        node: NodeId,
        session: SessionId,
        endpoints_version: u64,
        reports: Vec<TaskReport>,
    ) -> Result<(), DispatchError> {
        self.touch(node, session, endpoints_version)?;
        if reports.is_empty() {
            // An agent asks like this whether it should leave a restart to this leader.
            self.writer.until_unblocked().await;
        }
        self.status.write(node, reports).await
    }

    fn touch(&self, node: NodeId, session: SessionId, endpoints_version: u64) -> Result<(), DispatchError> {
        if self.sessions.touch(node, session, self.env.uptime(), endpoints_version) {
            Ok(())
        } else {
            Err(DispatchError::NoSession(session))
        }
    }

    fn heartbeat_period(&self) -> Duration {
        liveness::heartbeat_period(&self.writer.view())
    }

    /// Marks the node as ready and stores its description, if anything has changed. A node that is about to stop
    /// hands its tasks over, and its session goes on until they have ended.
    async fn register(
        &self,
        node: NodeId,
        arrival: &Arrival,
        ahead_ms: Option<i64>,
    ) -> Result<(), DispatchError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                let known = view.node(node).ok_or(DispatchError::UnknownNode(node))?;
                // Two hosts may have come at once.
                self.check_host(known, arrival)?;
                let mut next = skep_model::Node::clone(known);
                next.description = arrival.description.clone();
                next.description.disk_fault = disk_faults::storable(view, arrival);
                identities::greeted(&mut next);
                next.description.ranges = arrival.description.ranges.as_ref().map(bounded);
                self.notes.greeted(node);
                let clock_ahead_ms = ahead_ms.unwrap_or(known.status.clock_ahead_ms.min(0));
                let address = reachable(&arrival.address, known);
                let shutting_down = arrival.leaving && known.may_be_up();
                let state =
                    if arrival.leaving && !shutting_down { NodeState::Down } else { NodeState::Ready };
                let message = if arrival.leaving { NodeMessage::ShuttingDown } else { NodeMessage::None };
                if next.status.state != state
                    || next.status.address != address
                    || next.status.shutting_down != shutting_down
                {
                    next.status =
                        NodeStatus { state, message, address, shutting_down, since: now, ..next.status };
                }
                next.status.clock_ahead_ms = clock_ahead_ms;
                next.status.given_up &= arrival.leaving;
                next.status.lease_expired = false;
                // A node that said that it stops was told to stop its tasks.
                let was_cut_off = known.status.message == NodeMessage::Silent && !arrival.leaving;
                let mut changes = if was_cut_off {
                    skep_plan::readopt_tasks(view, known, &arrival.running_tasks, now)
                } else {
                    Vec::new()
                };
                changes.extend(identities::paused_targets(view, known, arrival.description.host_id));
                changes.extend(skep_plan::groups::reported_copies(view, &next));
                changes.extend((next != **known).then(|| Change::Update(next.into())));
                let changes = skep_plan::groups::without_tasks_on_old_disk(
                    view,
                    known,
                    changes,
                    &arrival.running_tasks,
                    now,
                );
                Ok((Transaction { changes }, ()))
            })
            .await
    }
}

/// The address at which others can reach a node that connects from `caller`. An agent on the manager's own
/// host connects from a loopback address, which is of no use to others. In this case it is the address that
/// the manager advertises.
fn reachable(caller: &str, node: &skep_model::Node) -> String {
    let local = caller.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    let advertised = node.manager.as_ref().and_then(|own| own.address.parse::<SocketAddr>().ok());
    match advertised {
        Some(advertised) if local => advertised.ip().to_string(),
        _ => caller.to_owned(),
    }
}
