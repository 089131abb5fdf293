//! The places in which a service keeps data, and which of them hold its tasks to a node.

use std::collections::BTreeSet;

use crate::{
    DOCKER_SOCKETS, HOME_LABEL, Mount, MountKind, NodeId, ServiceId, ServiceSpec, VolumeMount, clean_path,
    directory_volume,
};

/// With the value `true`, a service's anonymous volumes and paths of the host count as data. `skep up` sets it.
pub const KEEP_DATA_LABEL: &str = "skep.keep-data";
/// The targets of the bind mounts whose sources are in the project's directory, separated by colons.
pub const PROJECT_PATHS_LABEL: &str = "skep.project-paths";
/// The id of a node that has the project's directory.
pub const PROJECT_NODE_LABEL: &str = "skep.project-node";

/// What the project's file calls the paths of the host that a service mounts, so that every checkout finds them again. Each line
/// is like `../media:/home/ann/media`.
pub const RELATIVE_PATHS_LABEL: &str = "skep.relative-paths";

/// A volume that a slot uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataMount {
    pub name: String,
    pub binding: BindingRule,
}

/// When a mount binds its slot to the data on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BindingRule {
    /// A plain named volume.
    Always,
    /// A volume that is bound to a directory: unless the node finds that on a shared file system.
    IfLocal,
    /// An anonymous volume, or a file or directory of the project.
    OnceWritten,
    /// A directory that is only read: while another service writes there.
    WithWriter,
}

/// What a mount is to its service. Nothing else decides which mounts can hold data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MountRole {
    NamedVolume,
    /// A named volume that its options bind to a directory of the host.
    BoundVolume,
    /// A volume without a name, which belongs to its slot.
    AnonymousVolume,
    /// A file or directory in the project's directory.
    ProjectPath,
    /// Any other path of the host. It may have a database or mere logs, so its task stays as long as the node can be expected
    /// to take it, and then goes on without it.
    HostPath,
    /// A path of which a copy is sent with the release.
    Configuration,
    /// Memory, storage that all nodes reach, or anything that the service does not keep.
    Unkept,
}

/// Whether this path of a host is a place for logs, caches or temporary files, which nobody needs to guard.
pub fn is_scratch_path(path: &str) -> bool {
    let path = std::path::Path::new(path);
    path == std::path::Path::new("/tmp") || path.starts_with("/var/log") || path.starts_with("/var/cache")
}

impl VolumeMount {
    /// Whether its options bind it to a directory of the host.
    pub fn is_directory(&self) -> bool {
        self.options.get("o").is_some_and(|all| all.split(',').any(|word| matches!(word, "bind" | "rbind")))
    }
}

impl Mount {
    /// The path of the host that it shows, whether it is written as a bind mount or as a volume.
    pub fn host_path(&self) -> Option<String> {
        let path = match &self.kind {
            MountKind::Volume(volume) if volume.is_directory() => {
                format!("{}/{}", volume.options.get("device")?, volume.subpath)
            }
            _ => self.bind_source()?.to_owned(),
        };
        Some(format!("/{}", clean_path(&path)))
    }

    /// Where its files are: an absolute path of the host, or `VOLUME` or `VOLUME/SUBPATH`. None for memory and anonymous volumes.
    pub fn place(&self) -> Option<String> {
        self.host_path().or_else(|| match &self.kind {
            MountKind::Volume(volume) if !volume.name.is_empty() => {
                Some(format!("{}/{}", volume.name, volume.subpath).trim_end_matches('/').to_owned())
            }
            _ => None,
        })
    }
}

impl ServiceSpec {
    /// See [`KEEP_DATA_LABEL`].
    pub fn keeps_data(&self) -> bool {
        self.labels.get(KEEP_DATA_LABEL).is_some_and(|value| value == "true")
    }

    /// Whether kept data decides where its tasks run. The tasks of a global service never change nodes.
    pub fn is_placed_by_data(&self) -> bool {
        self.keeps_data() && !self.mode.is_global()
    }

    /// Whether anonymous volumes outlast its tasks. Those of a job do not, because each run starts afresh.
    pub fn keeps_anonymous_volumes(&self) -> bool {
        self.keeps_data() && !self.mode.is_job()
    }

    /// Whether another mount takes the place of an anonymous volume at this path.
    pub fn hides_anonymous_volume(&self, target: &str) -> bool {
        self.task.container.mounts.iter().any(|mount| {
            clean_path(&mount.target) == clean_path(target)
                && !matches!(&mount.kind, MountKind::Volume(volume) if volume.name.is_empty())
                // A writable copy of a project file is itself an anonymous volume.
                && !self.task.container.has_copy_of(mount)
        })
    }

    pub fn project_node(&self) -> Option<NodeId> {
        self.labels.get(PROJECT_NODE_LABEL)?.parse().ok()
    }

