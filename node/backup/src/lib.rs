//! Encrypted, deduplicated backups in restic's repository format (version 2), to S3 or a directory.
//!
//! A [`Target`] holds one [`Repository`] for each volume. Its [`TargetKey`] is the restic password of them all. A worker
//! gets only a [`RepositoryKey`] and the URLs that a [`Signer`] gives it, so it can reach no other repository.
//!
//! Every file is read back after it is written: first packs, then the index, then the snapshot. What a repository
//! holds is not trusted, because a worker wrote it.
//!
//! Memory is a few packs of 8 MiB, 52 bytes for each blob in the repository, and the entries of the directories from the
//! top to the current one. A blob is a small file, a directory, or about 1 MiB of a large file.
//!
//! All calls block.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod backup;
mod error;
mod format;
mod keys;
mod parallel;
mod progress;
mod prune;
mod repository;
mod restore;
mod storage;
mod tags;
mod targets;
mod walk_path;

pub use backup::{Saved, SnapshotMetadata, Upload};
pub use error::{Error, Result};
pub use keys::{RepositoryKey, TargetKey};
pub use progress::{CancelGuard, Progress};
pub use prune::{Pruned, Retention};
pub use repository::{Repository, Snapshot, Verified};
pub use storage::{
    BucketSigner, Checksum, Credentials, DirectoryStorage, ListedFile, ReadRange, Request, RetryPolicy,
    S3Storage, Signer, Storage,
};
#[cfg(feature = "testing")]
pub use storage::{Fault, MemoryStorage};
pub use tags::Owner;
pub use targets::{Address, Location, Target, http_client};
