//! What all other modules build on: ids, time, errors for invalid input, and the budget that bounds an
//! input's cost.

mod budget;
mod error;
mod ids;
mod timestamp;

pub use budget::{Budget, OverBudget};
pub use error::{IdError, Invalid, UnknownWord};
pub(crate) use ids::hashed;
pub use ids::{
    AttachmentId, AuditId, BackupTargetId, CallId, CertificateId, ClusterId, ConfigId, CredentialId,
    ID_DIGITS, NetworkId, NodeId, SecretId, ServiceId, SessionId, StackId, TaskId, VolumeGroupId, VolumeId,
    from_base36, to_base36,
};
pub use timestamp::Timestamp;
