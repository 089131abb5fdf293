//! Reads a file that describes devices. Does no I/O.

use serde::Deserialize;

use super::error::CdiError;

/// What a file says.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct CdiFile {
    /// The version of the format.
    pub(super) cdi_version: String,
    /// `vendor.com/class`.
    pub(super) kind: String,
    pub(super) devices: Vec<CdiDevice>,
    /// What every container with one of them gets once.
    pub(super) container_edits: Edits,
}

/// A device.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct CdiDevice {
    /// Its name within the kind.
    pub(super) name: String,
    /// What a container needs to use it.
    pub(super) container_edits: Edits,
}

/// Changes to a container.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Edits {
    /// `NAME=value`.
    pub(super) env: Vec<String>,
    pub(super) device_nodes: Vec<DeviceNode>,
    /// Files and directories of the host.
    pub(super) mounts: Vec<CdiMount>,
    /// Programs of the host that prepare the container.
    pub(super) hooks: Vec<CdiHook>,
    /// More groups of its first process.
    #[serde(rename = "additionalGids")]
    pub(super) additional_gids: Vec<u32>,
    /// Network devices that move into the container. Not supported.
    pub(super) net_devices: Vec<serde_json::Value>,
}

/// A device node.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct DeviceNode {
    /// Its path in the container.
    pub(super) path: String,
    /// Its path on the host, if that is another one.
    pub(super) host_path: String,
    /// Any of `r`, `w` and `m`; all if empty.
    pub(super) permissions: String,
}

/// A mount.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct CdiMount {
    /// The path on the host.
    pub(super) host_path: String,
    /// The path in the container.
    pub(super) container_path: String,
    /// `bind` if empty.
    #[serde(rename = "type")]
    pub(super) kind: String,
    /// Options of mount(8).
    pub(super) options: Vec<String>,
}

/// A program of the host that prepares the container.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct CdiHook {
    /// When it runs, in the OCI runtime specification's words.
    pub(super) hook_name: String,
    /// The program.
    pub(super) path: String,
    /// Its arguments, with its name as the first one.
    pub(super) args: Vec<String>,
    /// Its whole environment.
    pub(super) env: Vec<String>,
    /// Seconds after which it is killed.
    pub(super) timeout: Option<u64>,
}

impl CdiFile {
    /// Reads a file in YAML, or in JSON, which YAML includes.
    ///
    /// # Errors
    /// What is wrong with it.
    pub(super) fn read(text: &str) -> Result<Self, CdiError> {
        let file: Self = serde_yaml::from_str(text)?;
        if file.cdi_version.is_empty() {
            return Err(CdiError::NoVersion);
        }
        let is_kind = file
            .kind
            .split_once('/')
            .is_some_and(|(vendor, class)| is_name(vendor) && is_name(class) && !class.contains('/'));
        if !is_kind {
            return Err(CdiError::InvalidKind(file.kind));
        }
        match file.devices.iter().find(|device| !is_name(&device.name)) {
            Some(device) => Err(CdiError::InvalidName(device.name.clone())),
            None => Ok(file),
        }
    }
}

/// Names consist of letters, digits and a few signs, so that they cannot be mistaken for a path or a list.
fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-.:".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn yaml_and_json_are_read() {
        let yaml = "cdiVersion: 0.6.0\nkind: vendor.com/net\ndevices:\n- name: a\n  containerEdits:\n    env: [A=1]\n\
                    \x20   deviceNodes:\n    - path: /dev/a\n      permissions: rw\n";
        let file = CdiFile::read(yaml).unwrap();
        assert_eq!((file.kind.as_str(), file.devices[0].name.as_str()), ("vendor.com/net", "a"));
        assert_eq!(file.devices[0].container_edits.device_nodes[0].permissions, "rw");
        let json = "{\n\t\"cdiVersion\": \"0.5.0\",\n\t\"kind\": \"vendor.com/net\",\n\t\"containerEdits\": {\"hooks\":\n\
                    \t[{\"hookName\": \"createContainer\", \"path\": \"/bin/x\"}]}}";
        assert_eq!(CdiFile::read(json).unwrap().container_edits.hooks[0].path, "/bin/x");
    }

    #[test]
    fn mistakes_are_named() {
        for (text, reported) in [
            ("kind: a/b", "cdiVersion is missing"),
            ("cdiVersion: 0.6.0\nkind: gpu", "kind: 'gpu' is not"),
            ("cdiVersion: 0.6.0\nkind: a/b\ndevices: [{name: 'x y'}]", "devices: 'x y' is not a name"),
            ("cdiVersion: 0.6.0\nkind: [", ""),
        ] {
            let refused = CdiFile::read(text).unwrap_err().to_string();
            assert!(refused.starts_with(reported), "{refused}");
        }
    }
}
