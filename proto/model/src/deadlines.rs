//! Time limits and periods that depend on each other. The compiler checks the order; the line above each
//! check says why. A limit that depends on no other stands beside the code that uses it.

use std::time::Duration;

use crate::limits::{DOCTOR_DEADLINE, HEARTBEAT_PERIOD_DEFAULT, HEARTBEATS_MISSED_MAX};

// Writes and reads of the swarm's state.

/// How long a write or an up-to-date read waits for a leader. An election takes about a second, and the loss
/// of the majority should be reported within five.
pub const LEADER_WAIT: Duration = Duration::from_secs(4);
/// How long the leader may take to confirm that it still leads.
pub const LEADER_CONFIRMED: Duration = Duration::from_secs(4);
/// How long the leader may take to commit a change that another manager forwarded.
pub const FORWARDED_WRITE: Duration = Duration::from_secs(9);
/// How long a manager waits for the outcome of a change. After that the outcome counts as unknown.
pub const WRITE: Duration = Duration::from_secs(10);
/// How long a node waits for a manager to sign its certificate, or to note that it leaves.
pub const CERTIFICATE_CALL: Duration = Duration::from_secs(12);
/// How long a joining node and a manager each try to connect to the other.
pub const JOIN_DIAL: Duration = Duration::from_secs(4);
/// How long a joining node waits until it reaches all managers that are not down.
pub const MANAGERS_LISTED: Duration = Duration::from_secs(8);
/// How long a joining node waits before it tries the managers again.
pub const MANAGERS_ASKED_AGAIN: Duration = Duration::from_millis(250);
/// How long a leaving node waits for a manager to confirm. After that the node leaves anyway.
pub const LEAVE_NOTICE: Duration = Duration::from_secs(5);
/// How long a manager that starts behind NAT, or on a cloned host, waits for an answer at its advertised address.
pub const ORIGINAL_ANSWERS: Duration = Duration::from_secs(2);

// A manager that waits for the leader's confirmation must not give up before the leader does.
const _: () = assert!(LEADER_CONFIRMED.as_millis() <= LEADER_WAIT.as_millis());
// The manager that forwarded a change must hear the leader's answer, even if that is a failure.
const _: () = assert!(FORWARDED_WRITE.as_millis() < WRITE.as_millis());
// The manager writes to the store before it answers the node.
const _: () = assert!(WRITE.as_millis() < CERTIFICATE_CALL.as_millis());
// The manager connects to the joining node while that node waits for the certificate.
const _: () = assert!(JOIN_DIAL.as_millis() < CERTIFICATE_CALL.as_millis());
// An election must not keep the swarm from hearing that a node leaves.
const _: () = assert!(LEADER_WAIT.as_millis() < LEAVE_NOTICE.as_millis());
// A manager that dies counts as down before the joining node gives up.
const _: () = assert!(
    HEARTBEAT_PERIOD_DEFAULT.as_millis() * HEARTBEATS_MISSED_MAX as u128 + 1000 < MANAGERS_LISTED.as_millis()
);
// Every manager is tried at least once.
const _: () = assert!(JOIN_DIAL.as_millis() < MANAGERS_LISTED.as_millis());
// The node stops waiting before the call itself fails.
const _: () = assert!(LEAVE_NOTICE.as_millis() < CERTIFICATE_CALL.as_millis());

// Agents and their sessions.

