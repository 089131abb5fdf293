//! Validation of mounts and volumes.

use std::collections::BTreeSet;

use crate::template::is_template;
use crate::{Invalid, Labels, Mount, MountKind, ProjectFile, Recursion, VolumeMount};

/// The options of a tmpfs that have a value.
const TMPFS_VALUES: [&str; 7] = ["size", "mode", "uid", "gid", "nr_inodes", "nr_blocks", "mpol"];
/// Those that have none, separated by spaces.
const TMPFS_FLAGS: &str = "defaults ro rw exec noexec suid nosuid dev nodev sync async dirsync mand nomand atime noatime \
                           diratime nodiratime relatime norelatime strictatime nostrictatime private rprivate noswap";

/// Checks each mount, and that no two have the same target.
pub(super) fn validate_mounts(mounts: &[Mount]) -> Result<(), Invalid> {
    let mut targets = BTreeSet::new();
    for (index, mount) in mounts.iter().enumerate() {
        validate_mount(mount).map_err(|error| error.within(&format!("mounts[{index}]")))?;
        if !targets.insert(mount.target.trim_end_matches('/')) {
            let reason = format!("duplicate mount point: {}", mount.target);
            return Err(Invalid::new(format!("mounts[{index}].target"), reason));
        }
    }
    Ok(())
}

/// The images must be named by their ids, so that what a caller may use is decided once.
pub(super) fn validate_project_files(files: &[ProjectFile]) -> Result<(), Invalid> {
    let mut targets = BTreeSet::new();
    for (index, ProjectFile { target, image, .. }) in files.iter().enumerate() {
        let field = |name: &str| format!("project_files[{index}].{name}");
        validate_mount_target(&field("target"), target)?;
        if !targets.insert(target.trim_end_matches('/')) {
            return Err(Invalid::new(field("target"), format!("duplicate mount point: {target}")));
        }
        let id = image.strip_prefix(ProjectFile::REPOSITORY).and_then(|rest| rest.strip_prefix("@sha256:"));
        if !id.is_some_and(|id| id.len() == 64 && id.bytes().all(|digit| digit.is_ascii_hexdigit())) {
            let reason = format!("'{image}' is not {}@sha256:ID", ProjectFile::REPOSITORY);
            return Err(Invalid::new(field("image"), reason));
        }
    }
    Ok(())
}

fn validate_mount(mount: &Mount) -> Result<(), Invalid> {
    validate_mount_target("target", &mount.target)?;
    match &mount.kind {
        MountKind::Bind { source, .. } if !is_absolute(source) && !is_template(source) => {
            Err(Invalid::new("source", format!("'{source}' is not an absolute path on the node")))
        }
        MountKind::Bind { recursion: Recursion::Writable | Recursion::ReadOnly, .. } if !mount.read_only => {
            let reason = "this option needs a read-only mount";
            Err(Invalid::new("recursion", reason))
        }
        MountKind::Volume(volume) => validate_volume(volume),
        MountKind::Tmpfs { mode: Some(mode), .. } if *mode > 0o7777 => {
            Err(Invalid::new("mode", format!("'{mode:o}' is not a file mode like 1777")))
        }
        MountKind::Tmpfs { options, .. } => {
            options.iter().try_for_each(|option| validate_tmpfs_option(option))
        }
        MountKind::Bind { .. } => Ok(()),
    }
}

/// Accepts the flags of mount(8) and the options of tmpfs(5) that Docker accepts. The kernel checks their values.
fn validate_tmpfs_option(option: &str) -> Result<(), Invalid> {
    let is_known = match option.split_once('=') {
        Some((name, value)) => {
            TMPFS_VALUES.contains(&name) && !value.is_empty() && value.chars().all(|c| c.is_ascii_graphic())
        }
        None => TMPFS_FLAGS.split(' ').any(|flag| flag == option),
    };
    if is_known {
        return Ok(());
    }
    let reason = format!(
        "'{option}' is not an option of a tmpfs: use flags like exec and noatime, or {}=",
        TMPFS_VALUES.join("=, ")
    );
    Err(Invalid::new("options", reason))
}

/// Checks the target path of a mount.
///
/// # Errors
/// If it is not an absolute path below /.
pub fn validate_mount_target(field: &str, target: &str) -> Result<(), Invalid> {
    if !is_absolute(target) || target.trim_end_matches('/').is_empty() {
        return Err(Invalid::new(field, format!("'{target}' is not an absolute path below /")));
    }
    Ok(())
}

fn is_absolute(path: &str) -> bool {
    path.starts_with('/') && !path.contains('\0')
}

