//! Data formats, and which version of Skep can read which.
//!
//! All managers apply the same changes to the same state. A manager that does not know a field would drop it,
//! and its state would differ. A change that needs a newer format is therefore refused until every manager
//! can read that format (`Cluster::format`). A program that finds data in a newer format stops with an error
//! instead of ignoring it.

use skep_model::{Change, Cluster, Object, SERVICE_SETTINGS, Service, SettingRow, TaskStatus, Transaction};

/// The newest format that this version reads and writes. Increase it when adding the first field or message
/// that released versions do not know, and name the field in the table of settings or in [`needed`].
pub const FORMAT: u32 = 10;
const _: () = assert!(
    SettingRow::newest_format(SERVICE_SETTINGS, FORMAT) == FORMAT,
    "a setting names a format that does not exist yet: raise FORMAT, here and in manager/log"
);
/// The number of fields and enum values in `store.proto` and the files that it imports.
const STORED_FIELDS: usize = include!(concat!(env!("OUT_DIR"), "/stored_fields.rs"));
const _: () = assert!(
    STORED_FIELDS - SettingRow::count_with_format(SERVICE_SETTINGS) == 1118,
    "a stored field has no format. For a setting, write `since` in its row and add it to spec.proto. Otherwise raise FORMAT if \
     it is released, let `of_object` name the field, then correct this number"
);
/// The first format with the addresses and routes of hosts, unreachable nodes, and pools that can be changed.
pub const FORMAT_RANGES: u32 = 3;

/// Interprets a format number from a message. 0 means that the sender was the first release, which had no
/// formats.
#[must_use]
pub fn received_format(format: u32) -> u32 {
    format.max(1)
}

/// The part of a transaction that needs a newer format than `format`, which all managers can read; none if
/// there is none. Written for users. A transaction that raises the swarm's format may already use the new
/// one.
#[must_use]
pub fn too_new(transaction: &Transaction, format: u32) -> Option<&'static str> {
    let (least, what) = needed(transaction);
    let raised =
        objects(transaction).any(|object| matches!(object, Object::Cluster(new) if new.format >= least));
    (least > received_format(format) && !raised).then_some(what)
}

/// The oldest format with which a transaction can be read, and the part that needs it, written for users.
#[must_use]
pub fn needed(transaction: &Transaction) -> (u32, &'static str) {
    objects(transaction).map(of_object).max_by_key(|(format, _)| *format).unwrap_or((1, ""))
}

fn objects(transaction: &Transaction) -> impl Iterator<Item = &Object> {
    transaction.changes.iter().filter_map(|change| match change {
        Change::Create(object) | Change::Update(object) => Some(object),
        Change::Remove { .. } => None,
    })
}

const ROTATION: (u32, &str) = (Cluster::FORMAT_PROVEN, "the record of a rotation");
const IDENTITY: (u32, &str) = (Cluster::FORMAT_IDENTITY, "the identity of a volume's data");
const OPEN_PORTS: (u32, &str) = (Cluster::FORMAT_IDENTITY, "the open ports of a task");

