//! Settings for how strictly a container is isolated from its node.

use serde::{Deserialize, Serialize};
use skep_model::{self as model, NamespaceMode, SeccompMode};

use crate::Unsupported;

/// A device of the node that a container may use.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Device {
    /// The path on the node.
    pub path_on_host: String,
    pub path_in_container: String,
    /// One or more of `r`, `w` and `m`.
    pub cgroup_permissions: String,
}

/// The system calls that a container may make.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Seccomp {
    /// `default` or `unconfined`.
    pub mode: String,
}

/// The AppArmor profile, on nodes that have AppArmor.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AppArmor {
    /// `default`, `disabled`, or `custom`, which Docker does not have.
    pub mode: String,
    /// With `custom`, the name of a profile that is loaded on the nodes.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub profile: String,
}

impl From<&model::Device> for Device {
    fn from(device: &model::Device) -> Self {
        Self {
            path_on_host: device.source.clone(),
            path_in_container: device.target.clone(),
            cgroup_permissions: device.permissions.clone(),
        }
    }
}

impl From<Device> for model::Device {
    fn from(device: Device) -> Self {
        Self {
            source: device.path_on_host,
            target: device.path_in_container,
            permissions: device.cgroup_permissions,
        }
    }
}

impl Seccomp {
    pub(super) fn of(mode: SeccompMode) -> Option<Self> {
        (mode == SeccompMode::Unconfined).then(|| Self { mode: "unconfined".into() })
    }

    pub(super) fn into_model(self) -> Result<SeccompMode, Unsupported> {
        match self.mode.as_str() {
            "" | "default" => Ok(SeccompMode::Default),
            "unconfined" => Ok(SeccompMode::Unconfined),
            mode => {
                let reason = format!("'{mode}' is not one of default, unconfined");
                Err(Unsupported::value("ContainerSpec.Privileges.Seccomp.Mode", reason))
            }
        }
    }
}

impl AppArmor {
    pub(super) fn of(profile: &str) -> Option<Self> {
        match profile {
            "" => None,
            "unconfined" => Some(Self { mode: "disabled".into(), ..Self::default() }),
            name => Some(Self { mode: "custom".into(), profile: name.into() }),
        }
    }

    pub(super) fn into_model(self) -> Result<String, Unsupported> {
        let refused =
            |reason: String| Err(Unsupported::value("ContainerSpec.Privileges.AppArmor.Mode", reason));
        match (self.mode.as_str(), self.profile.is_empty()) {
            ("" | "default", true) | ("custom", false) => Ok(self.profile),
            ("disabled", true) => Ok("unconfined".into()),
            ("" | "default" | "disabled" | "custom", _) => refused("custom and Profile go together".into()),
            (mode, _) => refused(format!("'{mode}' is not one of default, disabled, custom")),
        }
    }
}

/// Converts a mode to the value that Docker uses for single containers.
pub(super) fn shared(mode: NamespaceMode) -> String {
    if mode == NamespaceMode::Host { "host".into() } else { String::new() }
}

/// Converts such a value back to a mode.
pub(crate) fn namespace(field: &str, mode: &str) -> Result<NamespaceMode, Unsupported> {
    match mode {
        "" | "private" | "shareable" => Ok(NamespaceMode::Own),
        "host" => Ok(NamespaceMode::Host),
        _ => Err(Unsupported::value(field, format!("'{mode}' is not one of host, private"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn apparmor_profiles_are_modes() {
        for (profile, mode) in [("", ""), ("unconfined", "disabled"), ("mine", "custom")] {
            let shown = AppArmor::of(profile).unwrap_or_default();
            assert_eq!(shown.mode, mode);
            assert_eq!(shown.into_model().unwrap(), profile);
        }
        for (mode, profile) in [("custom", ""), ("disabled", "mine"), ("other", "")] {
            assert!(AppArmor { mode: mode.into(), profile: profile.into() }.into_model().is_err(), "{mode}");
        }
    }
}
