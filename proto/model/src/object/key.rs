//! Keys and a common type for all objects in the store.

use std::sync::Arc;

use crate::{
    Alerting, Attachment, AttachmentId, AuditEntry, AuditId, BackupTarget, BackupTargetId, Certificate,
    CertificateId, Cluster, ClusterId, Config, ConfigId, Credential, CredentialId, Meta, Network, NetworkId,
    Node, NodeId, Secret, SecretId, Service, ServiceId, ServiceRelease, Stack, StackAccess, StackId,
    StackRevision, Task, TaskId, TaskRecord, Volume, VolumeGroup, VolumeGroupId, VolumeId,
};

macro_rules! objects {
    ($($kind:ident($type:ty, $key:ty, $of:expr, $word:literal)),+ $(,)?) => {
        /// The kinds of objects in the store.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
        pub enum Kind {
            $(#[doc = concat!("A ", $word, ".")] $kind,)+
        }

        impl Kind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$kind,)+];
        }

        /// The key of an object in the store.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
        pub enum ObjectKey {
            $(#[doc = concat!("A ", $word, ".")] $kind($key),)+
        }

        /// Any object in the store, behind a shared pointer.
        #[derive(Clone, Debug, PartialEq)]
        #[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
        pub enum Object {
            $(#[doc = concat!("A ", $word, ".")] $kind(Arc<$type>),)+
        }

        impl ObjectKey {
            /// The kind of the object.
            pub fn kind(&self) -> Kind {
                match self { $(Self::$kind(_) => Kind::$kind,)+ }
            }
        }

        impl Kind {
            /// The kind's name as used in messages.
            pub const fn word(self) -> &'static str {
                match self { $(Self::$kind => $word,)+ }
            }
        }

        impl Object {
            /// The object's key in the store.
            pub fn key(&self) -> ObjectKey {
                match self { $(Self::$kind(object) => ObjectKey::$kind($of(object)),)+ }
            }

            /// The object's version and times.
            pub fn meta(&self) -> &Meta {
                match self { $(Self::$kind(object) => &object.meta,)+ }
            }

            /// The same object with other metadata.
            #[must_use]
            pub fn with_meta(self, meta: Meta) -> Self {
                match self { $(Self::$kind(mut object) => {
                    Arc::make_mut(&mut object).meta = meta;
                    Self::$kind(object)
                })+ }
            }
        }

        $(impl From<$type> for Object {
            fn from(object: $type) -> Self {
                Self::$kind(Arc::new(object))
            }
        })+
    };
}

// The position of a kind is its number in the Raft log, so new ones go last.
objects! {
    Cluster(Cluster, ClusterId, |object: &Cluster| object.id, "cluster"),
    Node(Node, NodeId, |object: &Node| object.id, "node"),
    Stack(Stack, StackId, |object: &Stack| object.id, "stack"),
    Network(Network, NetworkId, |object: &Network| object.id, "network"),
    Service(Service, ServiceId, |object: &Service| object.id, "service"),
    ServiceRelease(
        ServiceRelease,
        (ServiceId, u64),
        |object: &ServiceRelease| (object.service, object.spec_version),
        "service revision"
    ),
    Task(Task, TaskId, |object: &Task| object.id, "task"),
    Attachment(Attachment, AttachmentId, |object: &Attachment| object.id, "attachment"),
    Secret(Secret, SecretId, |object: &Secret| object.id, "secret"),
    Config(Config, ConfigId, |object: &Config| object.id, "config"),
    TaskRecord(TaskRecord, TaskId, |object: &TaskRecord| object.id, "task record"),
    Volume(Volume, VolumeId, |object: &Volume| object.id, "volume"),
    StackRevision(StackRevision, (StackId, u64), |object: &StackRevision| (object.stack, object.revision), "stack revision"),
    Certificate(Certificate, CertificateId, |object: &Certificate| object.id, "certificate"),
    VolumeGroup(VolumeGroup, VolumeGroupId, |object: &VolumeGroup| object.id, "volume group"),
    BackupTarget(BackupTarget, BackupTargetId, |object: &BackupTarget| object.id, "backup target"),
    Credential(Credential, CredentialId, |object: &Credential| object.id, "user or token"),
    StackAccess(StackAccess, StackId, |object: &StackAccess| object.id, "stack's grants"),
    AuditEntry(AuditEntry, AuditId, |object: &AuditEntry| object.id, "audit entry"),
    Alerting(Alerting, ClusterId, |object: &Alerting| object.id, "setting for alerts"),
}
