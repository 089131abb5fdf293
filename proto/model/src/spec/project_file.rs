//! Files and directories of a Compose project that are sent with a release.
//!
//! The content is an image that no registry has, so nodes exchange and keep it as they do built images. An entry gives no
//! access to a host: live edits come from an ordinary bind mount at the same target, which needs its grant as ever.

use std::path::Path;

use crate::{ContainerSpec, Mount, MountKind, NodeId, ServiceSpec};

/// A copy of a project's file or directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ProjectFile {
    /// The absolute path in the container.
    pub target: String,
    /// The original's absolute path on `node`; without a node, its path in the project.
    pub source: String,
    /// The node that has the original, if `skep up` ran on one.
    pub node: Option<NodeId>,
    /// The image with the copy, as `project-files@ID`.
    pub image: String,
    /// The digest of the archive that was sent, by which clients recognise unchanged content.
    pub digest: String,
    /// The modification time of all its files, in seconds since the epoch.
    pub modified: u64,
    /// Whether tasks may write to the copy, if no mount of the original says so. None if a client before format 10 has sent it;
    /// the copy is read-only then.
    pub writable: Option<bool>,
}

impl ProjectFile {
    /// What the names of the images begin with.
    pub const REPOSITORY: &str = "project-files";
    /// The path of the copy in its image.
    pub const CONTENT: &str = "content";
    /// A service's label: `false` sends nothing, and `true` also sends what is already deployed as a bind mount.
    pub const LABEL: &str = "skep.project-files";
    /// A service's label: the targets of the directories whose originals become data when they change, separated by colons.
    pub const KEPT_LABEL: &str = "skep.kept-originals";

    /// Whether images only read their configuration at this path, as a rule.
    pub fn is_only_read_at(target: &str) -> bool {
        const PLACES: [&str; 5] =
            ["/etc/caddy", "/etc/grafana/provisioning", "/etc/nginx", "/etc/prometheus", "/usr/local/etc"];
        PLACES.iter().any(|place| Path::new(target).starts_with(place))
            || target.split('/').any(|name| name == "conf.d" || name.starts_with("docker-entrypoint"))
    }

    /// Whether the mount is of its original.
    pub fn is_copy_of(&self, mount: &Mount) -> bool {
        mount.target == self.target
            && matches!(&mount.kind, MountKind::Bind { source, .. } if *source == self.source)
    }
}

impl ContainerSpec {
    /// Whether a project file can take the place of this mount.
    pub fn has_copy_of(&self, mount: &Mount) -> bool {
        self.project_files.iter().any(|file| file.is_copy_of(mount))
    }

    /// Whether it writes to no volume and no path of the host. Only then is it restarted merely to see its project's files anew: a
    /// database has read them at its start, and would be down for nothing.
    pub fn only_reads_mounts(&self) -> bool {
        self.mounts.iter().all(|mount| mount.read_only || matches!(mount.kind, MountKind::Tmpfs { .. }))
    }

    /// Whether tasks may write to the copy of this file.
    pub fn may_write_copy(&self, file: &ProjectFile) -> bool {
        match self.mounts.iter().find(|mount| file.is_copy_of(mount)) {
            Some(mount) => !mount.read_only,
            None => file.writable == Some(true),
        }
    }

    /// Its own image, and those of its project files.
    pub fn images(&self) -> impl Iterator<Item = &String> {
        [&self.image].into_iter().chain(self.project_files.iter().map(|file| &file.image))
    }
}

impl ServiceSpec {
    /// See [`ProjectFile::KEPT_LABEL`].
    pub fn keeps_original(&self, mount: &Mount) -> bool {
        !mount.read_only && self.lists_path(ProjectFile::KEPT_LABEL, &mount.target)
    }
}
