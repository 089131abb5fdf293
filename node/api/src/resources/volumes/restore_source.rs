//! Finds the backups that a restore reads.
//!
//! A volume's repository is named after it, and the swarm forgets a former name at the next backup. Earlier backups are then found by
//! the history of their data. That means reading all repositories, so it is done only to go back in time.

use std::collections::BTreeMap;

use skep_manager::find_backup_target;
use skep_model::{BackupPlace, BackupTarget, GroupVolume, NodeId, Timestamp};
use skep_rest::{Backup, VolumeRequest};
use skep_store::View;

use super::backups::{in_target, key_of, read_backups, refused};
use crate::backup_catalog::{self, Ancestry, Histories, has_id, was_left_behind};
use crate::context::api::Api;
use crate::http::refusal::Refusal;

/// The backup of the volume with this name, and what the user must know about the choice.
pub(super) async fn source(
    api: &Api,
    view: &View,
    name: &str,
    home: Option<NodeId>,
    body: &VolumeRequest,
) -> Result<(BackupPlace, String), Refusal> {
    let known = home.and_then(|home| view.group_of(home, name)?.volume(name));
    let recorded = home.and_then(|home| view.volumes_named(name, Some(home)).map(|record| record.slot).min());
    let usual =
        BackupTarget::repository(name, known.map(|it| it.slot).or(recorded).or(body.slot).unwrap_or(1));
    let target = [
        body.target.clone(),
        known.map(|it| it.backup.target.clone()).unwrap_or_default(),
        policy_target(view, name),
    ];
    let target =
        find_backup_target(view, target.iter().find(|name| !name.is_empty()).map_or("", |name| name))?;
    let mut found = FoundBackups::default();
    found.add(&usual, read_backups(api, target, &usual).await?);
    if let Some(former) = known.map(GroupVolume::repository).filter(|path| *path != usual) {
        found.add(&former, read_backups(api, target, &former).await?);
    }
    let is_lost = !home.and_then(|home| view.node(home)).is_some_and(|node| node.may_be_up());
    let mut left_behind = None;
    if is_lost
        && body.at.is_empty()
        && let Some(volume) = known
    {
        left_behind = found.backups.last().filter(|newest| was_left_behind(volume, newest)).map(|newest| {
            format!("backup {0:.8} is newer, but the volume has gone on without its writes. To restore it, use --at {0:.8}", newest.id)
        });
        found.backups.retain(|backup| !was_left_behind(volume, backup));
    }
    let mut histories = histories(view, name, home);
    histories
        .own
        .extend(known.filter(|it| it.backup.succeeded_at != Timestamp::NEVER).map(|it| it.backup.history));
    let is_named = found.backups.iter().any(|backup| has_id(backup, &body.at));
    if !body.at.is_empty()
        && !is_named
        && let Some(volume) = known
    {
        found.add_former_names(api, view, target, volume).await?;
    }
    let chosen = histories.choose(&found.backups, &body.at, api.env.now()).map_err(|reason| {
        let missing = format!("volume {name} has {reason} in the target {}", target.name);
        Refusal::not_found(Vec::from_iter([missing].into_iter().chain(found.doubt(name))).join(". "))
    })?;
    if chosen.dump {
        return Err(Refusal::malformed(format!(
            "this backup of {name} is a dump, which only its database can load: pipe \"skep backup cat {:.8}\" into that. See \
             \"Large databases\" in docs/database.md",
            chosen.id
        )));
    }
    let warning = histories.warning(&found.backups, &chosen).or(left_behind);
    let is_chosen_by_time = !body.at.is_empty() && !has_id(&chosen, &body.at);
    let other_name = found.other_name(name, &chosen).filter(|_| is_chosen_by_time);
    let warnings = Vec::from_iter(warning.into_iter().chain(other_name).chain(found.doubt(name)));
    let repository = found.repositories.remove(&chosen.id).unwrap_or(usual);
    let (history, until) = chosen.origin();
    let place =
        BackupPlace { target: target.name.clone(), repository, history, until, ..BackupPlace::default() };
    Ok((place, warnings.join(". ")))
}

/// Where the other volumes of a restore had their backups at the time that it goes back to.
#[derive(Debug, Default)]
pub(super) struct FormerRepositories {
    /// By the names of the volumes.
    pub(super) paths: BTreeMap<String, String>,
    /// About those that had another name then, or may have had a repository that cannot be read.
    pub(super) warnings: Vec<String>,
}

