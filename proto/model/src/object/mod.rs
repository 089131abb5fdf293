//! The objects in the store. Most have a spec from the user, the state that the cluster made of it, and a
//! version.

mod alert_history;
mod alerting;
mod attachment;
mod audit_entry;
mod backup_target;
mod certificate;
mod change;
mod cluster;
mod content;
mod content_object;
mod credential;
mod dismissal;
mod job_history;
mod key;
mod meta;
mod network;
mod node;
mod pre_start;
mod quota;
mod release;
mod route_certificate;
mod service;
mod stack;
mod stack_access;
mod stack_revision;
mod task;
mod task_record;
mod update_status;
mod volume;
mod volume_group;

pub use alert_history::{Alert, AlertHistory, Delivery, Notice, SendFailure};
pub use alerting::{Alerting, Channel, Receiver, Silence};
pub use attachment::{AttachedNetwork, Attachment};
pub use audit_entry::{AuditClass, AuditEntry, AuditResult};
pub use backup_target::{BackupState, BackupTarget};
pub use certificate::{CertIssuer, NodeCertificate};
pub use change::{Change, Transaction};
pub use cluster::{Cluster, JoinTokens, RootCa, RootRotation, UnlockKey};
pub use content::Content;
pub use content_object::{Config, ContentObject, ContentVersion, Secret};
pub use credential::{Credential, CredentialKind};
pub use dismissal::Dismissal;
pub use job_history::{JobHistory, Period, RunRecord, RunResult};
pub use key::{Kind, Object, ObjectKey};
pub use meta::Meta;
pub use network::Network;
pub use node::{ClonedHost, ManagerStatus, Node, NodeDescription, NodeRole, NodeState, NodeStatus};
pub use pre_start::PreStart;
pub use quota::Quota;
pub use release::{
    Deferred, OneTimeRun, OpenedData, Release, ReleaseCause, ReleaseEvent, ReleaseState, Releases, ScaleReset,
};
pub use route_certificate::{
    AcmeOrder, Certificate, CertificateRequest, ChallengeRecord, EarlierAccount, HttpKeys,
};
pub use service::{JobRun, Service, ServiceEndpoint, ServiceRelease};
pub use stack::Stack;
pub use stack_access::StackAccess;
pub use stack_revision::{RecordedNetwork, RecordedService, RevisionCause, RevisionOutcome, StackRevision};
pub use task::{ContainerStatus, RestartHistory, Task, TaskNetwork, TaskStatus};
pub use task_record::TaskRecord;
pub use update_status::{CanaryState, UpdateFailure, UpdateState, UpdateStatus};
pub use volume::{LeftCopy, Volume};
pub use volume_group::{GroupVolume, MergedGroup, OperationKind, VolumeCopy, VolumeGroup, VolumeOperation};
