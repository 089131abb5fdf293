//! The part of a volume that a node creates for a mount. It stands for a relative path of a remote project.

use std::fmt;

use crate::VolumeMount;

/// What a node creates at a mount's subpath if nothing is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewSubpath {
    /// An empty file, or else an empty directory.
    pub is_file: bool,
    /// Its permissions, without the bits for setuid and setgid.
    pub mode: u32,
    pub uid: u32,
    pub gid: u32,
}

impl NewSubpath {
    /// The label among a mount's volume options that has it, as in `directory:755:0:0`.
    pub const LABEL: &str = "skep.create-subpath";
    /// What Compose creates for a path that is missing.
    pub const DIRECTORY: Self = Self { is_file: false, mode: 0o755, uid: 0, gid: 0 };

    /// None if the mount asks for none. A missing subpath is an error then, as in Docker.
    pub fn of(volume: &VolumeMount) -> Option<Self> {
        let parts: Vec<&str> = volume.labels.get(Self::LABEL)?.split(':').collect();
        let [kind, mode, uid, gid] = parts[..] else { return None };
        Some(Self {
            is_file: kind == "file",
            mode: u32::from_str_radix(mode, 8).ok()? & 0o777,
            uid: uid.parse().ok()?,
            gid: gid.parse().ok()?,
        })
    }
}

impl fmt::Display for NewSubpath {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.is_file { "file" } else { "directory" };
        write!(out, "{kind}:{:o}:{}:{}", self.mode, self.uid, self.gid)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_read_as_it_is_written_and_never_sets_a_user_id() {
        let read = |text: &str| {
            let labels = [(NewSubpath::LABEL.into(), text.into())].into();
            NewSubpath::of(&VolumeMount { labels, ..VolumeMount::default() })
        };
        let file = NewSubpath { is_file: true, mode: 0o600, uid: 7, gid: 8 };
        assert_eq!(read(&file.to_string()), Some(file));
        assert_eq!(read("directory:4755:0:0"), Some(NewSubpath::DIRECTORY));
        assert_eq!(read("directory"), None);
    }
}
