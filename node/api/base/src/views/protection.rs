//! Shows how a volume is protected.

use skep_manager::groups::{describe_operation, protection};
use skep_model::{NodeId, Timestamp, VolumeGroup, VolumeOperation, VolumeStep};
use skep_rest::{BackupStatus, VolumeCopy, VolumeProtection, known_time};
use skep_store::View;

/// The state of this volume of this node; none if it is in no group.
pub fn shown(view: &View, now: Timestamp, node: NodeId, name: &str) -> Option<VolumeProtection> {
    let group = view.group_of(node, name)?;
    let volume = group.volume(name)?;
    let judged = protection(view, now, group, volume);
    let mut backup =
        BackupStatus { last_success: known_time(judged.backed_up_at), ..BackupStatus::from(&volume.backup) };
    let saving = group.order.as_ref().filter(|order| order.step == VolumeStep::Backup);
    if let Some(order) = saving.filter(|order| order.backups.iter().any(|place| place.volume == name)) {
        (backup.in_progress, backup.done_bytes, backup.total_bytes) =
            (true, order.report.done_bytes, order.report.total_bytes);
    }
    let copies = group.copies.iter().filter_map(|copy| {
        let holder = view.node(copy.node)?;
        let hostname = holder.description.hostname.clone();
        let taken_at = if copy.has(name) { copy.taken_at } else { Timestamp::NEVER };
        Some(VolumeCopy {
            node_id: copy.node.to_string(),
            node_state: holder.status.state.to_string(),
            hostname,
            time: known_time(taken_at),
            error: copy.error.clone(),
        })
    });
    Some(VolumeProtection {
        group_id: group.id.to_string(),
        schedule: judged.schedule,
        backup,
        recovery_point: known_time(judged.recovery_point),
        backup_flaw: String::new(),
        copies_wanted: judged.copies_wanted,
        copies: copies.collect(),
        auto_failover: judged.auto_failover,
        frozen_ms: group.cost.frozen_ms,
        leaving: group.draining,
        operation: group.operation.as_ref().map(|own| operation(view, group, own)),
        problems: judged
            .problems
            .iter()
            .map(|problem| format!("{}: {}", problem.failed, problem.cause))
            .collect(),
    })
}

/// The id of an operation as clients see it.
pub fn operation_id(id: u64) -> String {
    format!("{id:016x}")
}

fn operation(view: &View, group: &VolumeGroup, operation: &VolumeOperation) -> skep_rest::VolumeOperation {
    let report =
        group.active().and(group.order.as_ref()).map(|order| order.report.clone()).unwrap_or_default();
    skep_rest::VolumeOperation {
        id: operation_id(operation.id),
        kind: operation.kind.to_string(),
        message: describe_operation(view, group, operation),
        done_bytes: report.done_bytes,
        total_bytes: report.total_bytes,
        started_at: known_time(operation.started_at),
        ended_at: known_time(operation.ended_at),
        data_at: known_time(operation.data_at),
        error: operation.error.clone(),
        from: operation.from.clone(),
        kept_suffix: operation.suffix(),
    }
}
