//! Conversions of the backups, copies and moves of volumes.

use super::{defaulted_words, message};

defaulted_words!(OperationKind { Move, Failover, Restore });
defaulted_words!(VolumeStep { Copy, Backup, Presend, Download, Stop, Send, Promote, Install, SetAside });

message!(VolumePolicy { volume, backup, copies, every, auto_failover, max_loss, freeze_limit });
message!(BackupPolicy { cron, zone, target, before } nested { keep });
message!(Retention { last, hourly, daily, weekly, monthly, yearly });
message!(VolumeGroup {
    id, node, hostname, volumes, copies, copied_at, order, operation, leftovers, draining,
} nested { meta });
message!(GroupVolume { name, slot } nested { backup });
message!(BackupState { target, succeeded_at, tried_at, error, failures, requested });
message!(BackupTarget { id, name, url, region, access_key, secret_key, key, paused } nested { meta, swarm });
message!(VolumeCopy { node, taken_at, error });
message!(VolumeOperation { id, kind, from, to, started_at, data_at, backups, automatic, ended_at, error });
message!(VolumeOrder {
    id, group, step, node, since, volumes, to, backups, before, freeze_limit, operation, data_at, suffix,
} nested { report });
message!(BackupPlace { volume, target, repository, keep });
message!(OrderReport { done, done_bytes, total_bytes, error, failures, data_at });
message!(VolumeDuties { orders, inbound, snapshots, copies, operations });
message!(InboundVolumes { group, from, volumes });
