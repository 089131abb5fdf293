//! Walks, empties and removes trees of control groups.
//!
//! Only directories count here. `skep_files::PathWalk` would need a system call for each of a group's many files to
//! find them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Hierarchies;

/// Directories below `path`, children before parents, `path` last.
pub(super) fn depth_first(path: &Path) -> Vec<PathBuf> {
    let (mut list, mut waiting) = (Vec::new(), vec![path.to_owned()]);
    while let Some(group) = waiting.pop() {
        let Ok(entries) = fs::read_dir(&group) else { continue };
        let children = entries.flatten().filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
        waiting.extend(children.map(|entry| entry.path()));
        list.push(group);
    }
    list.reverse();
    list
}

/// Processes in `path` and below it; those that this process's pid namespace does not show are left out.
pub(super) fn processes(path: &Path) -> Vec<i32> {
    let read = |group: PathBuf| fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default();
    let texts: Vec<String> = depth_first(path).into_iter().map(read).collect();
    texts.iter().flat_map(|t| t.lines()).filter_map(|line| line.parse().ok()).filter(|pid| *pid > 0).collect()
}

/// Kills everything in `path` and below it, even if frozen; returns whether there was any process.
pub(super) fn kill(path: &Path) -> bool {
    if fs::write(path.join("cgroup.kill"), "1").is_ok() {
        let events = fs::read_to_string(path.join("cgroup.events")).unwrap_or_default();
        return events.lines().any(|line| line == "populated 1");
    }
    let found = processes(path);
    for pid in &found {
        let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(*pid), nix::sys::signal::Signal::SIGKILL);
    }
    for group in depth_first(path) {
        let _ = fs::write(group.join("freezer.state"), "THAWED");
    }
    !found.is_empty()
}

/// Removes `path` and everything below it; a group that does not exist is not an error.
pub(super) fn remove(path: &Path) -> io::Result<()> {
    match fs::remove_dir(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Ok(()) => return Ok(()),
        Err(_) => {}
    }
    for group in depth_first(path) {
        match fs::remove_dir(&group) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

/// Creates a group and its parents. Retries, because another keeper that ends may remove an empty parent
/// meanwhile.
pub(super) fn create(path: &Path) -> io::Result<()> {
    const TRIES: usize = 20;
    for _ in 1..TRIES {
        match fs::create_dir_all(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            made => return made,
        }
    }
    fs::create_dir_all(path)
}

/// Removes a keeper's own group and those parents that are then empty.
pub(crate) fn remove_parents(hierarchies: &Hierarchies, parent: &str) {
    for root in hierarchies.roots() {
        // The groups that containers have shared. Those with processes stay.
        let _ = remove(&root.join(parent));
        let own = Path::new(parent).ancestors().take_while(|path| !path.as_os_str().is_empty());
        for path in own {
            match fs::remove_dir(root.join(path)) {
                // It may contain groups of others.
                Err(error) if error.kind() != io::ErrorKind::NotFound => break,
                _ => {}
            }
        }
    }
}

/// Kills and removes every group under `parent` in every hierarchy, which are left over from a killed keeper.
/// Waits at most `patience`; returns the groups that could not be removed.
pub(crate) fn remove_children(hierarchies: &Hierarchies, parent: &str, patience: Duration) -> Vec<PathBuf> {
    const PAUSE: Duration = Duration::from_millis(5);
    let mut waited = Duration::ZERO;
    loop {
        let mut left = Vec::new();
        for root in hierarchies.roots() {
            let entries = fs::read_dir(root.join(parent)).into_iter().flatten().flatten();
            let children: Vec<PathBuf> =
                entries.filter(|e| e.file_type().is_ok_and(|t| t.is_dir())).map(|e| e.path()).collect();
            for child in children {
                let populated = kill(&child);
                if populated || remove(&child).is_err() {
                    left.push(child);
                }
            }
        }
        if left.is_empty() || waited >= patience {
            return left;
        }
        std::thread::sleep(PAUSE);
        waited += PAUSE;
    }
}
