//! Users, tokens, grants and the audit log. Docker's API has none of them.

use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::rfc3339;

/// The answer to `GET /whoami`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct WhoAmI {
    pub name: String,
    pub role: String,
    /// Empty for all.
    pub stacks: Vec<String>,
    /// Empty for never.
    pub expires_at: String,
    /// The advertised addresses of the managers.
    pub managers: Vec<String>,
}

/// The body of `POST /users`, `POST /tokens` and `POST /swarm/jointokens`. A misspelt limit must not be dropped.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, deny_unknown_fields)]
pub struct CredentialCreate {
    pub name: String,
    /// `view`, `operate`, `deploy` or `admin`; for a join token `worker` or `manager`.
    pub role: String,
    /// Empty for all.
    pub stacks: Vec<String>,
    /// In seconds; none for never.
    pub expires_in: Option<u64>,
    /// How many nodes may join.
    pub uses: Option<u64>,
    /// Where clients reach the managers; their advertised addresses if empty.
    pub addresses: Vec<String>,
}

/// A user or token.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Credential {
    pub name: String,
    /// A role, `join worker` or `join manager`.
    pub role: String,
    pub stacks: Vec<String>,
    /// `active`, `invited`, `expired` or `used up`.
    pub state: String,
    pub created_at: String,
    pub created_by: String,
    /// Up to ten minutes before the last use; empty if none is recorded.
    pub last_used_at: String,
    pub expires_at: String,
    pub uses_left: Option<u64>,
    /// The token or invitation; only in the answer that creates it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub secret: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, deny_unknown_fields)]
pub struct Grant {
    /// The name of a flag of `skep stack allow`.
    pub kind: String,
    pub value: String,
}

/// An entry of `GET /grants`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackGrants {
    pub stack: String,
    pub grants: Vec<Grant>,
    /// The volume names that it owns.
    pub volumes: Vec<String>,
}

/// The body of `POST /stacks/{name}/grants`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, deny_unknown_fields)]
pub struct GrantsChange {
    pub add: Vec<Grant>,
    pub remove: Vec<Grant>,
}

/// An entry of `GET /quotas`, and the body of `POST /quotas`. Zero means unlimited.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default, deny_unknown_fields)]
pub struct Quota {
    /// The name of a stack, which may end with `*`.
    pub stacks: String,
    #[serde(rename = "NanoCPUs")]
    pub nano_cpus: u64,
    pub memory_bytes: u64,
    pub pids: u64,
}

/// An entry of `GET /audit`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AuditEntry {
    /// The position in the swarm's log, which is the same on all managers.
    pub index: u64,
    pub time: String,
    pub user: String,
    pub source: String,
    pub manager: String,
    pub action: String,
    pub target: String,
    pub stack: String,
    /// `changed`, `allowed`, `denied` or `failed`.
    pub result: String,
    pub detail: String,
}

impl Credential {
    pub fn of(stored: &model::Credential, now: model::Timestamp) -> Self {
        let state = match stored {
            _ if stored.has_expired(now) => "expired",
            _ if stored.uses_left == Some(0) => "used up",
            _ if stored.is_invitation() => "invited",
            _ => "active",
        };
        Self {
            name: stored.name.clone(),
            role: stored
                .kind
                .joins_as()
                .map_or_else(|| stored.rights.role.to_string(), |role| format!("join {role}")),
            stacks: stored.rights.stacks.clone(),
            state: state.into(),
            created_at: rfc3339(stored.meta.created_at),
            created_by: stored.created_by.clone(),
            expires_at: stored.end().map(rfc3339).unwrap_or_default(),
            last_used_at: stored.used_at.map(rfc3339).unwrap_or_default(),
            uses_left: stored.uses_left,
            secret: String::new(),
        }
    }
}

impl From<&model::StackAccess> for StackGrants {
    fn from(access: &model::StackAccess) -> Self {
        let grants =
            access.grants.iter().map(|it| Grant { kind: it.kind.word().into(), value: it.value.clone() });
        Self { stack: access.stack.clone(), grants: grants.collect(), volumes: access.volumes.clone() }
    }
}

impl From<&model::AuditEntry> for AuditEntry {
    fn from(entry: &model::AuditEntry) -> Self {
        let model::AuditEntry { meta, user, source, manager, action, target, stack, result, detail, id: _ } =
            entry.clone();
        let (index, time, result) = (meta.version, rfc3339(meta.created_at), result.word().into());
        Self { index, time, user, source, manager, action, target, stack, result, detail }
    }
}
