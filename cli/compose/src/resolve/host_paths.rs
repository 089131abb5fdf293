//! Finds the bind mounts whose directory is created if it is missing.

use std::path::PathBuf;

use super::Profiles;
use crate::caller::Caller;
use crate::yaml::Node;

/// The source of a bind mount that is to be created if it is missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostPath {
    /// The full name of the service that mounts it.
    pub service: String,
    /// The absolute path.
    pub path: PathBuf,
}

/// For Compose, `create_host_path` is true by default, but only in a mount that has `bind`.
pub(crate) fn host_paths(root: &Node, profiles: &Profiles, caller: Caller<'_>) -> Vec<HostPath> {
    let mut found = Vec::new();
    for service in profiles.active(root) {
        for mount in service.value.list("volumes") {
            let options = mount.get("bind").filter(|_| mount.text_at("type") == Some("bind"));
            // A template has another value on each node.
            if let Some(source) = mount.text_at("source").filter(|source| !source.contains("{{"))
                && options.is_some_and(|options| options.text_at("create_host_path") != Some("false"))
            {
                found.push(HostPath { service: caller.full_name(&service.key), path: source.into() });
            }
        }
    }
    found
}
