//! Computes what a node should run, and sends the differences to its agent.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    AssignedContent, Checkup, Content, ContentKey, Kind, NodeId, NodeRole, RelayedCall, Service, ServiceId,
    SessionId, SwarmView, Task, TaskAssignment, TaskId, TaskState, Timestamp,
};
use skep_runtime::Env;
use skep_store::{StoreWriter, View};
use skep_wire::{Session, SessionUpdate};
use tokio::sync::Notify;
use tokio::sync::mpsc::Sender;

use super::affected::Pending;
use super::endpoints::{EndpointDelta, SentEndpoints};
use super::session::Sessions;
use crate::doctor::Checkups;
use crate::images::RegistryLogins;
use crate::relay::CallQueue;

/// How long stopping a task waits until other nodes have stopped sending new connections to it.
const DRAIN_WAIT_MAX: Duration = Duration::from_secs(2);

/// What the agent of a session has been told so far.
struct SentState {
    node: NodeId,
    session: Session,
    /// Whether the node opened this session to say that it shuts down.
    leaving: bool,
    /// The tasks that the node has kept running since an earlier session.
    running_tasks: BTreeSet<TaskId>,
    tasks: BTreeMap<TaskId, TaskState>,
    endpoints: SentEndpoints,
    /// The store version up to which the node knows all endpoints, including the next update.
    current: u64,
    swarm: Option<SwarmView>,
    /// Tasks whose stop is delayed for other nodes, with the times at which the delay began and ends at the latest.
    draining: BTreeMap<TaskId, (Timestamp, Timestamp)>,
    /// The secrets and configs that the node has.
    contents: BTreeSet<ContentKey>,
    /// The service specs for which `contents` was determined.
    specs: Vec<(ServiceId, u64)>,
    complete: bool,
    /// The store version at the last check.
    looked: u64,
}

/// One session of an agent, and the sources of what it is sent.
pub(super) struct Feed {
    pub(super) env: Env,
    pub(super) writer: StoreWriter,
    pub(super) sessions: Arc<Sessions>,
    pub(super) checkups: Arc<Checkups>,
    pub(super) calls: Arc<CallQueue>,
    pub(super) node: NodeId,
    pub(super) session: Session,
    /// Notified when something concerns the node.
    pub(super) wake: Arc<Notify>,
    /// Whether the node opened this session to say that it shuts down.
    pub(super) leaving: bool,
    /// The tasks that the node has kept running since an earlier session.
    pub(super) running_tasks: BTreeSet<TaskId>,
}

/// What goes to a node besides its tasks.
struct NodeExtras {
    endpoints: Option<EndpointDelta>,
    checkup: Option<Checkup>,
    calls: Vec<RelayedCall>,
}

