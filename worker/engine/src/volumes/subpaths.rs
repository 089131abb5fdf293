//! Creates the part of a volume that a mount asks for ([`NewSubpath`]).

use std::ffi::OsStr;
use std::io;
use std::os::fd::OwnedFd;
use std::path::{Component, Path};

use rustix::fs::{CWD, Gid, Mode, OFlags, Uid, fchmod, fchown, mkdirat, openat};
use rustix::io::Errno;
use skep_model::NewSubpath;

const DIRECTORY: OFlags = OFlags::DIRECTORY.union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);

/// Leaves alone what exists. Tasks can put links into the volume, so none is followed. Blocks.
pub(super) fn create_subpath(data: &Path, subpath: &Path, new: NewSubpath) -> io::Result<()> {
    let names = subpath.components().filter(|part| matches!(part, Component::Normal(_)));
    let names: Vec<&OsStr> = names.map(Component::as_os_str).collect();
    let Some((last, parents)) = names.split_last() else { return Ok(()) };
    let mut directory = openat(CWD, data, DIRECTORY, Mode::empty())?;
    for name in parents {
        create(&directory, name, NewSubpath::DIRECTORY)?;
        directory = match openat(&directory, *name, DIRECTORY, Mode::empty()) {
            // The mount follows a link inside the volume, and fails if nothing is at its end.
            Err(Errno::LOOP | Errno::NOTDIR) => return Ok(()),
            opened => opened?,
        };
    }
    create(&directory, last, new)
}

fn create(parent: &OwnedFd, name: &OsStr, new: NewSubpath) -> io::Result<()> {
    let mode = Mode::from_raw_mode(new.mode);
    let created = if new.is_file {
        openat(parent, name, OFlags::CREATE | OFlags::EXCL | OFlags::WRONLY | OFlags::CLOEXEC, mode)
    } else {
        mkdirat(parent, name, mode).and_then(|()| openat(parent, name, DIRECTORY, Mode::empty()))
    };
    match created {
        Err(Errno::EXIST) => Ok(()),
        created => set_owner_and_mode(&created?, (new.uid, new.gid), mode),
    }
}

pub(super) fn set_owner_and_mode(file: &OwnedFd, (uid, gid): (u32, u32), mode: Mode) -> io::Result<()> {
    // To the kernel, the highest id means "as it is".
    let is_id = |id: &u32| *id != u32::MAX;
    fchown(file, Some(uid).filter(is_id).map(Uid::from_raw), Some(gid).filter(is_id).map(Gid::from_raw))?;
    Ok(fchmod(file, mode)?)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, symlink};

    use super::*;

    #[test]
    fn what_is_missing_is_created_once_and_never_through_a_link() {
        let (volume, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let own = volume.path().metadata().unwrap();
        let file = NewSubpath { is_file: true, mode: 0o600, uid: own.uid(), gid: own.gid() };
        let create = |subpath: &str| create_subpath(volume.path(), Path::new(subpath), file).unwrap();
        create("acme.json");
        let created = volume.path().join("acme.json");
        assert_eq!(created.metadata().unwrap().mode(), 0o100_600);
        fs::write(&created, "keys").unwrap();
        create("acme.json");
        assert_eq!(fs::read_to_string(&created).unwrap(), "keys");

        symlink(outside.path(), volume.path().join("link")).unwrap();
        symlink(outside.path().join("new"), volume.path().join("dangling")).unwrap();
        ["link/new", "dangling"].into_iter().for_each(create);
        assert_eq!(outside.path().read_dir().unwrap().count(), 0);
    }
}
