//! The swarm, its nodes, its users, and its secrets and configs.

mod access;
mod acme;
mod content;
mod init;
mod inspect;
mod node;
mod root_certificate;
mod settings;
mod tls;

pub use access::{AuditEntry, Credential, CredentialCreate, Grant, GrantsChange, Quota, StackGrants, WhoAmI};
pub use acme::{DnsProviderSettings, ExternalAccountSettings};
pub use content::{
    ContentCreated, ContentObject, ContentPurged, ContentRotate, ContentRotated, ContentSpec, Templating,
};
pub use inspect::{ClusterInfo, JoinTokens, Swarm, SwarmInit, SwarmJoin, SwarmSpec, SwarmUnlockKey};
pub use node::{
    EngineDescription, ManagerStatus, Node, NodeDescription, NodeSpec, NodeStatus, Platform, Resources,
};
pub use settings::{
    CaSettings, DispatcherSettings, EncryptionSettings, HttpSettings, OrchestrationSettings, RaftSettings,
};
pub use tls::TlsInfo;