    /// The role of a mount of this spec, or of an earlier one of the same service.
    ///
    /// A service that fails over by itself must not be tied to a directory of one host.
    pub fn role_of(&self, mount: &Mount) -> MountRole {
        match &mount.kind {
            MountKind::Volume(volume) if volume.name.is_empty() && self.keeps_anonymous_volumes() => {
                MountRole::AnonymousVolume
            }
            MountKind::Volume(volume) if volume.name.is_empty() => MountRole::Unkept,
            MountKind::Volume(volume) if volume.options.is_empty() => MountRole::NamedVolume,
            MountKind::Volume(volume) if volume.is_directory() && !self.is_leased() => MountRole::BoundVolume,
            MountKind::Volume(_) | MountKind::Tmpfs { .. } => MountRole::Unkept,
            MountKind::Bind { .. } if self.task.container.has_copy_of(mount) => MountRole::Configuration,
            MountKind::Bind { .. } if !self.keeps_data() => MountRole::Unkept,
            MountKind::Bind { .. }
                if self.is_in_project(mount) && self.is_placed_by_data() && !self.is_leased() =>
            {
                MountRole::ProjectPath
            }
            MountKind::Bind { source, .. } if DOCKER_SOCKETS.contains(&source.as_str()) => MountRole::Unkept,
            MountKind::Bind { .. } => MountRole::HostPath,
        }
    }

    /// Whether `skep up` has found the mount's source in the project's directory.
    pub fn is_in_project(&self, mount: &Mount) -> bool {
        let targets = self.labels.get(PROJECT_PATHS_LABEL);
        targets.is_some_and(|targets| targets.split(':').any(|target| target == mount.target))
    }

    /// The relative path for which this path of the host stands. See [`RELATIVE_PATHS_LABEL`].
    pub fn relative_path_of(&self, source: &str) -> Option<&str> {
        let mut lines = self.labels.get(RELATIVE_PATHS_LABEL)?.lines();
        lines.find_map(|line| line.strip_suffix(source)?.strip_suffix(':'))
    }

    /// Notes the answer of [`Self::relative_path_of`].
    pub fn note_relative_path(&mut self, source: &str, relative: &str) {
        let label = self.labels.entry(RELATIVE_PATHS_LABEL.into()).or_default();
        let new = format!("{relative}:{source}");
        let lines: BTreeSet<&str> = label.lines().chain([new.as_str()]).collect();
        *label = Vec::from_iter(lines).join("\n");
    }

    /// The mounts through which it may write data that has a name outside the service: named volumes, and paths of the host.
    pub fn data_writing_mounts(&self) -> impl Iterator<Item = &Mount> {
        let has_opted_out = self.labels.get(KEEP_DATA_LABEL).is_some_and(|value| value != "true");
        let writable = self.task.container.mounts.iter().filter(|mount| !mount.read_only);
        writable.filter(move |mount| match &mount.kind {
            MountKind::Volume(volume) => !volume.name.is_empty(),
            MountKind::Bind { source, .. } => {
                // A project may well be in /etc.
                let is_of_host = self.relative_path_of(source).is_none() && mount.is_of_system();
                !has_opted_out && !is_of_host && self.role_of(mount) != MountRole::Configuration
            }
            MountKind::Tmpfs { .. } => false,
        })
    }

    /// The named volumes and project paths of a slot. `current` is the service's spec, which may be newer.
    pub fn data_mounts(&self, service: ServiceId, slot: u32, current: &Self) -> Vec<DataMount> {
        let of_mount = |mount: &Mount| {
            let binding = match current.role_of(mount) {
                MountRole::NamedVolume => BindingRule::Always,
                MountRole::BoundVolume | MountRole::ProjectPath if mount.read_only => BindingRule::WithWriter,
                MountRole::BoundVolume => BindingRule::IfLocal,
                MountRole::ProjectPath => BindingRule::OnceWritten,
                _ => return None,
            };
            let name = match &mount.kind {
                MountKind::Volume(volume) => self.expand_for_slot(service, slot, &volume.name)?,
                _ => directory_volume(&self.expand_for_slot(service, slot, mount.bind_source()?)?),
            };
            (!name.is_empty()).then_some(DataMount { name, binding })
        };
        let mut mounts: Vec<DataMount> = self.task.container.mounts.iter().filter_map(of_mount).collect();
        mounts.sort_by(|one, other| (&one.name, one.binding).cmp(&(&other.name, other.binding)));
        mounts.dedup_by(|one, other| one.name == other.name);
        mounts
    }

    /// The paths with this role to which a slot may write. `current` is as in [`Self::data_mounts`].
    pub fn writable_paths(
        &self,
        service: ServiceId,
        slot: u32,
        current: &Self,
        role: MountRole,
    ) -> Vec<String> {
        let mounts = self.task.container.mounts.iter();
        let writable = mounts.filter(|mount| !mount.read_only && current.role_of(mount) == role);
        writable.filter_map(|mount| self.expand_for_slot(service, slot, mount.bind_source()?)).collect()
    }