fn validate_volume(volume: &VolumeMount) -> Result<(), Invalid> {
    // Only the driver itself knows its names and options. Tasks wait for a node that has the driver.
    if matches!(volume.driver.as_str(), "" | "local") {
        if !volume.name.is_empty() && !is_template(&volume.name) {
            validate_volume_name("source", &volume.name)?;
        }
        validate_volume_options("options", &volume.options)?;
    }
    validate_subpath(&volume.subpath, "volume")
}

/// Checks the part of a volume or an image that is mounted.
pub(super) fn validate_subpath(subpath: &str, of: &str) -> Result<(), Invalid> {
    let path = std::path::Path::new(subpath);
    let leaves = path.components().any(|part| !matches!(part, std::path::Component::Normal(_)));
    if leaves || subpath.contains('\0') {
        let reason = format!("'{subpath}' is not a relative path that stays inside the {of}");
        return Err(Invalid::new("subpath", reason));
    }
    Ok(())
}

/// Checks a volume's name. The message is Docker's.
///
/// # Errors
/// An error for the field `path`, with what to change.
pub fn validate_volume_name(path: &str, name: &str) -> Result<(), Invalid> {
    let inner = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '-');
    let begins = name.chars().next().is_some_and(|c| c.is_ascii_alphanumeric());
    if begins && name.len() <= 255 && name.chars().all(inner) {
        return Ok(());
    }
    let reason = format!(
        "\"{name}\" includes invalid characters for a local volume name, only \"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed, at \
         most 255 of them. If you intended to pass a host directory, use absolute path"
    );
    Err(Invalid::new(path, reason))
}

/// Checks the options of a volume with the driver `local`. The messages are Docker's.
///
/// # Errors
/// An error for the field `path`, with what to change.
pub fn validate_volume_options(path: &str, options: &Labels) -> Result<(), Invalid> {
    let known = ["type", "device", "o"];
    if let Some(key) = options.keys().find(|key| !known.contains(&key.as_str())) {
        return Err(Invalid::new(
            path,
            format!("invalid option: \"{key}\": a local volume has type, device and o"),
        ));
    }
    match ["device", "type"].into_iter().find(|key| !options.contains_key(*key)) {
        Some(key) if !options.is_empty() => {
            Err(Invalid::new(path, format!("missing required option: \"{key}\"")))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mounts_that_cannot_work_are_refused() {
        let bind = |target: &str, source: &str| Mount {
            target: target.into(),
            kind: MountKind::bind(source),
            read_only: false,
        };
        let volume =
            |volume| Mount { target: "/d".into(), kind: MountKind::Volume(volume), read_only: false };
        let named = |name: &str| VolumeMount { name: name.into(), ..VolumeMount::default() };
        assert_eq!(validate_mounts(&[bind("/a", "/x"), bind("/b", "/x{{.Task.Slot}}")]), Ok(()));
        for good in [named(""), named("data.1"), named("d-{{.Task.Slot}}")] {
            assert_eq!(validate_mounts(&[volume(good)]), Ok(()));
        }
        let options = [("x".to_owned(), "y".to_owned())].into();
        let foreign = VolumeMount { driver: "rexray/ebs".into(), options, ..named("pool/data") };
        assert_eq!(validate_mounts(&[volume(foreign)]), Ok(()));
        let below = |subpath: &str| VolumeMount { subpath: subpath.into(), ..named("data") };
        assert_eq!(validate_mounts(&[volume(below("a/b"))]), Ok(()));
        for bad in [
            vec![bind("/a", "/x"), bind("/a/", "/y")],
            vec![bind("/", "/x")],
            vec![bind("/a", "x")],
            vec![volume(named("a b"))],
            vec![volume(named("-x"))],
            vec![volume(below("../x"))],
            vec![volume(below("/x"))],
            vec![volume(VolumeMount {
                options: [("o".to_owned(), "ro".to_owned())].into(),
                ..named("data")
            })],
            vec![volume(VolumeMount { options: [("x".to_owned(), "y".to_owned())].into(), ..named("data") })],
            vec![Mount {
                target: "/t".into(),
                kind: MountKind::Tmpfs { size_bytes: None, mode: Some(0o10000), options: Vec::new() },
                read_only: false,
            }],
        ] {
            assert!(validate_mounts(&bad).is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_tmpfs_takes_the_options_of_mount() {
        for good in ["exec", "noatime", "uid=1000", "size=10%", "nr_inodes=4k"] {
            assert_eq!(validate_tmpfs_option(good), Ok(()));
        }
        for bad in ["", "colour", "uid", "uid=", "exec=1", "uid=1 2"] {
            assert!(validate_tmpfs_option(bad).is_err(), "{bad}");
        }
    }
}
