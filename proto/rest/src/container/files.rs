//! Answers about the files of containers.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};

use crate::decode_any_base64;

/// The header that describes the path of a copy.
pub const PATH_STAT_HEADER: &str = "x-docker-container-path-stat";

/// Type bits of stat(2), with the bits that Go uses for them (package io/fs, `FileMode`).
const KINDS: [(u32, u32); 7] = [
    (0o040_000, 1 << 31),
    (0o120_000, 1 << 27),
    (0o060_000, 1 << 26),
    (0o010_000, 1 << 25),
    (0o140_000, 1 << 24),
    (0o020_000, 1 << 26 | 1 << 21),
    (0o100_000, 0),
];
/// The same for the bits before the permissions: set-user-ID, set-group-ID and sticky.
const SPECIAL: [(u32, u32); 3] = [(0o4000, 1 << 23), (0o2000, 1 << 22), (0o1000, 1 << 20)];
/// All type bits of stat(2).
const KIND_MASK: u32 = 0o170_000;

/// What is at a path in a container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PathStat {
    /// The last part of the path.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// Its type and permissions, as Go has them.
    pub mode: u32,
    /// When it was changed, RFC 3339.
    pub mtime: String,
    /// For a symbolic link: the path that it leads to in the end. Otherwise empty.
    #[serde(rename = "linkTarget")]
    pub link_target: String,
}

/// A difference between a container's files and its image.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct FileChange {
    pub path: String,
    /// 0 for changed, 1 for added, 2 for removed.
    pub kind: u8,
}

impl FileChange {
    /// The file was changed.
    pub const CHANGED: u8 = 0;
    /// The file is new.
    pub const ADDED: u8 = 1;
    /// The file was removed.
    pub const REMOVED: u8 = 2;
}

impl PathStat {
    /// Sets the mode from that of stat(2).
    #[must_use]
    pub fn with_unix_mode(self, mode: u32) -> Self {
        let kind = KINDS.iter().find(|(unix, _)| *unix == mode & KIND_MASK).map_or(0, |(_, go)| *go);
        let special = SPECIAL.iter().filter(|(unix, _)| mode & unix != 0).fold(0, |bits, (_, go)| bits | go);
        Self { mode: mode & 0o777 | kind | special, ..self }
    }

    /// Whether it is a directory.
    pub fn is_directory(&self) -> bool {
        self.mode & 1 << 31 != 0
    }

    /// Whether it is a symbolic link.
    pub fn is_link(&self) -> bool {
        self.mode & 1 << 27 != 0
    }

    /// Whether it is a regular file.
    pub fn is_file(&self) -> bool {
        self.mode & (0b1111 << 24 | 1 << 31 | 1 << 21) == 0
    }

    /// The value of the header.
    pub fn to_header(&self) -> String {
        STANDARD.encode(serde_json::to_vec(self).unwrap_or_default())
    }

    /// Reads the header's value; none if it is damaged.
    pub fn from_header(value: &[u8]) -> Option<Self> {
        let text = decode_any_base64(str::from_utf8(value).ok()?)?;
        serde_json::from_slice(&text).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modes_are_gos() {
        let mode = |unix| PathStat::default().with_unix_mode(unix);
        assert_eq!(mode(0o100_644).mode, 0o644);
        assert_eq!(mode(0o040_755).mode, 0o755 | 1 << 31);
        assert_eq!(mode(0o104_755).mode, 0o755 | 1 << 23);
        assert_eq!(mode(0o020_666).mode, 0o666 | 1 << 26 | 1 << 21);
        assert!(mode(0o040_700).is_directory() && mode(0o120_777).is_link() && mode(0o100_600).is_file());
        assert!(
            [0o040_700, 0o120_777, 0o010_600, 0o020_600, 0o140_600].iter().all(|unix| !mode(*unix).is_file())
        );
        let stat = PathStat { name: "größe".into(), ..mode(0o100_644) };
        assert_eq!(PathStat::from_header(stat.to_header().as_bytes()), Some(stat));
        assert_eq!(PathStat::from_header(b"x"), None);
    }
}
