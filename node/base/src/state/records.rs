//! Stores what a node knows about itself. Managers can send everything else in its database again, so only its membership
//! has a copy in a file.

use std::fs;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_durable::{Database, Tree};

use crate::config::directories::{Directories, ignore_missing};
use crate::error::DaemonError;
use crate::member::record::Membership;

const MEMBERSHIP: &[u8] = b"membership";
const DAEMON: &[u8] = b"daemon";

/// The node's own records.
#[derive(Clone, Debug)]
pub struct NodeRecords {
    tree: Tree,
    directories: Directories,
    /// Whether the database and the file are known to have the same membership. Locked while either is written.
    is_copied: Arc<Mutex<bool>>,
}

impl NodeRecords {
    pub(crate) fn open(database: &Database, directories: &Directories) -> Result<Self, DaemonError> {
        Ok(Self { tree: database.tree("node")?, directories: directories.clone(), is_copied: Arc::default() })
    }

    /// The daemon's id from the disk. If there is none, `new` is stored and returned.
    pub(crate) fn daemon_id(&self, new: &str) -> Result<String, DaemonError> {
        if let Some(bytes) = self.tree.get(DAEMON)? {
            return Ok(String::from_utf8_lossy(&bytes).into_owned());
        }
        if let Err(error) = self.tree.put(DAEMON, new.as_bytes()) {
            // A daemon must start on a full disk.
            tracing::warn!(%error, "cannot store the daemon's id; the next start chooses another one");
        }
        Ok(new.to_owned())
    }

    pub(crate) fn membership(&self) -> Result<Option<Membership>, DaemonError> {
        let Some(bytes) = self.stored()? else { return Ok(None) };
        let membership: Membership =
            serde_json::from_slice(&bytes).map_err(|error| self.unreadable(error))?;
        membership.ids().map_err(|error| self.unreadable(error))?;
        Ok(Some(membership))
    }

    /// Saves the record; it is on disk when this returns.
    pub(crate) fn keep(&self, membership: &Membership) -> Result<(), DaemonError> {
        let bytes = serde_json::to_vec(membership).map_err(|error| self.unreadable(error))?;
        let mut is_copied = self.is_copied.lock();
        // The database is first: the copy of a record that it has refused would count after the next start.
        self.tree.put(MEMBERSHIP, &bytes)?;
        *is_copied = self.write_copy(&bytes).is_ok();
        Ok(())
    }

    pub(crate) fn forget(&self) -> Result<(), DaemonError> {
        let (mut is_copied, copy) = (self.is_copied.lock(), self.directories.membership());
        *is_copied = false;
        let removed = ignore_missing(fs::remove_file(&copy)).and_then(|()| skep_files::sync_parent(&copy));
        removed.map_err(DaemonError::file("remove", &copy))?;
        self.tree.remove(MEMBERSHIP)?;
        Ok(())
    }

    /// Whether there is nothing to [repair](Self::repair). Does not wait for a write.
    pub fn is_copied(&self) -> bool {
        self.is_copied.try_lock().is_some_and(|is_copied| *is_copied)
    }

    /// Gives the membership to the database or the file, whichever lacks it: after a loss, an upgrade or a full disk.
    pub fn repair(&self) -> Result<(), DaemonError> {
        let mut is_copied = self.is_copied.lock();
        if !*is_copied && let Some(bytes) = self.stored()? {
            self.write_copy(&bytes)?;
            if self.tree.get(MEMBERSHIP)?.is_none() {
                self.tree.put(MEMBERSHIP, &bytes)?;
                tracing::warn!(
                    "the node's database had lost its membership, which was restored from the copy"
                );
            }
        }
        *is_copied = true;
        Ok(())
    }

    fn stored(&self) -> Result<Option<Vec<u8>>, DaemonError> {
        let copy = self.directories.membership();
        match self.tree.get(MEMBERSHIP)? {
            // An earlier version that leaves a swarm removes the keys, but not the copy.
            None if self.directories.keys().exists() && copy.exists() => {
                fs::read(&copy).map(Some).map_err(DaemonError::file("read", &copy))
            }
            stored => Ok(stored),
        }
    }

    fn write_copy(&self, bytes: &[u8]) -> Result<(), DaemonError> {
        let copy = self.directories.membership();
        if fs::read(&copy).is_ok_and(|there| there == bytes) {
            return Ok(());
        }
        skep_files::replace_private(&copy, bytes).map_err(DaemonError::file("write", &copy))
    }

    fn unreadable(&self, reason: impl ToString) -> DaemonError {
        DaemonError::Records { path: self.directories.database(), reason: reason.to_string() }
    }
}