/// Sends updates until the session ends: first the complete state, then differences.
pub(super) async fn run(feed: Feed, endpoints: SentEndpoints, updates: Sender<SessionUpdate>) {
    let Feed { env, writer, sessions, checkups, calls, node, session, wake, leaving, running_tasks } = feed;
    let mut delivered = SentState {
        node,
        session,
        leaving,
        running_tasks,
        tasks: BTreeMap::new(),
        endpoints,
        current: 0,
        swarm: None,
        draining: BTreeMap::new(),
        contents: BTreeSet::new(),
        specs: Vec::new(),
        complete: true,
        looked: 0,
    };
    let mut acknowledged = 0;
    let mut sent_at = None;
    // A checkup that is under way is sent too, because its answer may have been lost with the node's last session.
    let mut asked = 0;
    let mut calls_sent = 0;
    // Read what has changed before the state, so that a change in between ends the wait below.
    while let Some(delta) = sessions.take_pending(node, session.id) {
        acknowledged = sessions.acknowledged().get_versioned().0.max(acknowledged);
        let confirmed = sessions.proxies.confirmed.get_versioned().0;
        let (now_asked, checkup) = checkups.asked().get_versioned();
        let checkup = if now_asked > asked { checkup } else { None };
        asked = now_asked;
        let (newest, asked_calls) = calls.delta(node, calls_sent);
        calls_sent = newest;
        let (endpoints, current) =
            sessions.endpoint_index().delta(writer.store(), node, &mut delivered.endpoints);
        delivered.current = current;
        if let Some(sent) = delivered.endpoints.sent() {
            sessions.table_sent(node, sent, current);
        }
        let view = writer.view();
        // The node was marked while its agent connected. It gets its tasks back only with its next session, and must not
        // hear before then that they were to stop. A host that shuts down gets none back.
        if !leaving && view.node(node).is_some_and(|known| skep_plan::is_only_silent(known)) {
            return;
        }
        let update = delivered.update(
            &view,
            &delta,
            NodeExtras { endpoints, checkup, calls: asked_calls },
            &sessions,
            env.now(),
        );
        if let Some(update) = update {
            if updates.send(update).await.is_err() {
                return;
            }
            sent_at = Some(env.uptime());
        }
        let deadline = delivered.draining.values().map(|(_, until)| *until).min();
        tokio::select! {
            biased;
            () = updates.closed() => return,
            () = woken(&env, &sessions, node, session.id, &wake, sent_at) => {}
            _ = checkups.asked().changed(asked) => {}
            _ = sessions.acknowledged().changed(acknowledged), if deadline.is_some() => {}
            _ = sessions.proxies.confirmed.changed(confirmed), if deadline.is_some() => {}
            () = until(&env, deadline) => {}
        }
    }
}

/// Waits until there are changes for the session. What is not urgent waits for more if it has just sent an update.
async fn woken(
    env: &Env,
    sessions: &Sessions,
    node: NodeId,
    session: SessionId,
    wake: &Notify,
    sent_at: Option<Duration>,
) {
    wake.notified().await;
    let Some(sent_at) = sent_at else { return };
    loop {
        let pause = (sent_at + sessions.pause(node, session)).saturating_sub(env.uptime());
        if pause.is_zero() {
            return;
        }
        tokio::select! {
            biased;
            () = wake.notified() => {}
            () = env.sleep(pause) => return,
        }
    }
}

async fn until(env: &Env, deadline: Option<Timestamp>) {
    match deadline {
        Some(moment) => env.sleep_until(moment).await,
        None => std::future::pending().await,
    }
}

impl SentState {
    /// The differences that the agent does not know yet; none if it is up to date.
    fn update(
        &mut self,
        view: &View,
        delta: &Pending,
        NodeExtras { endpoints, checkup, calls }: NodeExtras,
        sessions: &Sessions,
        now: Timestamp,
    ) -> Option<SessionUpdate> {
        let looked = self.tasks_to_look_at(view, delta);
        let assign = self.assignments_delta(view, &looked, sessions, now);
        let known = |id: &TaskId| view.task(*id).is_some_and(|task| task.node == Some(self.node));
        let forget: Vec<TaskId> =
            looked.into_iter().filter(|id| self.tasks.contains_key(id) && !known(id)).collect();
        for id in &forget {
            self.tasks.remove(id);
            self.draining.remove(id);
        }
        let complete = std::mem::take(&mut self.complete);
        let swarm = self.swarm_delta(view);
        self.looked = view.version();
        let of_node = endpoints.is_some() || swarm.is_some() || checkup.is_some() || !calls.is_empty();
        let anything = complete || of_node || !assign.is_empty() || !forget.is_empty();
        let session = self.session;
        let has_contents =
            !self.contents.is_empty() || assign.iter().any(|task| task.spec.contents().next().is_some());
        let (contents, contents_gone) =
            if anything && has_contents { self.content_delta(view) } else { Default::default() };
        let (endpoints, backends) = endpoints.map(|delta| (delta.table, delta.backends)).unzip();
        anything.then_some(SessionUpdate {
            session,
            complete,
            assign,
            forget,
            endpoints,
            backends: backends.unwrap_or_default(),
            swarm,
            checkup,
            contents,
            contents_gone,
            calls,
        })
    }

