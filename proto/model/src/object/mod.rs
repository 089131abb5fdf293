//! The objects in the store. Most have a spec from the user, the state that the cluster made of it, and a
//! version.

mod attachment;
mod backup_target;
mod certificate;
mod cluster;
mod content;
mod content_object;
mod dismissal;
mod job_history;
mod key;
mod meta;
mod network;
mod node;
mod pre_start;
mod route_certificate;
mod service;
mod stack;
mod stack_record;
mod task;
mod task_record;
mod update_status;
mod volume;
mod volume_group;

pub use attachment::{AttachedNetwork, Attachment};
pub use backup_target::{BackupState, BackupTarget};
pub use certificate::{CertIssuer, NodeCertificate};
pub use cluster::{Cluster, JoinTokens, RootCa, RootRotation, UnlockKey};
pub use content::Content;
pub use content_object::{Config, ContentObject, ContentVersion, Secret};
pub use dismissal::Dismissal;
pub use job_history::{JobHistory, Period, RunRecord, RunResult};
pub use key::{Kind, Object, ObjectKey};
pub use meta::Meta;
pub use network::Network;
pub use node::{ManagerStatus, Node, NodeDescription, NodeRole, NodeState, NodeStatus};
pub use pre_start::PreStart;
pub use route_certificate::{AcmeOrder, Certificate, CertificateRequest, HttpKeys};
pub use service::{JobRun, Service, ServiceEndpoint, ServiceRevision};
pub use stack::{Stack, StackRevision};
pub use stack_record::{RecordedNetwork, RecordedService, RevisionCause, RevisionOutcome, StackRecord};
pub use task::{ContainerStatus, RestartHistory, Task, TaskNetwork, TaskStatus};
pub use task_record::TaskRecord;
pub use update_status::{CanaryState, UpdateFailure, UpdateState, UpdateStatus};
pub use volume::{LeftCopy, Volume};
pub use volume_group::{GroupVolume, OperationKind, VolumeCopy, VolumeGroup, VolumeOperation};
