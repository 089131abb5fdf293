//! One session with a manager: receives assignments, sends heartbeats and reports.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use skep_executor::ControllerError;
use skep_model::{
    HostRanges, KnownServices, SessionId, TaskAssignment, TaskError, TaskId, TaskMessage, TaskState,
    TaskStatus, Timestamp, deadlines,
};
use skep_runtime::Env;
use skep_wire::SessionUpdate;

use crate::calls;
use crate::diagnosis::diagnose;
use crate::lease::Lease;
use crate::manager::{Greeting, Manager, SessionError, Updates};
use crate::ranges::report_ranges;
use crate::reporter::Outbox;
use crate::storage::StorageError;
use crate::task_context::TaskContext;
use crate::tasks::Tasks;
use crate::volume_orders;

/// Time between attempts to write to a disk that refused a write.
const DISK_RETRY: Duration = Duration::from_secs(3);
const DISK_FAULT_REPEATED: Duration = Duration::from_secs(30);

/// A session that has just been opened.
struct Opened {
    first: SessionUpdate,
    /// The updates after the first.
    updates: Updates,
    /// The ranges that the greeting named.
    ranges: Option<HostRanges>,
    had_disk_fault: bool,
}

/// Runs a session until it ends, and returns the reason.
pub(crate) async fn run(shared: &TaskContext, manager: Arc<dyn Manager>, tasks: &mut Tasks) -> SessionError {
    let last_checkup = shared.checkup.get_versioned().0;
    match open_in_turn(shared, &*manager, tasks.kept_running().await).await {
        Err(error) => error,
        Ok(Opened { first, updates, ranges, had_disk_fault }) => {
            let session = first.session;
            tracing::info!(session = %session.id, "session opened");
            shared.outbox.new_session();
            let heartbeats =
                send_heartbeats(shared.env.clone(), Arc::clone(&manager), shared.outbox.clone(), &first);
            // Heartbeats get a thread of their own, so that no other work on the node can delay them.
            let heartbeats = shared.env.spawn_apart("heartbeat", heartbeats);
            let lease = Lease::new(shared, &*manager, session.id);
            tokio::select! {
                biased;
                error = follow_updates(shared, &manager, &lease, tasks, first, updates) => error,
                error = lease.keep_renewing() => error,
                error = shared.contact.keep_asking(&*manager, session.id, &shared.outbox) => error,
                error = volume_orders::send_reports(shared, &*manager) => error,
                error = send_reports(shared, &*manager, session.id) => error,
                error = tell_clock(&*manager, session.id, shared.env.now()) => error,
                error = diagnose(shared, &*manager, session.id, last_checkup) => error,
                error = report_ranges(shared, &*manager, session.id, ranges) => error,
                () = shared.executor.description_changed() => SessionError::DescriptionChanged,
                () = until_disk_is_news(shared, had_disk_fault) => SessionError::DescriptionChanged,
                error = heartbeats.join() => error.unwrap_or_else(|lost| SessionError::Unreachable(lost.to_string())),
            }
        }
    }
}

/// Asks until it is this node's turn. The leader lets each request wait before it says that it is busy.
async fn open_in_turn(
    shared: &TaskContext,
    manager: &dyn Manager,
    running_tasks: Vec<TaskId>,
) -> Result<Opened, SessionError> {
    loop {
        match open(shared, manager, running_tasks.clone()).await {
            // Readers learn that managers are not silent, and so do not call them to ask why.
            Err(SessionError::Busy) => shared.swarm.set(None),
            opened => return opened,
        }
    }
}

async fn open(
    shared: &TaskContext,
    manager: &dyn Manager,
    running_tasks: Vec<TaskId>,
) -> Result<Opened, SessionError> {
    let unreachable = |error: &dyn std::fmt::Display| SessionError::Unreachable(error.to_string());
    let mut description = shared.executor.describe().await?;
    let fault = shared.storage.fault();
    let had_disk_fault = !fault.is_empty();
    // A full disk refuses writes too, but has other cures.
    if !description.disk_full {
        description.disk_fault = fault;
    }
    let first = async {
        let ranges = description.ranges.clone();
        let leaving = shared.executor.is_leaving();
        let greeting = Greeting { description, clock: shared.env.now(), leaving, running_tasks };
        let mut updates = manager.session(greeting).await?;
        let first = updates.next().await.unwrap_or_else(|| Err(unreachable(&"the stream ended at once")))?;
        Ok(Opened { first, updates, ranges, had_disk_fault })
    };
    shared.env.timeout(deadlines::SESSION_OPENED, first).await.map_err(|late| unreachable(&late))?
}

/// A node that cannot write greets the leader again and again, since another node may have become able to take over.
async fn until_disk_is_news(shared: &TaskContext, had_fault: bool) {
    let changed = shared.storage.until_changed(had_fault);
    if had_fault {
        let _ = shared.env.timeout(DISK_FAULT_REPEATED, changed).await;
    } else {
        changed.await;
    }
}

/// Tells the manager when the first update arrived. Never ends: the session does not depend on it.
async fn tell_clock(manager: &dyn Manager, session: SessionId, clock: Timestamp) -> SessionError {
    if let Err(error) = manager.clock(session, clock).await {
        tracing::debug!(%error, "the manager did not take this node's time");
    }
    std::future::pending().await
}

