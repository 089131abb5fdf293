//! A replica on disk: its state, commits and recovery.

use std::fs::{self, File};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::hashes::{HashStore, Hashes};
use super::journal;
use super::survey::ListingDrift;
use crate::error::ActionContext;
use crate::tree::{Changes, Listing, Pool, arrange};
use crate::{Error, Result, record};

/// The copy of a group that another node sends. Only one may be open for a directory.
#[derive(Debug)]
pub struct Replica {
    pub(super) directory: PathBuf,
    pub(super) hashes: HashStore,
    pub(super) state: ReplicaState,
}

/// A copy that is one point in time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteCopy {
    /// As in the sender's [`crate::Offer`].
    pub label: String,
    pub note: Vec<u8>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct ReplicaState {
    pub(super) generation: u64,
    pub(super) seed: u64,
    pub(super) whole: Option<CompleteCopy>,
    pub(super) listing: Listing,
    /// For each node of the listing.
    pub(super) hashes: Vec<Hashes>,
    /// The differences to the previous generation.
    pub(super) changes: Changes,
}

/// The first fields of [`ReplicaState`]. The others grow with the number of files.
type StateStart = (u64, u64, Option<CompleteCopy>);

impl Replica {
    /// Opens the replica in a directory, and creates it if needed. Finishes or discards an interrupted transfer.
    ///
    /// # Errors
    /// If the disk fails or is full. A later call tries again.
    pub fn open(directory: &Path) -> Result<Self> {
        if !directory.join("trees").exists() {
            record::create_directory(&directory.join("trees"))?;
            directory
                .ancestors()
                .skip(1)
                .take(2)
                .filter(|above| above.is_dir())
                .try_for_each(sync_directory)?;
        }
        let state = record::read(&directory.join("state"))?.unwrap_or_else(ReplicaState::empty);
        let hashes = HashStore::open(directory.join("hashes"))?;
        let mut replica = Self { directory: directory.to_owned(), hashes, state };
        match replica.settle() {
            Err(Error::Damaged(_)) => replica.settle(),
            settled => settled,
        }?;
        Ok(replica)
    }

    /// The last point in time that has arrived in a directory. It checks no files, and may be called during a transfer.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn last_received(directory: &Path) -> Result<Option<CompleteCopy>> {
        let start: Option<StateStart> = record::read_start(&directory.join("state"))?;
        Ok(start.and_then(|(_, _, whole)| whole))
    }

    /// The point in time that it holds; none before the first one has arrived.
    ///
    /// # Errors
    /// If files are missing, or have another size or time than they should.
    pub fn whole(&self) -> Result<Option<&CompleteCopy>> {
        let Some(whole) = &self.state.whole else { return Ok(None) };
        match ListingDrift::of(&self.trees_path(), &self.state.listing).example {
            Some(path) => Err(Error::Damaged(format!("{path} is missing, or was changed on this node"))),
            None => Ok(Some(whole)),
        }
    }

    /// The names of its trees, sorted.
    pub fn trees(&self) -> Vec<&str> {
        self.state.listing.trees().collect()
    }

    /// Where the replica in `directory` has a tree. Whoever moves that away must remove the replica.
    pub fn tree_in(directory: &Path, tree: &str) -> PathBuf {
        directory.join("trees").join(tree)
    }

    pub(super) fn trees_path(&self) -> PathBuf {
        self.directory.join("trees")
    }

    pub(super) fn work_path(&self, generation: u64) -> PathBuf {
        self.directory.join(format!("work-{generation}"))
    }

    /// Replaces the state on disk.
    pub(super) fn commit(&self, state: &ReplicaState) -> Result<()> {
        record::replace(&self.directory.join("state"), state)
    }

    /// Applies the committed transfer if that is not done yet, and removes what the state does not need.
    pub(super) fn settle(&mut self) -> Result<()> {
        let work = self.work_path(self.state.generation);
        match File::open(work.join("journal")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            journal => {
                self.apply(&work, journal.doing(|| format!("read the journal in {}", work.display()))?)?
            }
        }
        let entries = fs::read_dir(&self.directory).doing(|| format!("read {}", self.directory.display()))?;
        for entry in
            entries.flatten().filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"work-"))
        {
            record::remove(&entry.path())?;
        }
        self.hashes.keep_only(&self.state.hashes)
    }

    fn apply(&mut self, work: &Path, journal: File) -> Result<()> {
        // A crash may have come between the commit's rename and its sync.
        sync_directory(&self.directory)?;
        let pool = Pool::open(&work.join("pool"))?;
        match journal::replay(journal, &pool) {
            Err(error)
                if matches!(error.kind(), io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof) =>
            {
                // The trees are between two points in time, and only a full transfer helps.
                self.state = ReplicaState::empty();
                self.commit(&self.state)?;
                return Err(Error::Damaged(format!(
                    "the journal in {} cannot be read: {error}",
                    work.display()
                )));
            }
            replayed => replayed.doing(|| format!("apply the journal in {}", work.display()))?,
        }
        arrange(&self.trees_path(), &self.state.listing, &self.state.changes, &pool)?
            .finish(&self.directory)?;
        // The journal must not outlive any part of the pool.
        record::remove(&work.join("journal"))?;
        sync_directory(work)
    }
}

impl ReplicaState {
    fn empty() -> Self {
        Self { seed: RandomState::new().hash_one(0), ..Self::default() }
    }
}

fn sync_directory(path: &Path) -> Result<()> {
    skep_files::sync_directory(path).doing(|| format!("sync {}", path.display()))
}
