//! Refuses a data directory that was copied while containers still wrote to the former one. Those writes would be lost.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use skep_files::PathWalk;
use skep_node_base::config::directories::Directories;
use skep_node_base::error::DaemonError;

const ADVICE: &str = "Go back to that directory, and follow \"Move the data directory\" in docs/daemon.md";

pub(super) fn refuse_moved_data(directories: &Directories) -> Result<(), DaemonError> {
    refuse_running_containers(&directories.exec_root, &directories.instance())?;
    refuse_outdated_copy(directories)
}

/// `instance` is made from the daemon's directories. A keeper has that of the daemon which started it in its arguments.
fn refuse_running_containers(exec_root: &Path, instance: &str) -> Result<(), DaemonError> {
    let Ok(pid) = fs::read_to_string(exec_root.join("keeper.pid")) else { return Ok(()) };
    let pid = pid.trim();
    let line = fs::read_to_string(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let value_of = |flag| line.split('\0').skip_while(|word| *word != flag).nth(1);
    // The file may have outlasted its process.
    let is_our_keeper =
        value_of("--socket").is_some_and(|socket| Path::new(socket).parent() == Some(exec_root));
    if !is_our_keeper || value_of("--cgroup-parent").is_none_or(|group| group.ends_with(instance)) {
        return Ok(());
    }
    Err(DaemonError::Option(format!(
        "the data directory has changed, but the containers of the former one still run (process {pid} keeps them). {ADVICE}"
    )))
}

/// After a reboot, no container is left to give the move away. So the data directory notes its own path, and at its first start
/// in another place it is compared with what is left in the former one.
fn refuse_outdated_copy(directories: &Directories) -> Result<(), DaemonError> {
    let Directories { data_root, exec_root } = directories;
    let file = directories.location();
    let noted = fs::read_to_string(&file).unwrap_or_default();
    // A copy with another directory for its sockets is for a second daemon, and goes its own way.
    let same_daemon = format!("{}\n", exec_root.display());
    let location = format!("{same_daemon}{}", data_root.display());
    if noted == location {
        return Ok(());
    }
    if let Some(former) = noted.strip_prefix(&same_daemon)
        && let Some(newer) = newer_file(&Path::new(former).join("volumes"), &data_root.join("volumes"))
    {
        return Err(DaemonError::Option(format!(
            "the data directory has changed, but {former} has newer data than this copy of it, such as {}. {ADVICE}. To go on \
             without that data, remove {}",
            newer.display(),
            file.display()
        )));
    }
    if let Err(error) = skep_files::replace(&file, location.as_bytes()) {
        tracing::warn!(%error, "cannot note the path of the data directory");
    }
    Ok(())
}

/// A file of the original that the copy lacks, or has from an earlier time. Only whole seconds count, because tar drops the rest.
fn newer_file(original: &Path, copy: &Path) -> Option<PathBuf> {
    let mut walk = PathWalk::new(original, copy);
    while let Some(entry) = walk.step() {
        let Ok(found) = entry.path.symlink_metadata() else { continue };
        let is_copied = entry.name.symlink_metadata().is_ok_and(|copied| copied.mtime() >= found.mtime());
        if found.is_file() && !is_copied {
            return Some(entry.path);
        }
        if found.is_dir() {
            // The former disk may be failing, and that may be the reason for the move.
            let _ = walk.enter(&entry);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use super::*;

    #[test]
    fn a_copy_is_refused_until_it_has_what_was_written_to_the_former_directory() {
        let host = tempfile::tempdir().unwrap();
        let [former, moved] = ["former", "moved"]
            .map(|name| Directories::open(&host.path().join(name), &host.path().join("run")).unwrap());
        let rows = |directories: &Directories| directories.data_root.join("volumes/rows");
        refuse_moved_data(&former).unwrap();
        fs::copy(former.location(), moved.location()).unwrap();
        fs::write(rows(&former), "one two").unwrap();
        assert!(refuse_moved_data(&moved).unwrap_err().to_string().contains("former/volumes/rows"));
        fs::File::create(rows(&moved)).unwrap().set_modified(UNIX_EPOCH).unwrap();
        assert!(refuse_moved_data(&moved).is_err());
        fs::copy(rows(&former), rows(&moved)).unwrap();
        refuse_moved_data(&moved).unwrap();
        fs::remove_file(rows(&moved)).unwrap();
        assert!(refuse_moved_data(&moved).is_ok(), "it is compared only once");
    }
}
