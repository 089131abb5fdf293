//! Copies files on this machine, for mounts.

use std::fs::{self, File, FileTimes, Permissions};
use std::os::unix::fs::{PermissionsExt, chown, lchown, symlink};
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use skep_dockerfile::Access;

use crate::BuildError;
use crate::entry::{EntryKind, TreeEntry};
use crate::tree::SelectedFiles;

/// Copies what was selected to a path where nothing is yet.
pub(crate) fn write(selected: &SelectedFiles, path: &Path, owners: bool) -> Result<(), BuildError> {
    let place = |entry: &TreeEntry| match entry.name.as_os_str().is_empty() {
        true => path.to_owned(),
        false => path.join(&entry.name),
    };
    for entry in &selected.entries {
        let to = place(entry);
        copy(entry, &to, owners).map_err(BuildError::file("copy", &entry.path))?;
    }
    // Last and from the inside out, because a directory may forbid to write to it.
    for entry in selected.entries.iter().rev().filter(|entry| entry.is_directory()) {
        let to = place(entry);
        fs::set_permissions(&to, Permissions::from_mode(entry.look.mode))
            .map_err(BuildError::file("change", &to))?;
    }
    Ok(())
}

fn copy(entry: &TreeEntry, to: &Path, owners: bool) -> std::io::Result<()> {
    match &entry.kind {
        EntryKind::Directory => fs::create_dir(to)?,
        EntryKind::Link(target) => symlink(target, to)?,
        EntryKind::File => {
            fs::copy(&entry.path, to)?;
            let time = UNIX_EPOCH + Duration::from_secs(entry.look.time);
            // Who can't write to the file keeps the new time.
            if let Ok(file) = File::options().append(true).open(to) {
                file.set_times(FileTimes::new().set_modified(time))?;
            }
        }
    }
    if owners {
        lchown(to, Some(entry.look.uid), Some(entry.look.gid))?;
        if entry.kind == EntryKind::File {
            // A new owner takes some bits away.
            fs::set_permissions(to, Permissions::from_mode(entry.look.mode))?;
        }
    }
    Ok(())
}

/// Makes a directory if it is missing, and gives it its mode and owner.
pub(crate) fn dir(path: &Path, access: Access) -> Result<(), BuildError> {
    fs::create_dir_all(path)
        .and_then(|()| match (access.uid, access.gid) {
            (0, 0) => Ok(()),
            (uid, gid) => chown(path, Some(uid), Some(gid)),
        })
        .and_then(|()| fs::set_permissions(path, Permissions::from_mode(access.mode)))
        .map_err(BuildError::file("make", path))
}
