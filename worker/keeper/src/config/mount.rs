//! Mounts over a container's root.

use std::path::{Component, Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::{Failure, FailureKind};

/// One mount. A missing target is created: a directory, or an empty file if a file is bind-mounted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mount {
    /// A file or directory of the node.
    Bind(Bind),
    /// A file system in memory.
    Tmpfs {
        /// Absolute path inside.
        target: PathBuf,
        /// Size limit in bytes; `None`: half of the node's memory, the kernel's default.
        size_bytes: Option<u64>,
        /// Permission bits of its root directory; `None`: 1777.
        mode: Option<u32>,
        /// Flags of mount(8) such as `exec` and `noatime` (default nosuid, nodev, noexec). Others, such as
        /// `uid=` and `nr_inodes=`, are passed to the kernel.
        options: Vec<String>,
    },
    /// The files of an image, read-only.
    Image {
        /// Absolute path inside.
        target: PathBuf,
        /// Its layers. The upper directory stays empty.
        layers: RootFs,
        /// The part to mount, resolved as if the image were `/`; empty: all of it.
        within: PathBuf,
    },
}

/// A bind mount.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bind {
    /// Absolute path on the node; must exist.
    pub source: PathBuf,
    /// The part of the source to mount, resolved as if the source were `/`; empty: all of it.
    pub within: PathBuf,
    /// Absolute path inside.
    pub target: PathBuf,
    /// Whether the container may not write to it.
    pub readonly: bool,
    /// What happens to mounts below the source.
    pub recursion: Recursion,
    /// How later mounts spread between node and container.
    pub propagation: Propagation,
    /// Whether mounts below it spread in the same way; otherwise they keep their own setting.
    pub propagation_below: bool,
    /// Whether an empty source is filled with what the image has at the target.
    pub fill: bool,
}

impl Bind {
    /// All of `source`, writable, without the node's later mounts.
    pub fn new(source: impl Into<PathBuf>, target: impl Into<PathBuf>) -> Self {
        Self {
            source: source.into(),
            within: PathBuf::new(),
            target: target.into(),
            readonly: false,
            recursion: Recursion::ReadOnly,
            propagation: Propagation::Private,
            propagation_below: true,
            fill: false,
        }
    }
}

/// What happens to mounts below the source of a bind mount.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Recursion {
    /// They are not included.
    None,
    /// They are included, and writable even in a read-only mount.
    Writable,
    /// They are included, and read-only in a read-only mount.
    #[default]
    ReadOnly,
}

/// How later mounts spread between the node and the container.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Propagation {
    /// Not at all.
    #[default]
    Private,
    /// From the node to the container.
    Slave,
    /// In both directions.
    Shared,
}

impl Mount {
    /// Its path inside the container.
    #[must_use]
    pub fn target(&self) -> &Path {
        match self {
            Self::Bind(Bind { target, .. }) | Self::Tmpfs { target, .. } | Self::Image { target, .. } => {
                target
            }
        }
    }

    pub(super) fn check(&self) -> Result<(), Failure> {
        let target = self.target();
        let refuse = |why: &str| {
            Err(Failure::new(FailureKind::Config, format!("mount {}: the target {why}", target.display())))
        };
        if !target.is_absolute() || target.components().any(|part| part == Component::ParentDir) {
            return refuse("must be absolute and without '..'");
        }
        if target.components().count() == 1 {
            return refuse("is the root itself");
        }
        if target.starts_with("/proc") {
            return refuse("is in /proc, which would undo the masked paths");
        }
        Ok(())
    }
}

/// An overlay of read-only layers with one writable directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RootFs {
    /// Read-only layers, topmost first. If there are none, `upper` alone is the root.
    pub lower: Vec<PathBuf>,
    /// Writable layer: an existing directory.
    pub upper: PathBuf,
    /// Overlay's work directory: existing, empty, on the same file system as `upper`.
    pub work: PathBuf,
    /// Whether the root is read-only for the container's processes.
    pub readonly: bool,
}
