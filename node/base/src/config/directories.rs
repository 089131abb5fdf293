//! The daemon's directories and their permissions.

use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use nix::mount::{MntFlags, umount2};
use sha2::{Digest, Sha256};

use crate::error::DaemonError;

/// For directories that only root may enter: layers contain set-user-ID programs and device nodes, and records
/// and logs contain private data.
const CLOSED: u32 = 0o700;
/// For directories that others must pass through to reach the daemon's socket.
const PASSABLE: u32 = 0o711;
/// Our own directories in the data directory.
const PARTS: [&str; 5] = ["node", "raft", "images", "containers", "volumes"];

/// More of them, which exist once they are needed.
const LATER_PARTS: [&str; 6] = ["networks", "builds", "usage", "proxy", "logs", "events"];
const KEYS: &str = "swarm.keys";
const FIREWALL: &str = "firewall";

/// The daemon's directories.
#[derive(Clone, Debug)]
pub struct Directories {
    pub data_root: PathBuf,
    pub exec_root: PathBuf,
}

impl Directories {
    /// Creates both directories, and restricts the data directory to root, also if it exists already. The
    /// paths are absolute from here on.
    pub fn open(data_root: &Path, exec_root: &Path) -> Result<Self, DaemonError> {
        let open = |path: &Path, mode: u32| {
            make(path, mode).and_then(|()| fs::canonicalize(path)).map_err(DaemonError::file("create", path))
        };
        let own = Self { data_root: open(data_root, CLOSED)?, exec_root: open(exec_root, PASSABLE)? };
        for part in PARTS.map(|name| own.data_root.join(name)) {
            make(&part, CLOSED).and_then(|()| close(&part)).map_err(DaemonError::file("close", &part))?;
        }
        for part in LATER_PARTS.map(|name| own.data_root.join(name)) {
            ignore_missing(close(&part)).map_err(DaemonError::file("close", &part))?;
        }
        if own.is_ours_alone().map_err(DaemonError::file("read", &own.data_root))? {
            close(&own.data_root).map_err(DaemonError::file("close", &own.data_root))?;
        }
        Ok(own)
    }

