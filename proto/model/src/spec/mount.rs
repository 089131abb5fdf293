//! The mount part of a container's spec.

use crate::Labels;

/// One mount of a container.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Mount {
    /// The absolute path in the container.
    pub target: String,
    /// What is mounted at the target.
    pub kind: MountKind,
    /// True if the container may not write to it.
    pub read_only: bool,
}

/// The source of a mount.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum MountKind {
    /// A file or directory of the node, which must exist.
    Bind {
        /// The absolute path on the node.
        source: String,
        /// How mounts below it propagate between node and container.
        propagation: Propagation,
        /// Whether mounts below it are included.
        recursion: Recursion,
    },
    /// A volume on the node, created if it does not exist.
    Volume(VolumeMount),
    /// A file system in memory. Its content is lost when the container ends.
    Tmpfs {
        /// Maximum size in bytes; half of the node's memory if none.
        size_bytes: Option<u64>,
        /// The mode bits of its root directory; 01777 if none.
        mode: Option<u32>,
        /// Further mount options, such as `exec` or `uid=1000`. Without any it is `noexec`, `nosuid` and `nodev`.
        options: Vec<String>,
    },
}

impl Mount {
    /// Whether it binds a path of the host's devices, sockets or settings, which is no application's data.
    pub fn is_of_system(&self) -> bool {
        const SYSTEM_DIRECTORIES: [&str; 6] = ["/dev", "/etc", "/proc", "/run", "/sys", "/var/run"];
        self.bind_source().is_some_and(|source| {
            SYSTEM_DIRECTORIES.iter().any(|system| std::path::Path::new(source).starts_with(system))
        })
    }

    /// The path on the host, if it is a bind mount.
    pub fn bind_source(&self) -> Option<&str> {
        match &self.kind {
            MountKind::Bind { source, .. } => Some(source),
            MountKind::Volume(_) | MountKind::Tmpfs { .. } => None,
        }
    }
}

impl MountKind {
    /// A bind mount with default options.
    pub fn bind(source: impl Into<String>) -> Self {
        Self::Bind {
            source: source.into(),
            propagation: Propagation::default(),
            recursion: Recursion::default(),
        }
    }
}

/// A mount of a volume.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct VolumeMount {
    /// The volume's name. If empty, the container gets an anonymous volume that is removed with it.
    pub name: String,
    /// True if a new volume stays empty. Otherwise the image's files at the target are copied into it.
    pub no_copy: bool,
    /// The directory inside the volume to mount, as a relative path; the whole volume if empty.
    pub subpath: String,
    /// Labels for the volume if it has to be created.
    pub labels: Labels,
    /// Driver for the volume if it has to be created; `local` if empty.
    pub driver: String,
    /// Options for that driver (`local` has `type`, `device`, `o`).
    pub options: Labels,
}

/// How new mounts propagate between a bind mount and the node (mount_namespaces(7)).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Propagation {
    /// No propagation, for the mount itself and all mounts below it.
    #[default]
    RPrivate,
    /// No propagation.
    Private,
    /// In both directions, including mounts below it.
    RShared,
    /// In both directions.
    Shared,
    /// From the node to the container, including mounts below it.
    RSlave,
    /// From the node to the container.
    Slave,
}

impl Propagation {
    /// The value as users write it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::RPrivate => "rprivate",
            Self::Private => "private",
            Self::RShared => "rshared",
            Self::Shared => "shared",
            Self::RSlave => "rslave",
            Self::Slave => "slave",
        }
    }
}

impl std::fmt::Display for Propagation {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.pad(self.word())
    }
}

impl std::str::FromStr for Propagation {
    type Err = crate::UnknownWord;

    fn from_str(word: &str) -> Result<Self, crate::UnknownWord> {
        let all = [Self::RPrivate, Self::Private, Self::RShared, Self::Shared, Self::RSlave, Self::Slave];
        let known = "rprivate, private, rshared, shared, rslave, slave";
        let found = all.into_iter().find(|propagation| propagation.word() == word);
        found.ok_or_else(|| crate::UnknownWord { word: word.into(), known })
    }
}

/// What happens to mounts below the source of a bind mount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Recursion {
    /// They are included. If the bind mount is read-only, they are too, as far as the kernel supports it.
    #[default]
    Enabled,
    /// They are not included.
    Disabled,
    /// They are included and stay writable even if the bind mount is read-only.
    Writable,
    /// They are included, and the container fails to start if one of them cannot be made read-only.
    ReadOnly,
}