    /// The tasks that may differ from what the node was told.
    fn tasks_to_look_at(&self, view: &View, delta: &Pending) -> BTreeSet<TaskId> {
        let changed = delta.tasks.iter().chain(self.draining.keys()).copied();
        if !delta.all_tasks {
            return changed.collect();
        }
        changed
            .chain(self.tasks.keys().copied())
            .chain(view.node_tasks(self.node).map(|task| task.id))
            .collect()
    }

    /// The secrets and configs that the node's tasks need but it does not have, and those that are no longer
    /// needed.
    fn content_delta(&mut self, view: &View) -> (Vec<AssignedContent>, Vec<ContentKey>) {
        let specs: Vec<_> =
            view.specs_on_node(self.node).map(|(service, version, _)| (service, version)).collect();
        let needs = |(service, version): &(ServiceId, u64)| {
            view.release(*service, *version).into_iter().flat_map(|release| release.spec.contents())
        };
        if specs == self.specs {
            return Default::default();
        }
        self.specs = specs;
        let needed: BTreeSet<ContentKey> = self.specs.iter().flat_map(needs).collect();
        let new = needed.difference(&self.contents).filter_map(|key| assigned_content(view, *key)).collect();
        let gone = self.contents.difference(&needed).copied().collect();
        self.contents = needed;
        (new, gone)
    }

    fn swarm_delta(&mut self, view: &View) -> Option<SwarmView> {
        let changed_at = view
            .changed_at(Kind::Node)
            .max(view.changed_at(Kind::Cluster))
            .max(view.changed_at(Kind::Service))
            .max(view.changed_at(Kind::ServiceRelease))
            .max(view.changed_at(Kind::VolumeGroup));
        if self.swarm.as_ref().is_some_and(|swarm| swarm.has_routes == view.has_routes())
            && changed_at <= self.looked
        {
            return None;
        }
        let now = Some(swarm_view(view, self.node)?).filter(|now| self.swarm.as_ref() != Some(now))?;
        self.swarm = Some(now.clone());
        Some(now)
    }

    fn assignments_delta(
        &mut self,
        view: &View,
        looked: &BTreeSet<TaskId>,
        sessions: &Sessions,
        now: Timestamp,
    ) -> Vec<TaskAssignment> {
        let mut delta = Vec::new();
        let node = Some(self.node);
        let here = looked.iter().filter_map(|id| view.task(*id)).filter(|task| task.node == node);
        for task in here.filter(|task| task.status.state >= TaskState::Assigned) {
            let delivered = self.tasks.get(&task.id).copied();
            if delivered == Some(task.desired) || self.must_drain(view, task, delivered, sessions, now) {
                continue;
            }
            // The first update must name all tasks, also those whose stop has to wait. Only a node that is known to run
            // such a task is told to keep it: after a reboot, it would start it.
            let runs_on = delivered.is_none()
                && (self.leaving || self.running_tasks.contains(&task.id))
                && self.must_drain(view, task, Some(TaskState::Running), sessions, now);
            if let Some(assignment) = assignment(view, task, self.node) {
                let desired = if runs_on { TaskState::Running } else { task.desired };
                self.tasks.insert(task.id, desired);
                if !runs_on {
                    self.draining.remove(&task.id);
                }
                delta.push(TaskAssignment { desired, ..assignment });
            }
        }
        delta
    }

