//! Conversions of the backups, copies and moves of volumes.

use super::{defaulted_words, message};

defaulted_words!(OperationKind { Move, Failover, Restore });
defaulted_words!(VolumeStep { Copy, Backup, Presend, Download, Stop, Send, Promote, Install, SetAside });

message!(VolumePolicy { volume, backup, copies, every, auto_failover, max_loss, freeze_limit });
message!(BackupPolicy { cron, zone, target, before, command } nested { keep });
message!(Retention { last, hourly, daily, weekly, monthly, yearly });
message!(VolumeGroup {
    id, node, hostname, volumes, copies, copied_at, order, operation, leftovers, draining, merged, extra_copy, overruled,
} nested { meta } defaulted { cost });
message!(GroupVolume { name, slot, directory } nested { backup } defaulted { data });
message!(BackupState {
    target,
    succeeded_at,
    tried_at,
    error,
    failures,
    requested,
    history,
    repository,
    intact_at,
    is_dump,
    is_empty
});
message!(BackupTarget {
    id, name, url, region, access_key, secret_key, session_token, key, paused, verify_days,
} nested { meta, swarm } defaulted { verified });
message!(VolumeCopy { node, taken_at, error, lacks, generations });
message!(VolumeOperation { id, kind, from, to, started_at, data_at, backups, automatic, ended_at, error });
message!(VolumeOrder {
    id, group, step, node, since, volumes, data, to, backups, before, freeze_limit, operation, data_at, suffix, is_extra, paths,
} nested { report });
message!(BackupPlace { volume, target, repository, keep, before, is_first, history, until, path, command, runs_in } defaulted { lost });
message!(OrderReport { done, done_bytes, total_bytes, error, failures, data_at, generations, empty, cost });
message!(VolumeDuties { orders, inbound, snapshots, copies, operations, adopted, expendable, unneeded });
message!(InboundVolumes { group, from, volumes, paths, images });
message!(NeededImage { name, pull, registry_login });
message!(MergedGroup { id, volumes, copies });
message!(DataId { history, branch });
message!(Generation { run, number } defaulted { data });
message!(Lineage { runs });
message!(HeldCopy { group, taken_at, generations });
message!(SnapshotCost { frozen_ms, used_bytes, free_bytes });
message!(NodeVolume { name, directory, dispensable, owner, is_file } defaulted { id, lineage });
message!(SlotPath { service, slot, target });
message!(BoundVolume { name, directory, target } defaulted { id });
message!(TaskData {
    restarts,
    volumes,
    keeps_anonymous,
    directories,
    saved_directories,
    new_directories,
    copies,
    waits_for_health_once_written,
    lent_by,
    borrows_copies
});
message!(AdoptedTask { task, service, slot } defaulted { data });

impl crate::Wire for skep_model::NodeData {
    type Form = crate::v1::NodeData;

    fn to_wire(&self) -> Self::Form {
        let Self { volumes, removed, removed_runs, copies } = self;
        Self::Form {
            volumes: volumes.to_wire(),
            removed: removed.to_wire(),
            removed_runs: removed_runs.to_wire(),
            knows_generations: true,
            copies: copies.to_wire(),
        }
    }

    fn from_wire(form: Self::Form) -> Result<Self, crate::WireError> {
        Ok(Self {
            volumes: Vec::from_wire(form.volumes)?,
            removed: Vec::from_wire(form.removed)?,
            removed_runs: Vec::from_wire(form.removed_runs)?,
            copies: crate::migration::reported_copies(Vec::from_wire(form.copies)?, form.knows_generations),
        })
    }
}