/// How long an agent waits for the answer to a heartbeat or a diagnosis.
pub const AGENT_CALL: Duration = Duration::from_secs(5);
/// How long it waits until its report is stored. A busy leader lets reports wait, and a new session would cost it
/// more. Heartbeats notice a dead leader.
pub const REPORT_STORED: Duration = Duration::from_secs(60);
/// How long an agent waits for the first update of a new session.
pub const SESSION_OPENED: Duration = Duration::from_secs(10);
/// How long a manager that hears no leader lets an agent wait for one. An election takes about a second.
pub const SESSION_HELD: Duration = Duration::from_millis(1500);
/// How long the leader lets an agent wait for its turn before it tells it to ask again.
pub const SESSION_QUEUED: Duration = Duration::from_secs(3);
/// Longest delay before an agent connects again. Swarm's agent uses 8 s; ours is shorter so that a new leader
/// soon hears from its nodes.
pub const RECONNECT_LONGEST: Duration = Duration::from_secs(2);
/// How long a leader keeps its agents while no majority of managers answers it.
pub const AGENTS_LEASE: Duration = Duration::from_secs(2);
/// How long managers may be silent before a node checks whether they still accept its certificate.
pub const MANAGERS_SILENT: Duration = Duration::from_secs(5);
/// How long managers may leave the end of a task unanswered before its node restarts it by itself.
pub const LOCAL_RESTART: Duration = Duration::from_secs(10);
/// How long the other managers may take to connect to a new leader before they count as lost.
pub const MANAGERS_CONNECTED: Duration = Duration::from_secs(10);
/// How long a host that shuts down keeps its tasks for their successors. The rest of the systemd unit's 150 s is for
/// stopping them.
pub const SHUTDOWN_HANDOVER: Duration = Duration::from_secs(60);
/// How long a stopping agent may take to write the last endpoint table.
pub const LAST_TABLE_WRITTEN: Duration = Duration::from_secs(2);
/// How long a stopping daemon tries to tell the leader that it restarts.
pub const RESTART_NOTICE: Duration = Duration::from_secs(5);
/// How long it then has to come back before its node counts as down.
pub const RESTART_GRACE: Duration = Duration::from_secs(120);
/// How long a worker's agent may take to stop.
pub const AGENT_STOPPED: Duration = Duration::from_secs(8);

// A lost heartbeat must end before the node counts as down, so that the agent can connect again.
const _: () =
    assert!(AGENT_CALL.as_millis() < HEARTBEAT_PERIOD_DEFAULT.as_millis() * HEARTBEATS_MISSED_MAX as u128);
// Agents of a leader that is cut off notice it at their next heartbeat, and reach the new one before that counts them as down.
const _: () = assert!(
    AGENTS_LEASE.as_millis() + HEARTBEAT_PERIOD_DEFAULT.as_millis() + RECONNECT_LONGEST.as_millis()
        < 2 * HEARTBEAT_PERIOD_DEFAULT.as_millis() * HEARTBEATS_MISSED_MAX as u128
);
// A report waits for the write before it, and then for its own.
const _: () = assert!(2 * WRITE.as_millis() < REPORT_STORED.as_millis());
// The leader writes that the node is ready before it sends the first update.
const _: () = assert!(WRITE.as_millis() <= SESSION_OPENED.as_millis());
// A new leader marks nodes as unknown that have not connected within one heartbeat period.
const _: () = assert!(RECONNECT_LONGEST.as_millis() <= HEARTBEAT_PERIOD_DEFAULT.as_millis());
// A manager that is cut off must leave an agent time to find the leader.
const _: () = assert!(SESSION_HELD.as_millis() + RECONNECT_LONGEST.as_millis() < MANAGERS_SILENT.as_millis());
// An agent that waits for its turn has not lost its managers.
const _: () = assert!(SESSION_HELD.as_millis() + SESSION_QUEUED.as_millis() < MANAGERS_SILENT.as_millis());
// It asks again before it counts as down.
const _: () = assert!(
    SESSION_QUEUED.as_millis() < HEARTBEAT_PERIOD_DEFAULT.as_millis() * HEARTBEATS_MISSED_MAX as u128
);
// An agent that only waits to connect again has not lost its managers.
const _: () = assert!(RECONNECT_LONGEST.as_millis() < MANAGERS_SILENT.as_millis());
// A change of leader leaves restarts to the managers, even if the call to the old one gets no answer.
const _: () = assert!(AGENT_CALL.as_millis() + RECONNECT_LONGEST.as_millis() < LOCAL_RESTART.as_millis());
// Managers connect to a new leader as all agents do.
const _: () = assert!(RECONNECT_LONGEST.as_millis() < MANAGERS_CONNECTED.as_millis());
// The agent writes the table while it stops.
const _: () = assert!(LAST_TABLE_WRITTEN.as_millis() < AGENT_STOPPED.as_millis());
// It sends the notice at the same time.
const _: () = assert!(RESTART_NOTICE.as_millis() < AGENT_STOPPED.as_millis());
// An election must not keep the swarm from hearing that a daemon restarts.
const _: () = assert!(LEADER_WAIT.as_millis() < RESTART_NOTICE.as_millis());