    /// The spec, with the backups and copies that `other` gives its volumes, and with its home. A rollback must not undo those.
    #[must_use]
    pub fn with_data_protection_of(mut self, other: &Self) -> Self {
        for policy in &other.volume_policies {
            let options = |spec: &Self| {
                let (_, volume) = spec.named_volumes().find(|(_, volume)| volume.name == policy.volume)?;
                Some(volume.options.clone())
            };
            let is_of_other_service = policy.is_for_all_data() && self.name != other.name;
            if is_of_other_service || self.mode.is_global() || options(&self) != options(other) {
                continue;
            }
            match self.volume_policies.iter_mut().find(|existing| existing.volume == policy.volume) {
                Some(existing) => existing.raise_to(policy),
                None => self.volume_policies.extend(policy.without_lease()),
            }
        }
        if self.name == other.name {
            self.inherit_data_labels(other);
            // Its data has moved with its home, and does not move back.
            if let Some(home) = other.labels.get(HOME_LABEL) {
                self.labels.insert(HOME_LABEL.into(), home.clone());
            }
        }
        self
    }

    /// Takes the labels about kept data and its home from `other`, as far as it has none of its own.
    pub(super) fn inherit_data_labels(&mut self, other: &Self) {
        if !other.keeps_data() {
            return;
        }
        for key in
            [KEEP_DATA_LABEL, PROJECT_PATHS_LABEL, RELATIVE_PATHS_LABEL, PROJECT_NODE_LABEL, HOME_LABEL]
        {
            if let Some(value) = other.labels.get(key) {
                self.labels.entry(key.into()).or_insert_with(|| value.clone());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::VolumePolicy;

    fn spec() -> ServiceSpec {
        let volume = |name: &str, o: Option<&str>| {
            let options = o.map(|o| ("o".to_owned(), o.to_owned())).into_iter().collect();
            MountKind::Volume(VolumeMount { name: name.into(), options, ..VolumeMount::default() })
        };
        let mut spec = ServiceSpec::default();
        for (target, kind, read_only) in [
            ("/a", volume("a", None), true),
            ("/b", volume("b", Some("rw,bind")), false),
            ("/c", volume("c", Some("bind")), true),
            ("/d", MountKind::bind("/shop/data"), false),
            ("/nfs", volume("nfs", Some("addr=192.0.2.9")), false),
            ("/etc/localtime", MountKind::bind("/etc/localtime"), false),
        ] {
            spec.task.container.mounts.push(Mount { target: target.into(), kind, read_only });
        }
        spec
    }

    #[test]
    fn only_volumes_and_directories_of_the_project_tie_a_slot() {
        let (old, mut new) = (spec(), spec());
        new.labels = [(KEEP_DATA_LABEL, "true"), (PROJECT_PATHS_LABEL, "/x:/d")]
            .map(|it| (it.0.into(), it.1.into()))
            .into();
        let rules = |current| {
            Vec::from_iter(old.data_mounts(ServiceId::new(1), 1, current).iter().map(|it| it.binding))
        };
        assert_eq!(rules(&old), [BindingRule::Always, BindingRule::IfLocal, BindingRule::WithWriter]);
        assert_eq!(
            rules(&new),
            [BindingRule::Always, BindingRule::IfLocal, BindingRule::WithWriter, BindingRule::OnceWritten]
        );
        assert_eq!(spec().with_data_protection_of(&new), new);
    }

    #[test]
    fn a_writable_path_outside_the_project_counts_unless_the_service_opts_out() {
        let mut spec = spec();
        let socket = MountKind::bind("/run/docker.sock");
        spec.task.container.mounts.push(Mount { target: "/s".into(), kind: socket, read_only: false });
        spec.labels.insert(PROJECT_PATHS_LABEL.into(), "/d".into());
        for (keeps, paths) in [("true", &["/etc/localtime"][..]), ("false", &[])] {
            spec.labels.insert(KEEP_DATA_LABEL.into(), keeps.into());
            assert_eq!(spec.writable_paths(ServiceId::new(1), 1, &spec, MountRole::HostPath), paths);
        }
    }

    #[test]
    fn a_rollback_keeps_the_present_home() {
        let at = |home: &str| ServiceSpec { labels: [(HOME_LABEL.into(), home.into())].into(), ..spec() };
        assert_eq!(at("old").with_data_protection_of(&at("new")), at("new"));
    }

    #[test]
    fn a_rollback_keeps_copies_and_backups_but_not_the_lease() {
        let with = |policy: &VolumePolicy| ServiceSpec { volume_policies: vec![policy.clone()], ..spec() };
        let copies = VolumePolicy { volume: "a".into(), copies: 2, ..VolumePolicy::default() };
        let backup = VolumePolicy { backup: Some(Box::default()), copies: 0, ..copies.clone() };
        let leased = with(&VolumePolicy { auto_failover: true, ..copies.clone() });
        assert_eq!(spec().with_data_protection_of(&leased), with(&copies));
        assert_eq!(
            with(&backup).with_data_protection_of(&leased),
            with(&VolumePolicy { copies: 2, ..backup })
        );
        assert_eq!(ServiceSpec::default().with_data_protection_of(&leased), ServiceSpec::default());
    }
}
