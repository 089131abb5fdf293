//! Finds a volume's backups under all names that it has had.
//!
//! A volume's repository is named after it, and the swarm remembers only that of its last good backup. The others are found by the
//! history of their data, which means reading all repositories of the target.

use std::collections::{BTreeMap, BTreeSet};

use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_model::{BackupPlace, BackupTarget, GroupVolume, Timestamp};
use skep_rest::{Backup, BackupRepository};
use skep_store::View;

use super::backups::{in_target, key_of, read_backups, refused};
use crate::backup_catalog::{self, Ancestry};

/// Reads backups for one request. It goes through a whole target at most once.
pub(super) struct Search<'a> {
    api: &'a Api,
    pub(super) view: &'a View,
    /// By the names of the targets.
    repositories: BTreeMap<String, Vec<BackupRepository>>,
}

impl<'a> Search<'a> {
    pub(super) fn new(api: &'a Api, view: &'a View) -> Self {
        Self { api, view, repositories: BTreeMap::new() }
    }

    /// The backups in the repository of the volume's present name, and in that of its last good backup.
    pub(super) async fn under_known_names(
        &self,
        target: &BackupTarget,
        name: &str,
        slot: u32,
        known: Option<&GroupVolume>,
    ) -> Result<FoundBackups, Refusal> {
        let mut found = FoundBackups::new(target, name);
        let usual = BackupTarget::repository(name, slot);
        found.add(&usual, read_backups(self.api, target, &usual).await?);
        if let Some(former) = known.map(GroupVolume::repository).filter(|path| *path != usual) {
            found.add(&former, read_backups(self.api, target, &former).await?);
        }
        Ok(found)
    }

    /// Adds the backups of the volume's data under other names.
    pub(super) async fn add_former_names(
        &mut self,
        found: &mut FoundBackups,
        target: &BackupTarget,
        volume: &GroupVolume,
    ) -> Result<(), Refusal> {
        for repository in self.under_all_names(target, volume).await? {
            found.add(&repository.path, repository.backups);
            if !repository.error.is_empty() && !repository.volume.is_empty() {
                found.unreadable.get_or_insert((repository.volume, repository.error));
            }
        }
        Ok(())
    }

    /// The repositories that may have been the volume's, each with only the backups of its data.
    async fn under_all_names(
        &mut self,
        target: &BackupTarget,
        volume: &GroupVolume,
    ) -> Result<Vec<BackupRepository>, Refusal> {
        let was_backed_up = volume.backup.history != 0;
        if !volume.data.is_known() || !was_backed_up {
            return Ok(Vec::new());
        }
        let view = self.view;
        // The data that a restore has set aside has the same history, and may have been backed up since.
        let is_relative = |name: &str| {
            view.volumes_named(name, None).any(|other| other.data.history == volume.data.history)
        };
        let mut all = self.all_repositories(target).await?.to_vec();
        let ancestry = Ancestry::of(volume.data, all.iter().flat_map(|repository| &repository.backups));
        all.retain(|repository| repository.volume == volume.name || !is_relative(&repository.volume));
        for repository in &mut all {
            repository.backups.retain(|backup| ancestry.includes(backup));
        }
        Ok(all)
    }

    /// Completes the list of a name's backups, if the one that a restore would take may be under another name.
    pub(super) async fn complete_list(&mut self, name: &str, listed: &mut Vec<BackupRepository>) {
        let view = self.view;
        for volume in view.volume_groups().filter_map(|group| group.volume(name)) {
            let in_target = || listed.iter().filter(|repository| repository.target == volume.backup.target);
            let is_complete = includes_newest(in_target().flat_map(|repository| &repository.backups), volume);
            let is_target_listed = in_target().next().is_some();
            let target =
                view.backup_target(&volume.backup.target).filter(|_| is_target_listed && !is_complete);
            let Some(target) = target else { continue };
            // The list has the error of a target that cannot be read.
            for repository in self.under_all_names(target, volume).await.unwrap_or_default() {
                let is_listed =
                    listed.iter().any(|own| own.target == target.name && own.path == repository.path);
                if !is_listed && !repository.backups.is_empty() {
                    listed.push(BackupRepository { target: target.name.clone(), ..repository });
                }
            }
        }
    }