fn of_object(object: &Object) -> (u32, &'static str) {
    if matches!(object, Object::StackAccess(access) if !access.auth_hosts.is_empty()) {
        return (Cluster::FORMAT_AUTH_HOSTS, "the record of a forward_auth");
    }
    if let Some(what) = for_format_10(object) {
        return (Cluster::FORMAT_RELEASE_STATES, what);
    }
    if let Some(what) = for_pipelines(object) {
        return (Cluster::FORMAT_IDENTITY, what);
    }
    match object {
        Object::Service(service) => of_service(service),
        Object::Secret(secret) if secret.last_rotation() != 0 => ROTATION,
        Object::Config(config) if config.last_rotation() != 0 => ROTATION,
        Object::Node(node) if node.status.shutting_down => (Cluster::FORMAT_PROVEN, "a host's shutdown"),
        Object::Node(node) if node.status.raft_unreachable => {
            (Cluster::FORMAT_IDENTITY, "an unreachable manager")
        }
        Object::Node(node) if node.description.data.is_some() => IDENTITY,
        Object::Node(node) if node.description.vxlan_in_wireguard => {
            (Cluster::FORMAT_IDENTITY, "the kernel's WireGuard")
        }
        Object::Volume(record)
            if record.data.is_known() || !(record.directory.is_empty() && record.target.is_empty()) =>
        {
            IDENTITY
        }
        Object::VolumeGroup(group) if (**group).clone().without_identities() != **group => IDENTITY,
        Object::Task(task) if has_open_ports(&task.status) => OPEN_PORTS,
        Object::TaskRecord(record) if has_open_ports(&record.status) => OPEN_PORTS,
        Object::Credential(_) => (Cluster::FORMAT_ACCESS, "a user or token"),
        Object::StackAccess(_) => (Cluster::FORMAT_ACCESS, "a grant for a stack"),
        Object::AuditEntry(_) => (Cluster::FORMAT_ACCESS, "the audit log"),
        Object::Alerting(_) => (Cluster::FORMAT_ALERTS, "sending alerts"),
        Object::StackRevision(record) if !record.user.is_empty() => {
            (Cluster::FORMAT_ACCESS, "the user of a revision")
        }
        Object::VolumeGroup(_) => (Cluster::FORMAT_DATA, "moving, saving or restoring a volume"),
        Object::BackupTarget(target) => target
            .newer_setting()
            .map_or((Cluster::FORMAT_DATA, "a backup target"), |what| (Cluster::FORMAT_IDENTITY, what)),
        Object::Node(node) if node.description.host_id != 0 || !node.status.clones.is_empty() => {
            (Cluster::FORMAT_IDENTITY, "the id of a host")
        }
        Object::Node(node) if node.status.lease_expired => (Cluster::FORMAT_DATA, "a node's lease"),
        Object::Node(node) if node.status.given_up => (Cluster::FORMAT_VOLUMES, "giving up a node's volumes"),
        Object::Node(node) if node.description.ranges.is_some() => (FORMAT_RANGES, "a node's routes"),
        Object::Node(node) if node.status.unreachable => (FORMAT_RANGES, "an unreachable node"),
        Object::Node(node) if node.description.disk_full => (2, "a node's full disk"),
        Object::Cluster(cluster) => of_cluster(cluster),
        Object::Certificate(own) if own.has_newer_fields() => {
            (Cluster::FORMAT_IDENTITY, "the state of an order")
        }
        Object::Certificate(_) => (Cluster::FORMAT_RELEASES, "a certificate for a route"),
        Object::Volume(_) => (Cluster::FORMAT_VOLUMES, "the record of a volume"),
        Object::StackRevision(_) => (Cluster::FORMAT_RELEASES, "the history of a stack"),
        Object::Stack(stack) if stack.spec.release.is_some() => {
            (Cluster::FORMAT_RELEASES, "a stack's x-skep key")
        }
        // The specs in stacks and revisions are written together with their services.
        Object::Node(_)
        | Object::Stack(_)
        | Object::Network(_)
        | Object::ServiceRelease(_)
        | Object::Task(_)
        | Object::Attachment(_)
        | Object::Secret(_)
        | Object::Config(_)
        | Object::TaskRecord(_) => (1, ""),
    }
}

fn of_cluster(cluster: &Cluster) -> (u32, &'static str) {
    let Cluster { spec, http_keys, .. } = cluster;
    let has_earlier_accounts = http_keys.as_ref().is_some_and(|keys| !keys.earlier_accounts.is_empty());
    let parts = [
        (!cluster.quotas.is_empty(), Cluster::FORMAT_IDENTITY, "a quota"),
        (!spec.proxy_protocol_from.is_empty(), Cluster::FORMAT_IDENTITY, "the PROXY protocol"),
        (spec.has_acme_secrets(), Cluster::FORMAT_IDENTITY, "DNS-01 or external account binding"),
        (has_earlier_accounts, Cluster::FORMAT_IDENTITY, "an earlier ACME account"),
        (spec.has_http_settings() || http_keys.is_some(), Cluster::FORMAT_RELEASES, "a setting for routes"),
        (spec.pools_given && cluster.format < FORMAT_RANGES, FORMAT_RANGES, "a change of the address pools"),
    ];
    let (format, what) =
        parts.into_iter().find(|it| it.0).map_or((1, "the swarm's new format"), |it| (it.1, it.2));
    (format.max(cluster.format), what)
}

fn has_open_ports(status: &TaskStatus) -> bool {
    status.container.as_ref().is_some_and(|container| !container.open_ports.is_empty())
}

