//! The places in which a service keeps data, and which of them hold its tasks to a node.

use crate::{
    HOME_LABEL, Mount, MountKind, NodeId, ServiceId, ServiceSpec, UpdateOrder, VolumeMount, directory_volume,
};

/// With the value `true`, a service's anonymous volumes and project directories count as data. `skep up` sets it.
pub const KEEP_DATA_LABEL: &str = "skep.keep-data";
/// The targets of the bind mounts whose sources are in the project's directory, separated by colons.
pub const PROJECT_PATHS_LABEL: &str = "skep.project-paths";
/// The id of a node that has the project's directory.
pub const PROJECT_NODE_LABEL: &str = "skep.project-node";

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
    /// An anonymous volume or a directory of the project.
    OnceWritten,
    /// A directory that is only read: while another service writes there.
    WithWriter,
}

impl VolumeMount {
    /// Whether its options bind it to a directory of the host.
    pub fn is_directory(&self) -> bool {
        self.options.get("o").is_some_and(|all| all.split(',').any(|word| matches!(word, "bind" | "rbind")))
    }
}

impl ServiceSpec {
    /// See [`KEEP_DATA_LABEL`].
    pub fn keeps_data(&self) -> bool {
        !self.mode.is_global() && self.labels.get(KEEP_DATA_LABEL).is_some_and(|value| value == "true")
    }

    /// Not in a job, whose runs start afresh, and not if an old and a new task would write to them at once.
    pub fn keeps_anonymous_volumes(&self) -> bool {
        self.keeps_data()
            && !self.mode.is_job()
            && self.update.is_none_or(|it| it.order == UpdateOrder::StopFirst)
    }

    pub fn project_node(&self) -> Option<NodeId> {
        self.labels.get(PROJECT_NODE_LABEL)?.parse().ok()
    }

    /// The source of a mount that is in the project's directory, and is not sent with the release. A service that fails over
    /// by itself leaves those behind.
    pub fn project_path<'m>(&self, mount: &'m Mount) -> Option<&'m str> {
        let MountKind::Bind { source, .. } = &mount.kind else { return None };
        let mut targets = self.labels.get(PROJECT_PATHS_LABEL)?.split(':');
        let is_data = self.keeps_data() && !self.task.container.has_copy_of(mount);
        (is_data && !self.is_leased() && targets.any(|own| own == mount.target)).then_some(source)
    }

    /// The named volumes and project directories of a slot. `current` is the service's spec, which may be newer.
    pub fn data_mounts(&self, service: ServiceId, slot: u32, current: &Self) -> Vec<DataMount> {
        let of_mount = |mount: &Mount| {
            let if_writable = |binding| if mount.read_only { BindingRule::WithWriter } else { binding };
            let MountKind::Volume(volume) = &mount.kind else {
                let path = self.slot_name(service, slot, current.project_path(mount)?)?;
                return Some(DataMount {
                    name: directory_volume(&path),
                    binding: if_writable(BindingRule::OnceWritten),
                });
            };
            let binding = match volume.options.is_empty() {
                true => BindingRule::Always,
                false => (volume.is_directory() && !current.is_leased())
                    .then(|| if_writable(BindingRule::IfLocal))?,
            };
            Some(DataMount {
                name: self.slot_name(service, slot, &volume.name).filter(|it| !it.is_empty())?,
                binding,
            })
        };
        let mut mounts: Vec<DataMount> = self.task.container.mounts.iter().filter_map(of_mount).collect();
        mounts.sort_by(|one, other| (&one.name, one.binding).cmp(&(&other.name, other.binding)));
        mounts.dedup_by(|one, other| one.name == other.name);
        mounts
    }

    /// The spec, with the backups and copies that `other` gives its volumes, and with its home. A rollback must not undo those.
    #[must_use]
    pub fn with_data_protection_of(mut self, other: &Self) -> Self {
        for policy in &other.volume_policies {
            let options = |spec: &Self| {
                Some(spec.named_volumes().find(|it| it.1.name == policy.volume)?.1.options.clone())
            };
            if self.mode.is_global() || options(&self) != options(other) {
                continue;
            }
            match self.volume_policies.iter_mut().find(|own| own.volume == policy.volume) {
                Some(own) => own.raise_to(policy),
                None => self.volume_policies.extend(policy.without_lease()),
            }
        }
        if self.name == other.name {
            self.inherit_data_labels(other);
            // Its data has moved with its home, and does not move back.
            self.labels.extend(other.labels.get(HOME_LABEL).map(|home| (HOME_LABEL.into(), home.clone())));
        }
        self
    }

    /// Takes the labels about kept data and its home from `other`, as far as it has none of its own.
    pub fn inherit_data_labels(&mut self, other: &Self) {
        for key in [KEEP_DATA_LABEL, PROJECT_PATHS_LABEL, PROJECT_NODE_LABEL, HOME_LABEL]
            .into_iter()
            .filter(|_| other.keeps_data())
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