/// Applies the manager's updates one after the other, until the session fails.
async fn follow_updates(
    shared: &TaskContext,
    manager: &Arc<dyn Manager>,
    lease: &Lease<'_>,
    tasks: &mut Tasks,
    first: SessionUpdate,
    mut updates: Updates,
) -> SessionError {
    let mut update = first;
    let mut services = KnownServices::default();
    loop {
        if let Some(table) = &mut update.endpoints
            && let Err(id) = services.complete(table, std::mem::take(&mut update.backends))
        {
            return SessionError::Unreachable(format!("it sent changes to the unknown service {id}"));
        }
        for call in update.calls.drain(..) {
            calls::serve(shared, manager, call);
        }
        if let Err(error) = lease.follow(&update).await {
            return error;
        }
        if let Err(error) = apply(shared, tasks, update).await {
            return error.into();
        }
        update = match next_update(shared, tasks, &mut updates).await {
            Some(Ok(next)) => next,
            Some(Err(error)) => return error,
            None => return SessionError::Unreachable("the manager closed the session".into()),
        };
    }
}

/// Waits for the next update. Meanwhile it retries writes that the disk refused.
async fn next_update(
    shared: &TaskContext,
    tasks: &mut Tasks,
    updates: &mut Updates,
) -> Option<Result<SessionUpdate, SessionError>> {
    loop {
        tokio::select! {
            biased;
            update = updates.next() => return update,
            () = shared.env.sleep(DISK_RETRY), if tasks.records.is_waiting() => {
                if tasks.records.write().await.is_ok() {
                    tracing::info!("task assignments can be written to disk again");
                }
            }
        }
    }
}

/// Applies an update in this order: network, disk, tasks. A task that stops must not get new connections, and
/// one that starts needs its networks. Only tasks wait for the disk, otherwise endpoint tables in quick
/// succession would queue behind it.
async fn apply(
    shared: &TaskContext,
    tasks: &mut Tasks,
    mut update: SessionUpdate,
) -> Result<(), ControllerError> {
    if let Some(view) = update.swarm {
        shared.executor.set_takes_tasks(!view.gets_no_tasks);
        shared.swarm.set(Some(view));
    }
    if let Some(checkup) = update.checkup {
        shared.checkup.set(Some(checkup));
    }
    if let Some(table) = update.endpoints {
        shared.executor.apply_endpoints(&table).await?;
        shared.outbox.applied(table.version, table.mentions_services());
        shared.tables.keep(table);
    }
    // Secrets and configs must be there before the tasks that need them. They are never written to disk.
    if update.complete || !update.contents.is_empty() || !update.contents_gone.is_empty() {
        shared.executor.apply_contents(update.contents, &update.contents_gone, update.complete).await;
    }
    let mut forgotten = update.forget;
    if update.complete {
        let known: BTreeSet<TaskId> = update.assign.iter().map(|assignment| assignment.id).collect();
        forgotten.extend(tasks.ids().difference(&known));
    }
    let stored = tasks.records.keep(&update.assign, &forgotten).await;
    if let Err(error) = &stored {
        tracing::error!(%error, "task assignments cannot be written to disk, so this node starts no new tasks");
    }
    tasks.forget(forgotten);
    // Tasks that have to stop come first, so that those that start know of them.
    update.assign.sort_by_key(|assignment| assignment.desired <= TaskState::Complete);
    for assignment in update.assign {
        let refused = match &stored {
            Err(error) if !tasks.has(assignment.id) => refusal(shared, &assignment, error),
            _ => None,
        };
        tasks.assign(assignment, refused);
    }
    if update.complete {
        tasks.confirm();
        shared.executor.retain(&tasks.ids()).await?;
    }
    Ok(())
}

/// Rejects a new task whose assignment could not be written to disk, so that managers place it on another
/// node. A task that is to stop needs no disk space and is accepted.
fn refusal(shared: &TaskContext, assignment: &TaskAssignment, error: &StorageError) -> Option<TaskStatus> {
    if assignment.desired > TaskState::Complete {
        return None;
    }
    Some(TaskStatus {
        state: TaskState::Rejected,
        at: shared.env.now(),
        message: TaskMessage::Preparing,
        error: Some(TaskError::NodeCannotWrite { detail: crate::disk::innermost(error) }.into()),
        ..TaskStatus::default()
    })
}

async fn send_reports(shared: &TaskContext, manager: &dyn Manager, session: SessionId) -> SessionError {
    let outbox = &shared.outbox;
    loop {
        let batch = outbox.next(&shared.env).await;
        // Managers must know what a task has written before they hear of its end, and start its successor elsewhere.
        if batch.reports.iter().any(|report| report.status.state.is_ended())
            && shared.executor.has_undescribed_data()
        {
            return SessionError::DescriptionChanged;
        }
        match manager.report(session, batch.endpoints_version, &batch.reports).await {
            Ok(()) => outbox.acknowledged(&batch),
            Err(error) => return error,
        }
    }
}

async fn beat_until_error(
    env: &Env,
    manager: &dyn Manager,
    outbox: &Outbox,
    session: SessionId,
    mut period: Duration,
) -> SessionError {
    loop {
        // Up to a tenth earlier, so that many nodes do not send heartbeats at the same moment.
        env.sleep(period.mul_f64(1.0 - env.random().fraction() / 10.0)).await;
        match manager.heartbeat(session, outbox.endpoints_version()).await {
            Ok(next) => period = next,
            Err(error) => return error,
        }
    }
}

/// Sends heartbeats until one fails, over a connection of their own if the manager offers one.
fn send_heartbeats(
    env: Env,
    manager: Arc<dyn Manager>,
    outbox: Outbox,
    first: &SessionUpdate,
) -> impl Future<Output = SessionError> + Send + 'static {
    let session = first.session;
    async move {
        let manager = manager.separate_connection().unwrap_or(manager);
        beat_until_error(&env, &*manager, &outbox, session.id, session.heartbeat_period).await
    }
}
