//! Which of its data the `backup` of a service or a stack covers.

use crate::{BackupPolicy, Mount, MountKind, MountRole, ServiceId, ServiceSpec, Volume};

/// The paths in a service's containers that its `backup` covers although they are outside the project, separated by colons.
pub const BACKUP_INCLUDE_LABEL: &str = "skep.backup-include";
/// Those that it leaves out.
pub const BACKUP_EXCLUDE_LABEL: &str = "skep.backup-exclude";

impl ServiceSpec {
    /// Whether it says that its `backup` leaves out the data of a record of its own.
    pub fn excludes(&self, service: ServiceId, record: &Volume) -> bool {
        let target = self.mount_of(service, record).map_or(&record.target, |mount| &mount.target);
        self.lists_path(BACKUP_EXCLUDE_LABEL, target)
    }

    /// Whether its `backup`, if it has one, covers the data of a record of its own.
    pub fn saves(&self, service: ServiceId, record: &Volume) -> bool {
        let of_image = || !self.mode.is_global() && !self.excludes(service, record);
        self.mount_of(service, record).map_or_else(of_image, |mount| self.covers(mount))
    }

    /// The paths of the host that are backed up for a slot, written or not. A release has the files of those that it has sent.
    /// `current` is as in [`Self::data_mounts`].
    pub fn saved_paths(&self, service: ServiceId, slot: u32, current: &Self) -> Vec<String> {
        let is_saved = |mount: &&Mount| {
            current.policy_for_all_data().is_some()
                && !mount.read_only
                && !self.task.container.has_copy_of(mount)
                && matches!(current.role_of(mount), MountRole::ProjectPath | MountRole::HostPath)
                && current.covers(mount)
        };
        let mounts = self.task.container.mounts.iter();
        mounts
            .filter(is_saved)
            .filter_map(|mount| self.expand_for_slot(service, slot, mount.bind_source()?))
            .collect()
    }

    /// The backup that it asks for of a named volume.
    pub fn backup_of_volume(&self, slot: u32, name: &str) -> Option<&BackupPolicy> {
        let id = ServiceId::new(0);
        let is_it = |mount: &Mount| matches!(&mount.kind, MountKind::Volume(volume) if self.expand_for_slot(id, slot, &volume.name).as_deref() == Some(name));
        let is_covered = self.mounts_to_save().any(|mount| is_it(mount) && self.covers(mount));
        let of_service = if is_covered { self.policy_for_all_data() } else { None };
        self.volume_policy(id, slot, name)
            .into_iter()
            .chain(of_service)
            .find_map(|policy| policy.backup.as_deref())
    }

    /// The same for the anonymous volume at a path in its containers.
    pub fn backup_of_path(&self, target: &str) -> Option<&BackupPolicy> {
        if self.mode.is_global()
            || self.is_disposable(target)
            || self.lists_path(BACKUP_EXCLUDE_LABEL, target)
        {
            return None;
        }
        self.policy_for_all_data()?.backup.as_deref()
    }

    /// The paths of the host that it lists as covered by its `backup`.
    pub fn included_paths(&self) -> impl Iterator<Item = &str> {
        let is_included = |mount: &&Mount| {
            self.policy_for_all_data().is_some() && self.lists_path(BACKUP_INCLUDE_LABEL, &mount.target)
        };
        self.mounts_to_save().filter(is_included).filter_map(Mount::bind_source)
    }

    /// The writable mounts that its `backup` would leave out although it does not say so. They may hold terabytes, so no default is
    /// right for them.
    pub fn undecided_mounts(&self) -> impl Iterator<Item = &Mount> {
        self.mounts_to_save().filter(|mount| self.policy_for_all_data().is_some() && !self.covers(mount))
    }

    /// The mounts with data that it does not list as left out of its `backup`.
    pub fn mounts_to_save(&self) -> impl Iterator<Item = &Mount> {
        let mounts = self.task.container.mounts.iter();
        let anonymous =
            mounts.filter(|mount| !mount.read_only && self.role_of(mount) == MountRole::AnonymousVolume);
        self.data_writing_mounts()
            .chain(anonymous)
            .filter(|mount| !self.lists_path(BACKUP_EXCLUDE_LABEL, &mount.target))
    }

    fn covers(&self, mount: &Mount) -> bool {
        let is_in_memory = |kind: &String| kind == "tmpfs";
        let by_default = match (self.role_of(mount), &mount.kind) {
            (MountRole::HostPath, _) => self.lists_path(BACKUP_INCLUDE_LABEL, &mount.target),
            // What is only in memory is not missed.
            (MountRole::Unkept, MountKind::Volume(volume)) => {
                volume.options.get("type").is_some_and(is_in_memory)
            }
            _ => true,
        };
        // A global service has other data on each node.
        by_default && !self.mode.is_global() && !self.lists_path(BACKUP_EXCLUDE_LABEL, &mount.target)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PROJECT_PATHS_LABEL, VolumeMount, VolumePolicy};

    #[test]
    fn a_path_outside_the_project_and_a_file_server_must_say_whether_they_are_saved() {
        let on_server = VolumeMount {
            name: "media".into(),
            options: [("type".into(), "nfs".into())].into(),
            ..VolumeMount::default()
        };
        let mut spec = ServiceSpec {
            labels: [(PROJECT_PATHS_LABEL.into(), "/a".into())].into(),
            ..ServiceSpec::default()
        };
        for (target, kind) in [
            ("/a", MountKind::bind("/shop/data")),
            ("/b", MountKind::bind("/srv/pg")),
            ("/c", MountKind::Volume(on_server)),
            ("/d", MountKind::bind("/var/log")),
        ] {
            spec.task.container.mounts.push(Mount { target: target.into(), kind, read_only: false });
        }
        let outcome = |spec: &ServiceSpec| {
            let undecided = Vec::from_iter(spec.undecided_mounts().map(|mount| mount.target.as_str()));
            [spec.saved_paths(ServiceId::new(1), 1, spec).join(" "), undecided.join(" ")]
        };
        assert_eq!(outcome(&spec), ["", ""]);
        spec.volume_policies
            .push(VolumePolicy { volume: VolumePolicy::ALL_DATA.into(), ..VolumePolicy::default() });
        assert_eq!(outcome(&spec), ["/shop/data", "/b /c"]);
        spec.labels.insert(BACKUP_INCLUDE_LABEL.into(), "/b:/c".into());
        assert_eq!(outcome(&spec), ["/shop/data /srv/pg", "/c"]);
        spec.labels.insert(BACKUP_EXCLUDE_LABEL.into(), "/a:/c".into());
        assert_eq!(outcome(&spec), ["/srv/pg", ""]);
        spec.mode = crate::ServiceMode::Global;
        let anonymous = MountKind::Volume(VolumeMount::default());
        spec.task.container.mounts.push(Mount { target: "/e".into(), kind: anonymous, read_only: false });
        assert_eq!(outcome(&spec), ["", "/b /e"]);
    }
}
