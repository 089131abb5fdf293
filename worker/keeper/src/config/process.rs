//! A process in a container: the first one, or one run in it later.

use serde::{Deserialize, Serialize};

/// The command, its user and its rights.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessConfig {
    /// Command and arguments; a command without `/` is searched in the container's `PATH`.
    pub args: Vec<String>,
    /// Variables as `NAME=value`. Missing ones get Docker's values: `PATH`, `HOME`, `HOSTNAME`, and with a
    /// terminal `TERM`.
    pub env: Vec<String>,
    /// Working directory, created if missing; empty: `/`.
    pub cwd: String,
    /// `name`, `uid`, `name:group`, `uid:gid`, looked up inside the container; empty: root.
    pub user: String,
    /// Additional groups, by name or number.
    pub additional_groups: Vec<String>,
    /// Whether the process gets a terminal (its output is then all `stdout`).
    pub terminal: bool,
    /// Whether standard input stays open for Attach; otherwise it is `/dev/null`.
    pub stdin_open: bool,
    pub capabilities: Capabilities,
    /// Whether set-user-ID programs run without extra privileges.
    pub no_new_privileges: bool,
    /// Limits of the process.
    pub rlimits: Vec<Rlimit>,
    /// File mode creation mask; `None`: 022.
    pub umask: Option<u32>,
    /// How readily the kernel kills it when memory is short: -1000 (never) to 1000.
    pub oom_score_adj: Option<i32>,
    /// Whether a small first process forwards signals to it and reaps orphans. Only for a container's main
    /// process.
    pub init: bool,
}

impl ProcessConfig {
    /// Runs `args` as root with the default capabilities.
    pub fn new<S: Into<String>>(args: impl IntoIterator<Item = S>) -> Self {
        Self { args: args.into_iter().map(Into::into).collect(), ..Self::default() }
    }
}

/// Capabilities relative to the default set; names with or without `CAP_`, `ALL` for every one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Capabilities {
    /// Added to the default ones.
    pub add: Vec<String>,
    /// Removed from the default ones (`ALL`: only what `add` names remains).
    pub drop: Vec<String>,
    /// Every capability that the keeper has, regardless of `add` and `drop`.
    pub privileged: bool,
}

/// A limit of setrlimit(2).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rlimit {
    /// Name without `RLIMIT_`, in any case: `nofile`.
    pub name: String,
    /// The limit at first; `u64::MAX`: no limit.
    pub soft: u64,
    /// How far the process may raise it; `u64::MAX`: no limit.
    pub hard: u64,
}