/// For the volumes that go back with the one of this `place`.
pub(super) async fn former_repositories(
    api: &Api,
    view: &View,
    home: Option<NodeId>,
    place: &BackupPlace,
    body: &VolumeRequest,
) -> Result<FormerRepositories, Refusal> {
    let mut repositories = FormerRepositories::default();
    let Some(group) = home.and_then(|home| view.group_of(home, &place.volume)) else {
        return Ok(repositories);
    };
    let is_lost = !view.node(group.node).is_some_and(|node| node.may_be_up());
    for volume in group.volumes.iter().filter(|volume| volume.name != place.volume) {
        let goes_back = is_lost || body.others.contains(&volume.name);
        let is_earlier = place.until != Timestamp::NEVER && place.until < volume.backup.succeeded_at;
        if goes_back
            && is_earlier
            && let Some(target) = view.backup_target(&volume.backup.target)
        {
            let mut found = FoundBackups::default();
            found.add(&volume.repository(), read_backups(api, target, &volume.repository()).await?);
            found.add_former_names(api, view, target, volume).await?;
            let fits = |backup: &&Backup| {
                let (history, time) = backup.origin();
                history == volume.backup.history && time <= place.until
            };
            if let Some(backup) = found.backups.iter().rfind(fits)
                && let Some(path) = found.repositories.get(&backup.id)
            {
                repositories.paths.insert(volume.name.clone(), path.clone());
                repositories.warnings.extend(found.other_name(&volume.name, backup));
            }
            repositories.warnings.extend(found.doubt(&volume.name));
        }
    }
    Ok(repositories)
}

/// Backups from several repositories of one target.
#[derive(Debug, Default)]
struct FoundBackups {
    /// Oldest first.
    backups: Vec<Backup>,
    /// The repository of each, by its id.
    repositories: BTreeMap<String, String>,
    /// The first repository that could not be read, and why.
    unreadable: Option<(String, String)>,
}

impl FoundBackups {
    fn add(&mut self, repository: &str, backups: Vec<Backup>) {
        for backup in backups {
            if self.repositories.insert(backup.id.clone(), repository.to_owned()).is_none() {
                self.backups.push(backup);
            }
        }
        self.backups.sort_by_key(|backup| backup.origin().1);
    }

    /// Adds the backups of the volume's data under other names.
    async fn add_former_names(
        &mut self,
        api: &Api,
        view: &View,
        target: &BackupTarget,
        volume: &GroupVolume,
    ) -> Result<(), Refusal> {
        let history = volume.data.history;
        if !volume.data.is_known() || history != volume.backup.history {
            return Ok(());
        }
        // The data that a restore has set aside has the same history, and may have been backed up since.
        let is_relative =
            |name: &str| view.volumes_named(name, None).any(|other| other.data.history == history);
        let key = key_of(target)?;
        let all = in_target(api, target, move |place, _| backup_catalog::repositories(place, &key, "", None));
        let all = all.await?.map_err(refused)?;
        let ancestry = Ancestry::of(volume.data, all.iter().flat_map(|repository| &repository.backups));
        for mut repository in all {
            if repository.volume != volume.name && is_relative(&repository.volume) {
                continue;
            }
            repository.backups.retain(|backup| ancestry.includes(backup));
            self.add(&repository.path, repository.backups);
            if !repository.error.is_empty() && !repository.volume.is_empty() {
                self.unreadable.get_or_insert((repository.volume, repository.error));
            }
        }
        Ok(())
    }

    /// Says under which name the backup was made, if that is not this one. The backups do not always show whether that was the
    /// volume's former name, or that of data which a restore has set aside.
    fn other_name(&self, name: &str, backup: &Backup) -> Option<String> {
        let (other, _) = BackupTarget::volume_of(self.repositories.get(&backup.id)?)?;
        (other != name)
            .then(|| format!("{name} gets backup {:.8}, which was made of the volume {other}", backup.id))
    }

    /// Why a backup of the volume with this name may exist although it was not found.
    fn doubt(&self, name: &str) -> Option<String> {
        let (former, error) = self.unreadable.as_ref()?;
        Some(format!("If {name} was called {former} before, its earlier backups cannot be read: {error}"))
    }
}

fn histories(view: &View, name: &str, home: Option<NodeId>) -> Histories {
    let recorded = view.volumes().map(|it| (it.node, &it.name, it.data));
    let grouped = view
        .volume_groups()
        .flat_map(|group| group.volumes.iter().map(move |it| (group.node, &it.name, it.data)));
    let mut all = Histories::default();
    for (node, volume, data) in recorded.chain(grouped).filter(|it| it.2.is_known()) {
        let list = if Some(node) == home && volume == name { &mut all.own } else { &mut all.others };
        list.push(data.history);
    }
    // A slot still mounts the name if its volume was set aside for one that is lost since.
    if home.is_none() {
        let set_aside =
            view.volumes_mounted(name, None).filter(|record| record.name != name && record.data.is_known());
        all.own.extend(set_aside.map(|record| record.data.history));
    }
    all
}

/// The target that a service names for the volume; empty if none does.
fn policy_target(view: &View, name: &str) -> String {
    let users = view.services().filter(|service| {
        service.spec.data_mounts(service.id, 1, &service.spec).iter().any(|it| it.name == name)
    });
    let mut policies = users.filter_map(|service| service.spec.backup_policy(service.id, 1, name));
    policies.next().map(|policy| policy.target.clone()).unwrap_or_default()
}
