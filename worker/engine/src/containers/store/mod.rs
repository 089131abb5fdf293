//! The containers of this node in memory and on disk, and their ids.

pub(crate) mod damage;
pub(crate) mod directory;
pub(crate) mod id;
pub(crate) mod migration;
pub(crate) mod records;
pub(crate) mod restart_queue;
pub(crate) mod table;