    async fn all_repositories(&mut self, target: &BackupTarget) -> Result<&[BackupRepository], Refusal> {
        if !self.repositories.contains_key(&target.name) {
            let key = key_of(target)?;
            let read = in_target(self.api, target, move |place, _| {
                backup_catalog::repositories(place, &key, "", None)
            });
            self.repositories.insert(target.name.clone(), read.await?.map_err(refused)?);
        }
        Ok(self.repositories.get(&target.name).map_or(&[], Vec::as_slice))
    }
}

/// Whether no other name can have a newer backup than these. A restore makes an older one the last good one, and begins a new branch.
pub(super) fn includes_newest<'b>(
    backups: impl IntoIterator<Item = &'b Backup>,
    volume: &GroupVolume,
) -> bool {
    backups.into_iter().any(|backup| {
        backup.data_id.parse().ok() == Some(volume.data) && backup.origin().1 >= volume.backup.succeeded_at
    })
}

/// A volume's backups from several repositories of one target.
#[derive(Debug, Default)]
pub(super) struct FoundBackups {
    /// Its present name.
    pub(super) volume: String,
    target: String,
    /// Oldest first.
    pub(super) backups: Vec<Backup>,
    /// The repository of each, by its id.
    repositories: BTreeMap<String, String>,
    /// The first repository that could not be read, and why.
    unreadable: Option<(String, String)>,
}

impl FoundBackups {
    pub(super) fn new(target: &BackupTarget, volume: &str) -> Self {
        Self { volume: volume.to_owned(), target: target.name.clone(), ..Self::default() }
    }

    fn add(&mut self, repository: &str, backups: Vec<Backup>) {
        for backup in backups {
            if self.repositories.insert(backup.id.clone(), repository.to_owned()).is_none() {
                self.backups.push(backup);
            }
        }
        self.backups.sort_by_key(|backup| backup.origin().1);
    }

    /// Takes these as all that the repository has. Returns those that it no longer has.
    pub(super) fn replace(&mut self, repository: &str, listed: Vec<Backup>) -> Vec<Backup> {
        let ids = BTreeSet::from_iter(listed.iter().map(|backup| &backup.id));
        let is_gone = |backup: &mut Backup| {
            self.repositories.get(&backup.id).is_some_and(|own| own == repository)
                && !ids.contains(&backup.id)
        };
        let gone = self.backups.extract_if(.., is_gone).collect();
        self.add(repository, listed);
        gone
    }

    /// The one that a node would read for this history and time.
    pub(super) fn last_until(&self, history: u64, until: Timestamp) -> Option<&Backup> {
        let place = BackupPlace { history, until, ..BackupPlace::default() };
        let ranked = self.backups.iter().filter(|backup| !backup.dump).filter_map(|backup| {
            Some((place.rank(backup.data_id.parse().unwrap_or_default(), backup.origin().1)?, backup))
        });
        ranked.max_by_key(|(rank, _)| *rank).map(|(_, backup)| backup)
    }

    pub(super) fn repository_of(&self, backup: &Backup) -> String {
        self.repositories.get(&backup.id).cloned().unwrap_or_default()
    }

    /// What tells a node to read this very backup.
    pub(super) fn place_of(&self, backup: &Backup) -> BackupPlace {
        let (history, until) = backup.origin();
        BackupPlace {
            volume: self.volume.clone(),
            target: self.target.clone(),
            repository: self.repository_of(backup),
            history,
            until,
            ..BackupPlace::default()
        }
    }

    /// Says under which name the backup was made, if that is not the present one. The backups do not always show whether that was
    /// the volume's former name, or that of data which a restore has set aside.
    pub(super) fn other_name(&self, backup: &Backup) -> Option<String> {
        let (other, _) = BackupTarget::volume_of(self.repositories.get(&backup.id)?)?;
        (other != self.volume).then(|| {
            format!("{} gets backup {:.8}, which was made of the volume {other}", self.volume, backup.id)
        })
    }

    /// Why a backup may exist although it was not found.
    pub(super) fn doubt(&self) -> Option<String> {
        let (former, error) = self.unreadable.as_ref()?;
        Some(format!(
            "If {} was called {former} before, its earlier backups cannot be read: {error}",
            self.volume
        ))
    }
}
