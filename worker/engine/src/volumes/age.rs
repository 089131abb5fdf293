//! Tells whether a container has found a volume empty, and has filled it itself, and whether it still writes there.
//!
//! The identity of data cannot say that: it stays when somebody empties a directory in place.

use std::io;
use std::path::Path;

use rustix::fs::{AtFlags, CWD, FileType, Statx, StatxFlags, StatxTimestamp, fstat, statx};
use rustix::io::Errno;
use skep_files::{Cursor, Walk, WalkEvent};

/// When the files of a tree were made. Empty and hidden files do not count, since `.gitignore` and the like outlast `rm -r data/*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileAge {
    NoFiles,
    AllNew { last_write_ns: u64 },
    SomeOld,
    Unknown,
}

fn nanoseconds(time: StatxTimestamp) -> u64 {
    u64::try_from(i128::from(time.tv_sec) * 1_000_000_000 + i128::from(time.tv_nsec)).unwrap_or_default()
}

/// Files are new if they were made after this time. Blocks.
pub(crate) fn file_age(directory: &Path, since_ns: u64) -> io::Result<FileAge> {
    // With the dot, the directory itself may be a link.
    let mut walk = Walk::new(Cursor::open(CWD, directory.join("."))?)?;
    let device = fstat(walk.here())?.st_dev;
    let mut last_write = None;
    while let Some(step) = walk.step()? {
        match step {
            WalkEvent::File(name) if !name.as_bytes().starts_with(b".") => {
                let wanted = StatxFlags::BASIC_STATS | StatxFlags::BTIME;
                let found = match statx(walk.here(), &name, AtFlags::SYMLINK_NOFOLLOW, wanted) {
                    Err(Errno::NOENT) => continue,
                    found => found?,
                };
                if FileType::from_raw_mode(found.stx_mode.into()) != FileType::RegularFile
                    || found.stx_size == 0
                {
                    continue;
                }
                // Not every file system records when a file was made: see statx(2).
                let has_birth_time = found.stx_mask & StatxFlags::BTIME.bits() != 0;
                let made = if has_birth_time { found.stx_btime } else { found.stx_ctime };
                if nanoseconds(made) < since_ns {
                    return Ok(FileAge::SomeOld);
                }
                // A copy may keep the modification times of its source.
                last_write = last_write.max(Some(nanoseconds(found.stx_ctime)));
            }
            WalkEvent::Entered(_) if fstat(walk.here())?.st_dev != device => walk.skip(),
            WalkEvent::File(_) | WalkEvent::Entered(_) | WalkEvent::Left(_) => {}
        }
    }
    Ok(last_write.map_or(FileAge::NoFiles, |last_write_ns| FileAge::AllNew { last_write_ns }))
}

/// Whether a file of a tree was written, made or deleted after this time. A change of owner or mode, as many images make at each
/// start, does not count. Blocks.
pub(crate) fn is_modified(directory: &Path, since_ns: u64) -> io::Result<bool> {
    let mut walk = Walk::new(Cursor::open(CWD, directory.join("."))?)?;
    let device = fstat(walk.here())?.st_dev;
    let is_newer = |found: Statx| nanoseconds(found.stx_mtime) >= since_ns;
    let own_times = |walk: &Walk| statx(walk.here(), "", AtFlags::EMPTY_PATH, StatxFlags::MTIME);
    let mut is_modified = is_newer(own_times(&walk)?);
    while !is_modified && let Some(step) = walk.step()? {
        match step {
            WalkEvent::File(name) => {
                // One that is gone has just been deleted.
                let found = statx(walk.here(), &name, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::MTIME);
                is_modified = found.ok().is_none_or(is_newer);
            }
            WalkEvent::Entered(_) if fstat(walk.here())?.st_dev != device => walk.skip(),
            WalkEvent::Entered(_) => is_modified = is_newer(own_times(&walk)?),
            WalkEvent::Left(_) => {}
        }
    }
    Ok(is_modified)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    #[test]
    fn a_write_or_a_deletion_is_a_modification_and_a_new_mode_is_none() {
        let home = tempfile::tempdir().unwrap();
        let (inner, file) = (home.path().join("base"), home.path().join("base/rows"));
        fs::create_dir(&inner).unwrap();
        fs::write(&file, "old").unwrap();
        let after = |change: &dyn Fn()| {
            for path in [home.path(), &inner, &file] {
                fs::File::open(path).unwrap().set_modified(UNIX_EPOCH).unwrap();
            }
            change();
            is_modified(home.path(), 1).unwrap()
        };
        assert!(!after(&|| fs::set_permissions(&file, fs::metadata(&inner).unwrap().permissions()).unwrap()));
        assert!(after(&|| fs::write(&file, "new").unwrap()));
        assert!(after(&|| fs::remove_file(&file).unwrap()));
    }

    #[test]
    fn a_directory_that_was_emptied_in_place_has_new_data() {
        let home = tempfile::tempdir().unwrap();
        let write = |name: &str| fs::write(home.path().join(name), "rows").unwrap();
        fs::create_dir(home.path().join("base")).unwrap();
        write(".gitignore");
        assert_eq!(file_age(home.path(), 0).unwrap(), FileAge::NoFiles);
        write("base/old");
        let since = u64::try_from(UNIX_EPOCH.elapsed().unwrap().as_nanos()).unwrap();
        // The kernel's clock for files lags.
        std::thread::sleep(Duration::from_millis(50));
        write("base/new");
        assert_eq!(file_age(home.path(), since).unwrap(), FileAge::SomeOld);
        fs::remove_file(home.path().join("base/old")).unwrap();
        let age = file_age(home.path(), since).unwrap();
        assert!(matches!(age, FileAge::AllNew { last_write_ns } if last_write_ns > since), "{age:?}");
    }
}