// Leases of tasks that fail over automatically.

/// How long such a task runs on after its node last reached the leader.
pub const TASK_LEASE: Duration = Duration::from_secs(20);
/// Time between two renewals.
pub const TASK_LEASE_RENEWED: Duration = Duration::from_secs(2);
/// How long a leader must have seen a node down or restarting before the tasks with a lease there count as ended.
pub const TASK_LEASE_OVER: Duration = Duration::from_secs(24);

// A leader that is cut off may still renew leases for a moment after its successor was elected.
const _: () = assert!(TASK_LEASE.as_millis() + AGENTS_LEASE.as_millis() < TASK_LEASE_OVER.as_millis());
// A lease outlasts a change of leader, even if the call to the old one gets no answer.
const _: () = assert!(
    TASK_LEASE_RENEWED.as_millis()
        + AGENT_CALL.as_millis()
        + LEADER_WAIT.as_millis()
        + RECONNECT_LONGEST.as_millis()
        < TASK_LEASE.as_millis()
);

// Calls through the leader.

/// How long a node may take to join a call that the leader announced to it.
pub const RELAY_JOINED: Duration = Duration::from_secs(5);
/// How long a caller waits until the node starts to answer.
pub const RELAY_BEGUN: Duration = Duration::from_secs(6);
/// How long a standalone container waits for its addresses. A planner allocates them immediately if there are
/// any.
pub const ADDRESS_GIVEN: Duration = Duration::from_secs(4);
/// How long it then waits until other nodes can reach it. Nodes that do not respond cannot delay it longer.
pub const ADDRESS_ANNOUNCED: Duration = Duration::from_secs(2);
/// How long a node waits for the leader to attach a container.
pub const ATTACHMENT_CALL: Duration = Duration::from_secs(10);
/// How long a member waits for a diagnosis. The leader may have to finish another one first.
pub const DOCTOR_CALL: Duration = Duration::from_secs(2 * DOCTOR_DEADLINE.as_secs() + 2);

// The caller must hear from the leader that the node did not join.
const _: () = assert!(RELAY_JOINED.as_millis() < RELAY_BEGUN.as_millis());
// The leader does both before it answers.
const _: () =
    assert!(ADDRESS_GIVEN.as_millis() + ADDRESS_ANNOUNCED.as_millis() < ATTACHMENT_CALL.as_millis());
// The leader waits for all nodes, twice if another checkup runs.
const _: () = assert!(2 * DOCTOR_DEADLINE.as_millis() < DOCTOR_CALL.as_millis());

// The daemon and its clients.

/// Longest time that API calls wait for a started node to resume its membership.
pub const NODE_RESUMED: Duration = Duration::from_secs(10);
/// How long API calls in progress may continue after a shutdown began.
pub const API_CALLS_ENDED: Duration = Duration::from_secs(3);
/// Longest time that a shutdown waits for the API.
pub const API_ENDED: Duration = Duration::from_secs(4);
/// How long a command waits until a daemon that it started answers.
pub const DAEMON_STARTED: Duration = Duration::from_secs(30);
/// How long a command that waits repeats its requests while the swarm has no leader or the daemon restarts.
pub const CLIENT_PATIENCE: Duration = Duration::from_secs(30);

// The API ends by itself when its last calls were aborted.
const _: () = assert!(API_CALLS_ENDED.as_millis() < API_ENDED.as_millis());
// A new daemon answers only after the node has resumed its membership.
const _: () = assert!(NODE_RESUMED.as_millis() < DAEMON_STARTED.as_millis());
// An upgrade stops the API and the agent, and the new daemon resumes.
const _: () = assert!(
    API_ENDED.as_millis() + AGENT_STOPPED.as_millis() + NODE_RESUMED.as_millis()
        < CLIENT_PATIENCE.as_millis()
);
// An election must not end a command that waits.
const _: () = assert!(LEADER_WAIT.as_millis() < CLIENT_PATIENCE.as_millis());
