//! The messages between sender and receiver.

use std::ffi::CString;

use serde::{Deserialize, Serialize};

use crate::hash::{Block, Hash};
use crate::tree::{Directory, Node};

pub(crate) const VERSION: u32 = 1;

/// Postcard numbers the variants. The first two must stay as they are in all versions.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Failed(String),
    Hello(Hello),
    Ready {
        /// For the hashes of blocks.
        seed: u64,
        /// The receiver keeps the whole copy that it has. It wants no data, only to learn which files are equal.
        compare_only: bool,
    },
    /// Without its files, which follow as `Name`.
    Directory(Directory),
    Name(CString, usize),
    Node(Node),
    Want(usize),
    /// Blocks that the receiver has of the file that it has just asked for, in ascending order.
    Blocks(Vec<Block>),
    /// The frame's bytes are whole blocks from this offset on.
    Data(u64),
    /// This block has become a hole.
    Hole(u64),
    /// The digest of the file; none if it has vanished.
    FileEnd(Option<Hash>),
    /// Lets a sender that only writes hear of the receiver's failure.
    Ping,
    Pong,
    End,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Hello {
    pub(crate) version: u32,
    /// None if the source is live.
    pub(crate) label: Option<String>,
    pub(crate) note: Vec<u8>,
}
