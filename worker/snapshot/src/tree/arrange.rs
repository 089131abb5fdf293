//! Makes the directories of a copy match a listing.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{CStr, OsStr};
use std::io;
use std::os::fd::AsFd;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use rustix::fs::{AtFlags, CWD, FileType, Mode, linkat, mkdirat, statat};
use rustix::io::Errno;
use skep_files::{Cursor, sorted_names};

use super::{Changes, Directory, Flush, Listing, Navigator, Pool};
use crate::Result;
use crate::error::ActionContext;

/// Puts the nodes of a filled pool in their places below `trees`, and removes what the listing does not have. It can be
/// repeated from any point. Returns what has to be synced.
pub(crate) fn arrange(trees: &Path, listing: &Listing, changes: &Changes, pool: &Pool) -> Result<Flush> {
    let mut flush = Flush::default();
    pool.complete(listing, changes, &mut flush)?;
    let mut below: BTreeMap<Option<usize>, BTreeSet<&CStr>> = BTreeMap::new();
    for directory in &listing.directories {
        if directory.parent.is_none_or(|parent| changes.directories.contains(&parent)) {
            below.entry(directory.parent).or_default().insert(&directory.name);
        }
    }
    let roots = below.remove(&None).unwrap_or_default();
    let top = Cursor::open(CWD, trees).and_then(|top| subdirectories(&top, &roots, |_| false));
    top.doing(|| format!("change {}", trees.display()))?;
    flush.add_path(trees)?;
    let mut navigator = Navigator::new(listing.roots_in(trees));
    for index in changes.directories.iter().copied() {
        let directory = &listing.directories[index];
        let changed = navigator.go(&listing.directories, index).and_then(|cursor| {
            let is_file = |name: &CStr| directory.node_named(name).is_some();
            subdirectories(cursor, &below.remove(&Some(index)).unwrap_or_default(), is_file)?;
            link_files(cursor, directory, changes, pool)?;
            directory.attributes.apply(cursor, c".", false)?;
            cursor.as_fd().try_clone_to_owned()
        });
        flush.add(changed.doing(|| format!("change the copy of {}", listing.show_directory(index)))?);
    }
    Ok(flush)
}

/// Creates the wanted subdirectories, and removes everything else that is not one of the files.
fn subdirectories(
    cursor: &Cursor,
    wanted: &BTreeSet<&CStr>,
    is_file: impl Fn(&CStr) -> bool,
) -> io::Result<()> {
    for name in
        sorted_names(cursor)?.iter().filter(|name| !is_file(name) && !wanted.contains(name.as_c_str()))
    {
        remove(cursor, name)?;
    }
    for name in wanted {
        match statat(cursor, *name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(found) if FileType::from_raw_mode(found.st_mode) == FileType::Directory => continue,
            Err(Errno::NOENT) => {}
            _ => remove(cursor, name)?,
        }
        mkdirat(cursor, *name, Mode::RWXU)?;
    }
    Ok(())
}

fn link_files(cursor: &Cursor, directory: &Directory, changes: &Changes, pool: &Pool) -> io::Result<()> {
    for (name, node) in directory.files.iter().filter(|(_, node)| changes.nodes.contains(node)) {
        let (pooled, own) = (Pool::name(*node), AtFlags::SYMLINK_NOFOLLOW);
        match statat(cursor, name, own) {
            Ok(found) if found.st_ino == statat(pool, &pooled, own)?.st_ino => continue,
            Err(Errno::NOENT) => {}
            _ => remove(cursor, name)?,
        }
        linkat(pool, &pooled, cursor, name, AtFlags::empty())?;
    }
    Ok(())
}

fn remove(cursor: &Cursor, name: &CStr) -> io::Result<()> {
    skep_files::remove_at(cursor, OsStr::from_bytes(name.to_bytes()))
}