    /// Whether the data directory has no directories of others. It may be the root of a disk, to which other
    /// users need access.
    fn is_ours_alone(&self) -> io::Result<bool> {
        for entry in fs::read_dir(&self.data_root)? {
            let entry = entry?;
            let name = entry.file_name();
            let ours = PARTS.iter().chain(&LATER_PARTS).any(|part| name == *part) || name == "lost+found";
            if !ours && entry.file_type()?.is_dir() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Removes what is ours in the data directory, and the directory if nothing else is in it.
    pub fn remove_data(&self) -> Result<(), DaemonError> {
        for part in PARTS.iter().chain(&LATER_PARTS) {
            remove(&self.data_root.join(part))?;
        }
        let sign_of_life = self.data_root.join(skep_engine::SIGN_OF_LIFE);
        let files = [
            self.keys(),
            self.firewall(),
            self.audit_position(),
            self.membership(),
            self.location(),
            sign_of_life,
        ];
        for file in files.into_iter().flat_map(|file| [skep_files::temporary_path(&file), file]) {
            ignore_missing(fs::remove_file(&file)).map_err(DaemonError::file("remove", &file))?;
        }
        if let Err(error) = fs::remove_dir(&self.data_root) {
            tracing::warn!(path = %self.data_root.display(), %error, "the data directory itself stays");
        }
        Ok(())
    }

    /// A name that distinguishes this daemon from others on the same machine.
    pub fn instance(&self) -> String {
        let text = format!("{} {}", self.data_root.display(), self.exec_root.display());
        hex::encode(&Sha256::digest(text)[..6])
    }

    /// The node's own records.
    pub(crate) fn database(&self) -> PathBuf {
        self.data_root.join("node")
    }

    /// Where they are read while their disk is full.
    pub(crate) fn database_copy(&self) -> PathBuf {
        self.exec_root.join("database")
    }

    /// The copy of the node's record as a member, which outlasts the loss of the database.
    pub(crate) fn membership(&self) -> PathBuf {
        self.data_root.join("membership.json")
    }

    /// The file with the paths that both directories had at the daemon's last start.
    pub fn location(&self) -> PathBuf {
        self.data_root.join("location")
    }

    /// The logs of tasks, by service.
    pub(crate) fn logs(&self) -> PathBuf {
        self.data_root.join("logs")
    }

    /// The events that this node has seen.
    pub fn events(&self) -> PathBuf {
        self.data_root.join("events")
    }

    /// The file with this node's secrets.
    pub(crate) fn keys(&self) -> PathBuf {
        self.data_root.join(KEYS)
    }

    /// The file with the last audit entry that was sent to syslog.
    pub fn audit_position(&self) -> PathBuf {
        self.data_root.join("audit-sent")
    }

    /// The file with this host's default for the setting `firewall`.
    pub(crate) fn firewall(&self) -> PathBuf {
        self.data_root.join(FIREWALL)
    }

    /// Raft's log and snapshots.
    pub(crate) fn raft(&self) -> PathBuf {
        self.data_root.join("raft")
    }

    pub(crate) fn images(&self) -> PathBuf {
        self.data_root.join("images")
    }

    /// The routes and certificates that the node serves, and the proxy's logs.
    pub fn proxy(&self) -> PathBuf {
        self.data_root.join("proxy")
    }

    /// The history of what the node and its containers have used.
    pub fn usage(&self) -> PathBuf {
        self.data_root.join("usage")
    }
}

fn make(path: &Path, mode: u32) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(mode).create(path)
}

fn close(path: &Path) -> io::Result<()> {
    fs::set_permissions(path, Permissions::from_mode(CLOSED))
}

/// Removes a directory with all mounts in it.
pub fn remove(directory: &Path) -> Result<(), DaemonError> {
    unmount(directory)
        .and_then(|()| skep_files::remove(directory))
        .map_err(DaemonError::file("remove", directory))
}

fn unmount(directory: &Path) -> io::Result<()> {
    let table = fs::read_to_string("/proc/self/mounts")?;
    let places = table.lines().filter_map(|line| line.split(' ').nth(1)).map(Path::new);
    let places: Vec<&Path> =
        places.filter(|place| *place != directory && place.starts_with(directory)).collect();
    // Later mounts may be inside of earlier ones.
    places.into_iter().rev().try_for_each(|place| Ok(umount2(place, MntFlags::MNT_DETACH)?))
}

pub(crate) fn ignore_missing(removed: io::Result<()>) -> io::Result<()> {
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    #[test]
    fn nobody_but_root_enters_the_data_directory() {
        let home = tempfile::tempdir().unwrap();
        let (data, exec) = (home.path().join("data"), home.path().join("exec"));
        // The second time, the directories already exist.
        for _ in 0..2 {
            let directories = Directories::open(&data, &exec).unwrap();
            assert_eq!((mode(&data), mode(&exec)), (0o700, 0o711));
            assert_eq!((mode(&directories.images()), mode(&data.join("containers"))), (0o700, 0o700));
            for path in [&data, &directories.images()] {
                fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
            }
        }
        // A disk that others use too stays accessible for them, but our directories are closed.
        fs::create_dir(data.join("home")).unwrap();
        fs::create_dir(data.join("builds")).unwrap();
        let directories = Directories::open(&data, &exec).unwrap();
        assert_eq!((mode(&data), mode(&directories.images())), (0o755, 0o700));
        assert_eq!(mode(&data.join("builds")), 0o700);
    }

    #[test]
    fn only_our_own_data_is_removed() {
        let home = tempfile::tempdir().unwrap();
        let (data, exec) = (home.path().join("data"), home.path().join("exec"));
        let directories = Directories::open(&data, &exec).unwrap();
        fs::write(data.join("volumes/precious"), "1").unwrap();
        fs::write(directories.keys(), "").unwrap();
        fs::create_dir(data.join("home")).unwrap();
        directories.remove_data().unwrap();
        let left: Vec<_> = fs::read_dir(&data).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(left, ["home"]);
        fs::remove_dir(data.join("home")).unwrap();
        directories.remove_data().unwrap();
        assert!(!data.exists());
    }
}
