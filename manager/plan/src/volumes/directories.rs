//! Decides which directories of a host move with their tasks: those of a project, which nothing else has a claim to.

use std::path::Path;

use skep_model::{MountRole, Volume};
use skep_store::View;

use super::groups::is_single_file;
use super::slot::{service_of, user_of};

/// The role of the mount through which the record's service has the data.
pub(super) fn role_of(view: &View, record: &Volume) -> Option<MountRole> {
    let service = service_of(view, record)?;
    Some(service.spec.role_of(service.spec.mount_of(service.id, record)?))
}

/// Whether the record stands for a path outside the project that its service still mounts.
pub fn is_host_path(view: &View, record: &Volume) -> bool {
    role_of(view, record) == Some(MountRole::HostPath)
}

/// Why this directory of the record's node cannot move, as the end of a sentence about it. None if it can.
pub fn why_directory_stays(view: &View, record: &Volume, directory: &str) -> Option<String> {
    let directory = Path::new(directory);
    let mut used = view.data_records().filter(|other| {
        let theirs = Path::new(&other.directory);
        let overlaps =
            theirs.is_absolute() && (theirs.starts_with(directory) || directory.starts_with(theirs));
        other.node == record.node && (overlaps || other.name == record.name) && user_of(view, other).is_some()
    });
    if role_of(view, record) != Some(MountRole::ProjectPath) {
        return Some("Skep moves only the directories of a project".into());
    }
    if is_single_file(view, record) {
        return Some("Skep moves no single file".into());
    }
    let other =
        used.find(|other| other.name != record.name || role_of(view, other) != Some(MountRole::ProjectPath))?;
    Some(format!("{} has data in {} too", other.user_name(), other.directory))
}
