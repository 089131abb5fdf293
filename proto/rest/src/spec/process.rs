//! Process settings of containers: ulimits, DNS, privileges, hooks and log driver.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::{AppArmor, Seccomp, filled};
use crate::Unsupported;

/// A resource limit for each process.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Ulimit {
    /// E.g. `nofile`.
    pub name: String,
    /// The highest value to which a process may raise it; -1 for unlimited.
    pub hard: i64,
    /// The limit in effect; -1 for unlimited.
    pub soft: i64,
}

/// DNS settings of a container.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DnsConfig {
    /// Upstream DNS servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nameservers: Option<Vec<String>>,
    /// Search domains for short names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub search: Option<Vec<String>>,
    /// resolv.conf(5) options.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<Vec<String>>,
}

/// Restrictions on a container's processes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Privileges {
    /// True if processes cannot gain privileges by starting other programs.
    pub no_new_privileges: bool,
    /// The system calls that they may make.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seccomp: Option<Seccomp>,
    /// Their AppArmor profile.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub app_armor: Option<AppArmor>,
}

/// A command that is run in a container after its start or before its stop. Docker does not have this for
/// services.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Hook {
    /// The program with its arguments.
    pub command: Vec<String>,
    /// `user[:group]`; the container's if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
    /// The working directory; the container's if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub dir: String,
    /// `NAME=value`, in addition to the container's variables.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub env: Option<Vec<String>>,
}

/// The log driver for a container's output.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskLogDriver {
    /// The driver's name; the node's default if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<BTreeMap<String, String>>,
}

impl From<&model::Ulimit> for Ulimit {
    fn from(limit: &model::Ulimit) -> Self {
        Self { name: limit.name.clone(), hard: limit.hard, soft: limit.soft }
    }
}

impl From<Ulimit> for model::Ulimit {
    fn from(limit: Ulimit) -> Self {
        Self { name: limit.name, hard: limit.hard, soft: limit.soft }
    }
}

impl From<&model::DnsConfig> for DnsConfig {
    fn from(dns: &model::DnsConfig) -> Self {
        Self {
            nameservers: filled(dns.nameservers.clone()),
            search: filled(dns.search.clone()),
            options: filled(dns.options.clone()),
        }
    }
}

impl From<DnsConfig> for model::DnsConfig {
    fn from(dns: DnsConfig) -> Self {
        Self {
            nameservers: dns.nameservers.unwrap_or_default(),
            search: dns.search.unwrap_or_default(),
            options: dns.options.unwrap_or_default(),
        }
    }
}

impl Privileges {
    /// The restrictions of a container; none if all have their default value.
    pub(super) fn of(spec: &model::ContainerSpec) -> Option<Self> {
        let shown = Self {
            no_new_privileges: spec.no_new_privileges,
            seccomp: Seccomp::of(spec.seccomp),
            app_armor: AppArmor::of(&spec.apparmor),
        };
        (shown != Self::default()).then_some(shown)
    }

    /// Whether gaining privileges is prevented, which system calls are allowed, and the AppArmor profile.
    pub(super) fn into_model(self) -> Result<(bool, model::SeccompMode, String), Unsupported> {
        let apparmor = self.app_armor.unwrap_or_default().into_model()?;
        Ok((self.no_new_privileges, self.seccomp.unwrap_or_default().into_model()?, apparmor))
    }
}

impl From<&model::Hook> for Hook {
    fn from(hook: &model::Hook) -> Self {
        Self {
            command: hook.command.clone(),
            user: hook.user.clone(),
            dir: hook.working_directory.clone(),
            env: filled(hook.environment.clone()),
        }
    }
}

impl From<Hook> for model::Hook {
    fn from(hook: Hook) -> Self {
        Self {
            command: hook.command,
            user: hook.user,
            working_directory: hook.dir,
            environment: hook.env.unwrap_or_default(),
        }
    }
}

impl From<&model::LogDriver> for TaskLogDriver {
    fn from(driver: &model::LogDriver) -> Self {
        let options = (!driver.options.is_empty()).then(|| driver.options.clone());
        Self { name: driver.name.clone(), options }
    }
}

impl From<TaskLogDriver> for model::LogDriver {
    fn from(driver: TaskLogDriver) -> Self {
        Self { name: driver.name, options: driver.options.unwrap_or_default() }
    }
}
