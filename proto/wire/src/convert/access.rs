//! Conversions of users, tokens, grants and the audit log.

use super::{message, words};

words!(Role { View, Operate, Deploy, Admin });
message!(Rights { role, stacks });
words!(CredentialKind { User, Token, WorkerJoin, ManagerJoin });
message!(Credential { id, name, kind, secret_hash, public_key, expires_at, uses_left, created_by, used_at } nested { meta, rights });
words!(GrantKind {
    Bind,
    Device,
    Capability,
    Sysctl,
    Port,
    Host,
    Secret,
    Config,
    Network,
    Volume,
    Image,
    Setting
});
message!(Grant { kind, value });
message!(StackAccess { id, stack, grants, volumes, delegated, removed_revision, auth_hosts } nested { meta });
words!(AuditResult { Changed, Allowed, Denied, Failed });
message!(AuditEntry { id, user, source, manager, action, target, stack, result, detail } nested { meta });
message!(Quota { stacks, nano_cpus, memory_bytes, pids });