    /// Whether stopping the task must wait because other nodes may still send new connections to it, or have open requests.
    fn must_drain(
        &mut self,
        view: &View,
        task: &Task,
        delivered: Option<TaskState>,
        sessions: &Sessions,
        now: Timestamp,
    ) -> bool {
        let stops = task.desired > TaskState::Complete
            && delivered.is_some_and(|delivered| delivered <= TaskState::Complete);
        if !stops || task.status.state != TaskState::Running {
            return false;
        }
        let since = self.draining.get(&task.id).map_or(now, |(since, _)| *since);
        let elsewhere = sessions.all_applied(view, task.meta.version, Some(self.node));
        let mut limit =
            if elsewhere && self.current >= task.meta.version { Duration::ZERO } else { DRAIN_WAIT_MAX };
        if sessions.proxies.still_use(view, task) {
            limit = limit.max(sessions.proxies.drain_time(view, task));
        }
        let until = since.plus(if limit.is_zero() { DRAIN_WAIT_MAX } else { limit });
        self.draining.insert(task.id, (since, until));
        now.since(since) < limit
    }
}

/// What a node is told about itself. A demoted manager is told its new role only after it has left Raft.
fn swarm_view(view: &View, node: NodeId) -> Option<SwarmView> {
    let node = view.node(node)?;
    let role = if node.spec.role == NodeRole::Manager { NodeRole::Manager } else { node.role };
    let cluster = view.cluster()?;
    let asked = node.certificate.as_ref().is_some_and(|own| own.renewal_asked_at.is_some());
    Some(SwarmView {
        role,
        raft_id: node.manager.as_ref().map(|manager| manager.raft_id),
        managers: view.manager_addresses(),
        root_pem: cluster.root_ca.certificate_pem.clone(),
        issuer: asked.then(|| cluster.issuing_root().issuer.clone()),
        certificate: node.certificate.clone(),
        has_routes: view.has_routes(),
        gets_no_tasks: !skep_plan::takes_tasks(node),
        hands_over: node.status.shutting_down && node.is_draining(),
        knows_of_shutdown: node.status.message == skep_model::NodeMessage::ShuttingDown,
        volumes: Some(skep_plan::groups::duties(view, node.id, login)),
    })
}

/// A secret or config version as sent to a node; none if it no longer exists.
fn assigned_content(view: &View, key: ContentKey) -> Option<AssignedContent> {
    let (templated, content) = match key {
        ContentKey::Secret(id, version) => {
            let secret = view.secret(id)?;
            (secret.spec.templated, secret.content(version)?)
        }
        ContentKey::Config(id, version) => {
            let config = view.config(id)?;
            (config.spec.templated, config.content(version)?)
        }
    };
    Some(AssignedContent { key, templated, content: content.clone() })
}

/// A service's login for the registry of an image.
fn login(service: &Service, image: &str) -> Content {
    RegistryLogins::of(service).for_image(image)
}

/// A task as sent to its node.
fn assignment(view: &View, task: &Task, node: NodeId) -> Option<TaskAssignment> {
    let spec = Arc::clone(view.task_spec(task)?);
    let networks: Vec<_> = task.networks.iter().map(|place| (place.network, place.address)).collect();
    let open = |id| view.network(id).is_some_and(|network| !network.spec.internal && !network.spec.ingress);
    // A task that names no network reaches the outside.
    let own = spec.task.networks.iter().filter_map(|joined| joined.target.id());
    let egress = networks.iter().any(|place| open(place.0)) || own.count() == 0;
    let quota = view.owner(task.service).and_then(|owner| view.quota_of(owner.spec.stack()?));
    let registry_login =
        view.owner(task.service).map(|owner| login(owner, &spec.task.container.image)).unwrap_or_default();
    Some(TaskAssignment {
        id: task.id,
        service: task.service,
        slot: task.slot,
        node,
        desired: task.desired,
        spec,
        networks,
        network_of: task.network_of.as_deref().copied(),
        egress,
        generic: task.generic.to_vec(),
        quota: quota.cloned().map(Box::new),
        data: skep_plan::task_data(view, task),
        waits_for_health: skep_plan::waits_for_health(view, task),
        has_no_fallback: !skep_plan::replaces_proven(view, task),
        monitor: skep_plan::monitor_time(view, task),
        expected_ports: super::ports::expected(view, task),
        registry_login,
    })
}
