//! The tables with all objects, and their indexes.

use std::sync::Arc;

use imbl::OrdMap;
use skep_model::{
    Alerting, Attachment, AttachmentId, AuditClass, AuditEntry, AuditId, BackupTarget, BackupTargetId,
    Certificate, CertificateId, Cluster, ClusterId, Config, ConfigId, Credential, CredentialId, Kind,
    Network, NetworkId, Node, NodeId, Object, ObjectKey, Secret, SecretId, Service, ServiceId,
    ServiceRelease, Stack, StackAccess, StackId, StackRevision, Task, TaskId, TaskRecord, Volume,
    VolumeGroup, VolumeGroupId, VolumeId,
};

use crate::index::Indexes;
use crate::mark::mark;
use crate::recent::Recent;
use crate::released_addresses::ReleasedAddresses;

const KINDS: usize = Kind::ALL.len();

/// Makes one table for each kind. A kind that is missing here does not compile, and one that is here is in snapshots
/// and backups.
macro_rules! tables {
    ($($table:ident: $kind:ident by $key:ty,)+) => {
        /// All objects. The maps are persistent: a clone shares its data and is cheap.
        #[derive(Clone, Debug, Default)]
        pub(crate) struct Tables {
            /// Index of the last applied log entry.
            pub(crate) version: u64,
            /// For each kind, the version at which one of its objects last changed.
            pub(crate) changed: [u64; KINDS],
            /// For each kind, the sum of its objects' marks. Unlike `changed`, it is the same on every replica.
            pub(crate) marks: [u64; KINDS],
            /// The version of the snapshot from which the tables were restored; 0 if the store started empty.
            pub(crate) restored: u64,
            /// For each node, the version at which one of its tasks or attachments last changed. Has no entries for
            /// changes before `restored`.
            pub(crate) node_changed: OrdMap<NodeId, u64>,
            pub(crate) recent: Recent,
            /// The number of audit entries of each class.
            audited: [usize; AuditClass::ALL.len()],
            $(pub(crate) $table: OrdMap<$key, Arc<$kind>>,)+
            pub(crate) indexes: Indexes,
            pub(crate) resting: ReleasedAddresses,
        }

        impl Tables {
            /// The object with this key.
            pub(crate) fn get(&self, key: ObjectKey) -> Option<Object> {
                match key { $(ObjectKey::$kind(id) => self.$table.get(&id).cloned().map(Object::$kind),)+ }
            }

            /// All objects, in the order in which they are written to a snapshot.
            pub(crate) fn objects(&self) -> impl Iterator<Item = Object> + '_ {
                std::iter::empty()$(.chain(self.$table.values().cloned().map(Object::$kind)))+
            }

            /// Stores the object under its key, or removes what is there.
            fn set(&mut self, key: ObjectKey, object: Option<Object>) {
                match (key, object) {
                    $((ObjectKey::$kind(id), Some(Object::$kind(object))) => drop(self.$table.insert(id, object)),)+
                    $((ObjectKey::$kind(id), _) => drop(self.$table.remove(&id)),)+
                }
            }
        }
    };
}

tables! {
    clusters: Cluster by ClusterId,
    nodes: Node by NodeId,
    stacks: Stack by StackId,
    networks: Network by NetworkId,
    services: Service by ServiceId,
    releases: ServiceRelease by (ServiceId, u64),
    tasks: Task by TaskId,
    attachments: Attachment by AttachmentId,
    secrets: Secret by SecretId,
    configs: Config by ConfigId,
    records: TaskRecord by TaskId,
    volumes: Volume by VolumeId,
    stack_revisions: StackRevision by (StackId, u64),
    certificates: Certificate by CertificateId,
    volume_groups: VolumeGroup by VolumeGroupId,
    backup_targets: BackupTarget by BackupTargetId,
    credentials: Credential by CredentialId,
    stack_access: StackAccess by StackId,
    audit: AuditEntry by AuditId,
    alerting: Alerting by ClusterId,
}

impl Tables {
    /// Adds an object, or replaces the one with the same key.
    pub(crate) fn put(&mut self, object: Object) {
        self.replace(object.key(), Some(object));
    }

    /// Removes an object if it exists.
    pub(crate) fn remove(&mut self, key: ObjectKey) {
        self.replace(key, None);
    }

    fn replace(&mut self, key: ObjectKey, after: Option<Object>) {
        let before = self.get(key);
        self.indexes.change(before.as_ref(), after.as_ref());
        let sum = &mut self.marks[key.kind() as usize];
        *sum = sum.wrapping_sub(before.as_ref().map_or(0, mark)).wrapping_add(after.as_ref().map_or(0, mark));
        if let ObjectKey::AuditEntry(id) = key {
            let count = &mut self.audited[AuditClass::of(id) as usize];
            *count = *count + usize::from(after.is_some()) - usize::from(before.is_some());
        }
        self.set(key, after);
    }

    /// Drops the oldest audit entry of a class that has too many.
    pub(crate) fn trim_audit(&mut self, class: AuditClass) {
        let oldest = self.audit.range(class.ids()).next().map(|(id, _)| *id);
        if let Some(id) = oldest.filter(|_| self.audited[class as usize] > class.kept()) {
            self.remove(ObjectKey::AuditEntry(id));
        }
    }

    /// Tables with these objects, as they were at this version.
    pub(crate) fn of(version: u64, objects: impl IntoIterator<Item = Object>) -> Self {
        let mut tables = Self { version, restored: version, ..Self::default() };
        tables.changed.fill(version);
        objects.into_iter().for_each(|object| tables.put(object));
        tables
    }
}
