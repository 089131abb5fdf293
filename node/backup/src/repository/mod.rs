//! One repository: its files, locks and index, and how blobs get in and out.

mod blobs;
mod files;
mod holder;
mod index;
mod lock;
mod open;
mod packer;
mod packs;
mod snapshots;
mod survey;
mod trees;
mod verify;

pub(crate) use blobs::{PackRange, read_blob, runs};
pub(crate) use files::{Files, Folder};
pub(crate) use index::{Index, IndexEntry};
pub(crate) use lock::Lock;
pub use open::Repository;
pub(crate) use packer::{IndexWriter, Packer};
pub(crate) use packs::{adopt_packs, check_packs};
pub use snapshots::Snapshot;
pub(crate) use snapshots::{Snapshots, StoredSnapshot};
pub(crate) use survey::Survey;
pub(crate) use trees::Trees;
pub use verify::Verified;
