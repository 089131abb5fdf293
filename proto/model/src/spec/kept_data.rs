//! The places in which a service keeps data, and which of them hold its tasks to a node.

use std::collections::BTreeSet;
use std::path::Path;

use crate::{
    HOME_LABEL, Mount, MountKind, NodeId, ServiceId, ServiceSpec, Volume, VolumeMount, clean_path,
    directory_volume,
};

/// With any other value than `true`, a service's anonymous volumes and paths of the host do not count as data.
pub const KEEP_DATA_LABEL: &str = "skep.keep-data";
/// The paths in a service's containers whose files are no data, separated by colons. A file says `x-skep.disposable`.
pub const DISPOSABLE_LABEL: &str = "skep.disposable";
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
    /// An anonymous volume, or a file or directory of the host.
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
    /// Any other path of the host. Other programs may use it, so it is never moved.
    HostPath,
    /// A path of which a copy is sent with the release, unless its service keeps the original as data.
    Configuration,
    /// Memory, storage that all nodes reach, or anything that the service does not keep.
    Unkept,
}

/// Whether this path of a host is for its logs, caches, sockets, devices or clock. Outside a project, that is never data.
pub fn is_scratch_path(path: &str) -> bool {
    const TREES: [&str; 9] = [
        "/dev",
        "/etc/localtime",
        "/etc/timezone",
        "/proc",
        "/run",
        "/sys",
        "/var/cache",
        "/var/log",
        "/var/run",
    ];
    let path = Path::new(path);
    path == Path::new("/tmp") || TREES.iter().any(|tree| path.starts_with(tree))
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
        self.labels.get(KEEP_DATA_LABEL).is_none_or(|value| value == "true")
    }

    /// See [`DISPOSABLE_LABEL`].
    pub fn is_disposable(&self, target: &str) -> bool {
        self.lists_path(DISPOSABLE_LABEL, target)
    }

    /// Whether this path in its containers is among those of a label.
    pub(super) fn lists_path(&self, label: &str, target: &str) -> bool {
        self.labels
            .get(label)
            .is_some_and(|all| all.split(':').any(|own| Path::new(own) == Path::new(target)))
    }

    /// Whether its replicas run where their named volumes are, so that one name is one set of files. A placement that spreads
    /// them asks for a volume on each node, and so does a port of the host that only one of them can have.
    pub fn keeps_replicas_together(&self) -> bool {
        let placement = &self.task.placement;
        self.conventions().expects_shared_volumes
            && placement.spread.is_empty()
            && placement.max_replicas_per_node == 0
            && self.endpoint.host_ports().all(|port| port.published == 0)
    }

    /// The mount that shows the data of a record, whatever its role. An anonymous volume has none.
    pub fn mount_of(&self, service: ServiceId, record: &Volume) -> Option<&Mount> {
        let expanded = |text: &str| self.expand_for_slot(service, record.slot, text);
        let shows_it = |mount: &&Mount| {
            let name = match &mount.kind {
                MountKind::Volume(volume) => expanded(&volume.name),
                MountKind::Bind { source, .. } => expanded(source).map(|path| directory_volume(&path)),
                MountKind::Tmpfs { .. } => None,
            };
            name.is_some_and(|name| name == record.mounted_name())
                || mount.host_path().is_some_and(|path| path == record.directory)
        };
        self.task.container.mounts.iter().filter(shows_it).min_by_key(|mount| mount.read_only)
    }

    /// Whether its tasks get the data of a record of its own, as far as the spec tells. Only the image has the last word on an
    /// anonymous volume.
    pub fn shows(&self, service: ServiceId, record: &Volume) -> bool {
        self.mount_of(service, record).is_some()
            || (!record.target.is_empty() && !self.hides_anonymous_volume(&record.target))
    }

    /// Whether it says that the files of a record of its own are no data, or their place does.
    pub fn disposes_of(&self, service: ServiceId, record: &Volume) -> bool {
        match self.mount_of(service, record) {
            Some(mount) => {
                self.is_disposable(&mount.target)
                    || mount.bind_source().is_some_and(|_| self.is_scratch(mount))
            }
            None => !record.target.is_empty() && self.is_disposable(&record.target),
        }
    }

    fn is_scratch(&self, mount: &Mount) -> bool {
        !self.is_in_project(mount) && mount.bind_source().is_some_and(is_scratch_path)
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
    /// A service that fails over by itself must not be tied to a volume in a directory of one host.
    pub fn role_of(&self, mount: &Mount) -> MountRole {
        match &mount.kind {
            MountKind::Bind { .. }
                if self.task.container.has_copy_of(mount) && !self.keeps_original(mount) =>
            {
                MountRole::Configuration
            }
            _ if self.is_disposable(&mount.target) => MountRole::Unkept,
            MountKind::Volume(volume) if volume.name.is_empty() && self.keeps_anonymous_volumes() => {
                MountRole::AnonymousVolume
            }
            MountKind::Volume(volume) if volume.name.is_empty() => MountRole::Unkept,
            MountKind::Volume(volume) if volume.options.is_empty() => MountRole::NamedVolume,
            MountKind::Volume(volume) if volume.is_directory() && !self.is_leased() => MountRole::BoundVolume,
            MountKind::Volume(_) | MountKind::Tmpfs { .. } => MountRole::Unkept,
            MountKind::Bind { .. } if !self.keeps_data() || self.is_scratch(mount) => MountRole::Unkept,
            MountKind::Bind { .. } if self.is_in_project(mount) && self.is_placed_by_data() => {
                MountRole::ProjectPath
            }
            MountKind::Bind { .. } => MountRole::HostPath,
        }
    }

    /// Whether `skep up` has found the mount's source in the project's directory.
    pub fn is_in_project(&self, mount: &Mount) -> bool {
        self.lists_path(PROJECT_PATHS_LABEL, &mount.target)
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
        let writable = self.task.container.mounts.iter().filter(|mount| !mount.read_only);
        writable.filter(move |mount| match &mount.kind {
            MountKind::Volume(volume) => !volume.name.is_empty() && !self.is_disposable(&mount.target),
            MountKind::Bind { source, .. } => {
                // A project may well be in /etc.
                let is_of_host = self.relative_path_of(source).is_none() && mount.is_of_system();
                !is_of_host && matches!(self.role_of(mount), MountRole::ProjectPath | MountRole::HostPath)
            }
            MountKind::Tmpfs { .. } => false,
        })
    }

    /// The parts of a record's volume that it writes, as the record notes them.
    pub fn written_subpaths(&self, record: &Volume) -> String {
        let subpaths = self.data_writing_mounts().filter_map(|mount| match &mount.kind {
            MountKind::Volume(volume) if volume.name == record.name && !volume.subpath.is_empty() => {
                Some(volume.subpath.as_str())
            }
            _ => None,
        });
        Vec::from_iter(BTreeSet::from_iter(subpaths)).join("\n")
    }

    /// The named volumes and paths in which a slot may have data. `current` is the service's spec, which may be newer.
    pub fn data_mounts(&self, service: ServiceId, slot: u32, current: &Self) -> Vec<DataMount> {
        let of_mount = |mount: &Mount| {
            let binding = match current.role_of(mount) {
                MountRole::NamedVolume => BindingRule::Always,
                MountRole::BoundVolume | MountRole::ProjectPath if mount.read_only => BindingRule::WithWriter,
                MountRole::BoundVolume => BindingRule::IfLocal,
                MountRole::ProjectPath | MountRole::HostPath if !mount.read_only => BindingRule::OnceWritten,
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
    fn volumes_and_paths_tie_a_slot_unless_they_are_disposable() {
        use BindingRule::{Always, IfLocal, OnceWritten, WithWriter};
        for (label, value, rules) in [
            ("", "", &[Always, IfLocal, WithWriter, OnceWritten][..]),
            (KEEP_DATA_LABEL, "false", &[Always, IfLocal, WithWriter]),
            (DISPOSABLE_LABEL, "/a:/d/", &[IfLocal, WithWriter]),
        ] {
            let current = ServiceSpec { labels: [(label.into(), value.into())].into(), ..spec() };
            let mounts = spec().data_mounts(ServiceId::new(1), 1, &current);
            assert_eq!(Vec::from_iter(mounts.iter().map(|it| it.binding)), rules, "{label}");
        }
    }

    #[test]
    fn the_logs_sockets_and_devices_of_a_host_are_no_data_unless_a_project_is_there() {
        for (source, is_data) in [
            ("/srv/pg", true),
            ("/etc/letsencrypt", true),
            ("/tmp/pg", true),
            ("/var/logbook", true),
            ("/tmp/", false),
            ("/var/log/nginx", false),
            ("/var/run/docker.sock", false),
            ("/dev/dri", false),
        ] {
            let mount = Mount { target: "/d".into(), kind: MountKind::bind(source), read_only: false };
            let mut spec = ServiceSpec::default();
            assert_eq!(spec.role_of(&mount), if is_data { MountRole::HostPath } else { MountRole::Unkept });
            spec.labels.insert(PROJECT_PATHS_LABEL.into(), "/d".into());
            assert_eq!(spec.role_of(&mount), MountRole::ProjectPath);
        }
    }

    #[test]
    fn a_rollback_keeps_what_is_known_of_the_project() {
        let labels =
            [(KEEP_DATA_LABEL, "true"), (PROJECT_PATHS_LABEL, "/d")].map(|it| (it.0.into(), it.1.into()));
        let new = ServiceSpec { labels: labels.into(), ..spec() };
        assert_eq!(spec().with_data_protection_of(&new), new);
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
