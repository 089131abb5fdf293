//! An entry of a directory.

use std::ffi::CString;

use serde::{Deserialize, Serialize};

use super::text::{Base64, or_empty};
use super::{Id, Time, quoting};

/// Setuid, setgid and sticky: the kernel's bit and Go's.
const SPECIAL_BITS: [(u32, u32); 3] = [(0o4000, 1 << 23), (0o2000, 1 << 22), (0o1000, 1 << 20)];

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum NodeKind {
    File,
    Dir,
    Symlink,
    Dev,
    CharDev,
    Fifo,
    /// Sockets and the like, which are neither saved nor restored.
    #[default]
    #[serde(other)]
    Irregular,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Node {
    #[serde(with = "quoting")]
    pub(crate) name: CString,
    #[serde(rename = "type")]
    pub(crate) kind: NodeKind,
    /// In Go's bits.
    mode: u32,
    pub(crate) mtime: Time,
    pub(crate) atime: Time,
    pub(crate) ctime: Time,
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    pub(crate) inode: u64,
    /// With the inode, it tells which entries are hard links to one file.
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) device_id: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) size: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) links: u64,
    #[serde(skip_serializing_if = "String::is_empty")]
    linktarget: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    linktarget_raw: Option<Base64>,
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "or_empty")]
    pub(crate) extended_attributes: Vec<Attribute>,
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) device: u64,
    /// A file has a list even if it is empty.
    pub(crate) content: Option<Vec<Id>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) subtree: Option<Id>,
}

impl Node {
    /// Takes the permissions from a mode of the kernel.
    pub(crate) fn new(name: CString, kind: NodeKind, mode: u32) -> Self {
        let kind_bits = match kind {
            NodeKind::File => 0,
            NodeKind::Dir => 1 << 31,
            NodeKind::Symlink => 1 << 27,
            NodeKind::Dev => 1 << 26,
            NodeKind::CharDev => 1 << 26 | 1 << 21,
            NodeKind::Fifo => 1 << 25,
            NodeKind::Irregular => 1 << 19,
        };
        let special: u32 = SPECIAL_BITS.iter().filter(|bits| mode & bits.0 != 0).map(|bits| bits.1).sum();
        Self { name, kind, mode: kind_bits | special | mode & 0o777, ..Self::default() }
    }

    /// In the kernel's bits.
    pub(crate) fn permissions(&self) -> u32 {
        let special = SPECIAL_BITS.iter().filter(|bits| self.mode & bits.1 != 0).map(|bits| bits.0);
        special.sum::<u32>() | self.mode & 0o777
    }

    /// About how much memory its texts take.
    pub(crate) fn text_bytes(&self) -> usize {
        let attribute =
            |one: &Attribute| size_of::<Attribute>() + one.name.len() + one.name().len() + one.value().len();
        self.linktarget.len()
            + self.link_target().len()
            + self.extended_attributes.iter().map(attribute).sum::<usize>()
    }

    pub(crate) fn blobs(&self) -> &[Id] {
        self.content.as_deref().unwrap_or_default()
    }

    pub(crate) fn link_target(&self) -> &[u8] {
        self.linktarget_raw.as_ref().map_or(self.linktarget.as_bytes(), |raw| &raw.0)
    }

    pub(crate) fn set_link_target(&mut self, target: &[u8]) {
        (self.linktarget, self.linktarget_raw) = text_and_raw(target);
    }
}

/// An extended attribute.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Attribute {
    name: String,
    /// Our own field, for a name that is not UTF-8. restic ignores it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    name_raw: Option<Base64>,
    #[serde(default, deserialize_with = "or_empty")]
    value: Base64,
}

impl Attribute {
    pub(crate) fn new(name: &[u8], value: Vec<u8>) -> Self {
        let (name, name_raw) = text_and_raw(name);
        Self { name, name_raw, value: Base64(value) }
    }

    pub(crate) fn name(&self) -> &[u8] {
        self.name_raw.as_ref().map_or(self.name.as_bytes(), |raw| &raw.0)
    }

    pub(crate) fn value(&self) -> &[u8] {
        &self.value.0
    }
}

fn text_and_raw(bytes: &[u8]) -> (String, Option<Base64>) {
    (
        String::from_utf8_lossy(bytes).into_owned(),
        str::from_utf8(bytes).is_err().then(|| Base64(bytes.to_vec())),
    )
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}
