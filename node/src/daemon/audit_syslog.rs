//! Sends the audit log to a syslog server while this node is a manager.
//!
//! Each entry is sent at least once. A file says how far that has got, so a restart of either side loses none.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use skep_api::{SwarmHost, SwarmState};
use skep_engine::SyslogServer;
use skep_manager::View;
use skep_model::{AuditClass, AuditEntry, Kind};
use skep_node_base::config::options::DaemonOptions;
use skep_node_base::error::DaemonError;
use skep_node_base::state::node::Node;
use skep_runtime::{Env, Task};

const LOOK: Duration = Duration::from_millis(500);
const RETRY: Duration = Duration::from_secs(5);
const TAG: &str = "skep-audit";

/// Sends as long as the result is kept.
pub(crate) fn start(
    options: &DaemonOptions,
    node: &Node,
    swarm: Arc<dyn SwarmHost>,
) -> Result<Option<Task<()>>, DaemonError> {
    let Some(address) = &options.audit_syslog else { return Ok(None) };
    let server = SyslogServer::new(address, TAG, &node.facts.hostname);
    let server = server.map_err(|reason| DaemonError::Option(format!("invalid --audit-syslog: {reason}")))?;
    let position = node.directories.audit_position();
    Ok(Some(node.env.spawn("audit", follow(swarm, node.env.clone(), server, position))))
}

async fn follow(swarm: Arc<dyn SwarmHost>, env: Env, mut server: SyslogServer, position: PathBuf) {
    let (mut seen, mut is_failing) = (None, false);
    loop {
        let view = match swarm.swarm() {
            SwarmState::Member(member) => member.control.map(|control| control.view()),
            _ => None,
        };
        if let Some(view) = view.filter(|view| Some(view.changed_at(Kind::AuditEntry)) != seen) {
            match send(&view, &mut server, &position).await {
                Ok(()) => (seen, is_failing) = (Some(view.changed_at(Kind::AuditEntry)), false),
                Err(_) if is_failing => {}
                Err(error) => {
                    tracing::warn!(%error, "the audit log cannot be sent to syslog; trying again");
                    is_failing = true;
                }
            }
        }
        env.sleep(if is_failing { RETRY } else { LOOK }).await;
    }
}

async fn send(view: &View, server: &mut SyslogServer, position: &Path) -> std::io::Result<()> {
    // Positions begin anew in another swarm, and in one that was restored.
    let Some(swarm) = view.cluster().map(|cluster| format!("{} {} ", cluster.id, cluster.epoch)) else {
        return Ok(());
    };
    let text = tokio::fs::read_to_string(position).await.unwrap_or_default();
    let first: u64 = text.strip_prefix(&swarm).and_then(|index| index.parse().ok()).unwrap_or(0);
    let all = AuditClass::ALL.into_iter().flat_map(|class| view.audit(class));
    let mut unsent: Vec<&Arc<AuditEntry>> = all.filter(|entry| entry.meta.version > first).collect();
    unsent.sort_by_key(|entry| entry.meta.version);
    let (mut last, mut outcome) = (first, Ok(()));
    for entry in unsent {
        let line = serde_json::to_vec(&skep_rest::AuditEntry::from(&**entry))?;
        outcome = server.send(entry.meta.created_at.as_nanos(), &line).await;
        if outcome.is_err() {
            break;
        }
        last = entry.meta.version;
    }
    if last != first {
        tokio::fs::write(position, format!("{swarm}{last}")).await?;
    }
    outcome
}