/// What format 10 has added, if the object has any of it.
fn for_format_10(object: &Object) -> Option<&'static str> {
    let is_monitored =
        |status: &TaskStatus| status.container.iter().any(|it| it.monitored_ms.is_some() || it.may_take_over);
    let fills_new_data = |status: &TaskStatus| status.container.iter().any(|it| it.fills_new_data);
    match object {
        // A setting in its spec may need a later format.
        Object::Service(own) if own.spec.needed_format().0 > Cluster::FORMAT_RELEASE_STATES => None,
        Object::Service(own) if own.releases.is_some() => Some("the state of a release"),
        Object::Service(own)
            if own.spec.task.container.project_files.iter().any(|it| it.writable.is_some()) =>
        {
            Some("a writable copy of a project's file")
        }
        Object::Service(own) if own.spec.policy_for_all_data().is_some() => {
            Some("the backup of a service or stack")
        }
        Object::Node(own) if own.knows_generations() => Some("the generations of a node's data"),
        Object::VolumeGroup(own) if own.needs_format_10() => Some("the details of a copy or backup"),
        Object::Volume(own) if own.is_global() => Some("the data of a global service"),
        Object::Volume(own) if !own.image.is_empty() => Some("the image that has used a volume"),
        Object::Volume(own) if !own.stack.is_empty() || !own.path_in_file.is_empty() => {
            Some("the name of a directory in its project")
        }
        Object::Task(own) if is_monitored(&own.status) => Some("the running time of a task"),
        Object::TaskRecord(own) if is_monitored(&own.status) => Some("the running time of a task"),
        Object::Task(own) if fills_new_data(&own.status) => Some("the age of a task's data"),
        Object::TaskRecord(own) if fills_new_data(&own.status) => Some("the age of a task's data"),
        Object::Secret(own) if !own.purged.is_empty() => Some("the record of a purge"),
        Object::Config(own) if !own.purged.is_empty() => Some("the record of a purge"),
        Object::StackRevision(own) if own.accepts_unhealthy => {
            Some("a deployment that accepts unhealthy tasks")
        }
        Object::StackRevision(own) if own.services.iter().any(|it| it.rolled_back) => {
            Some("the record of a service's rollback")
        }
        _ => None,
    }
}

/// What format 9 has added for pipelines and previews, if the object has any of it.
fn for_pipelines(object: &Object) -> Option<&'static str> {
    match object {
        Object::Stack(own) if own.began_at.is_some() => Some("the order of deployments"),
        Object::Credential(own) if own.used_at.is_some() => Some("the last use of a token"),
        Object::StackAccess(own) if own.removed_revision != 0 => Some("the revision of a removed stack"),
        _ => None,
    }
}

/// The table of settings knows the formats of its spec.
fn of_service(service: &Service) -> (u32, &'static str) {
    let is_held = service.update.as_ref().is_some_and(|update| update.held);
    let state = [
        (service.proven != 0, (Cluster::FORMAT_PROVEN, "a proven release")),
        (service.pruned.is_some(), (Cluster::FORMAT_PROVEN, "pruning after a release")),
        (service.runs.is_some(), (Cluster::FORMAT_RELEASES, "running a job by hand")),
        (is_held, (Cluster::FORMAT_RELEASES, "pausing an update")),
        (!service.registry_login.0.is_empty(), (2, "a login for a registry")),
    ];
    let of_spec = service.spec.needed_format();
    state.into_iter().find(|(is_used, needed)| *is_used && needed.0 > of_spec.0).map_or(of_spec, |it| it.1)
}

#[cfg(test)]
mod tests {
    use skep_model::{Dependency, DependencyCondition, Mount, MountKind, ServiceId, ServiceSpec, Timestamp};

    use super::*;

    fn creates(spec: ServiceSpec) -> Transaction {
        let (service, _) = Service::new(ServiceId::new(1), spec.into(), Timestamp::from_nanos(1));
        Transaction { changes: vec![Change::Create(service.into())] }
    }

    #[test]
    fn what_older_managers_do_not_know_waits_for_them() {
        let plain = creates(ServiceSpec::default());
        assert_eq!((needed(&plain).0, too_new(&plain, 0)), (1, None));
        let on = Dependency { service: "db".into(), condition: DependencyCondition::Started, required: true };
        let depends_on = vec![on];
        let newer = creates(ServiceSpec { depends_on, ..ServiceSpec::default() });
        assert_eq!((too_new(&newer, 0), too_new(&newer, 1)), (Some("depends_on"), Some("depends_on")));
        assert_eq!(too_new(&newer, 2), None);
        let mut confined = ServiceSpec::default();
        confined.task.container.apparmor = "mine".into();
        assert_eq!(needed(&creates(confined.clone())), (3, "an option for AppArmor"));
        let kind = MountKind::Tmpfs { size_bytes: None, mode: None, options: vec!["exec".into()] };
        confined.task.container.mounts.push(Mount { target: "/run".into(), kind, read_only: false });
        assert_eq!(needed(&creates(confined)), (5, "an option of a tmpfs"));
        let mut pinned = ServiceSpec::default();
        pinned.task.container.host_settings.shares.cpus = "0".into();
        assert_eq!(needed(&creates(pinned)).0, 5);
    }
}
