//! Chooses the backups that a restore reads.
//!
//! Every volume of a restore is looked for under all its names, unless the names that the swarm knows have the very backup that is wanted.

use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_manager::find_backup_target;
use skep_manager::groups::restored_along;
use skep_model::{BackupPlace, BackupTarget, GroupVolume, NodeId, Timestamp, VolumeGroup};
use skep_rest::{Backup, VolumeRequest};
use skep_store::View;

use super::found_backups::{FoundBackups, Search, includes_newest};
use crate::backup_catalog::{Histories, has_id, was_left_behind};

/// What a restore reads.
#[derive(Debug)]
pub(super) struct Sources {
    /// The backup of the volume that the request is about.
    pub(super) place: BackupPlace,
    /// Those of the volumes that go back with it.
    pub(super) others: Vec<BackupPlace>,
    /// What the user must know about the choice.
    pub(super) warnings: Vec<String>,
}

pub(super) async fn sources(
    api: &Api,
    view: &View,
    name: &str,
    home: Option<NodeId>,
    body: &VolumeRequest,
) -> Result<Sources, Refusal> {
    let group = home.and_then(|home| view.group_of(home, name));
    let known = group.and_then(|group| group.volume(name));
    let recorded = home.and_then(|home| view.volumes_named(name, Some(home)).map(|record| record.slot).min());
    let slot = known.map(|it| it.slot).or(recorded).or(body.slot).unwrap_or(1);
    let target = target_of(view, name, known, body)?;
    let mut search = Search::new(api, view);
    let mut found = search.under_known_names(target, name, slot, known).await?;
    if let Some(volume) = known {
        let is_found = match body.at.as_str() {
            "" => includes_newest(&found.backups, volume),
            at => found.backups.iter().any(|backup| has_id(backup, at)),
        };
        if !is_found {
            search.add_former_names(&mut found, target, volume).await?;
        }
    }
    let (mut chosen, warning) =
        choose(view, &found, home, known, &body.at, api.env.now()).map_err(|reason| {
            let missing = format!("volume {name} has {reason} in the target {}", target.name);
            Refusal::not_found(Vec::from_iter([missing].into_iter().chain(found.doubt())).join(". "))
        })?;
    refuse_dump(name, &chosen, &found.backups)?;

    let mut warnings = Vec::from_iter(warning);
    let mut others = Vec::new();
    if let Some((group, volume)) = group.zip(known).filter(|_| body.new_name.is_empty()) {
        let newest = time_of(&chosen);
        others = companions(&mut search, group, target, name, newest, body).await?;
        let mismatches = Vec::from_iter(others.iter().filter_map(|other| other.mismatch(name, &chosen)));
        if !mismatches.is_empty() {
            search.add_former_names(&mut found, target, volume).await?;
        }
        if let Some(shared) = shared_snapshot(&found, &chosen, &others) {
            let (missing, time) = (shown_time(&chosen), shown_time(shared));
            warnings.push(format!(
                "not all of these volumes have a backup of {missing}, so all go back to {time}"
            ));
            chosen = shared.clone();
        } else {
            warnings.extend(mismatches);
        }
        if body.at.is_empty() {
            warnings.extend(others.iter().filter_map(|other| other.passed_over(name, newest)));
        }
    }

    warnings.extend(found.other_name(&chosen).into_iter().chain(found.doubt()));
    let mut places = Vec::new();
    for other in &others {
        if let Some(backup) = other.last_until(time_of(&chosen)) {
            places.push(other.found.place_of(backup));
            warnings.extend(other.found.other_name(backup));
        }
        warnings.extend(other.found.doubt());
    }
    Ok(Sources { place: found.place_of(&chosen), others: places, warnings })
}

/// The backup that the user means, and perhaps a warning about another one that they may mean.
fn choose(
    view: &View,
    found: &FoundBackups,
    home: Option<NodeId>,
    known: Option<&GroupVolume>,
    at: &str,
    now: Timestamp,
) -> Result<(Backup, Option<String>), String> {
    let mut backups = found.backups.clone();
    let mut left_behind = None;
    if let Some(volume) = known.filter(|_| at.is_empty() && is_lost(view, home)) {
        left_behind = backups.last().filter(|newest| was_left_behind(volume, newest)).map(|newest| {
            format!("backup {0:.8} is newer, but the volume has gone on without its writes. To restore it, use --at {0:.8}", newest.id)
        });
        backups.retain(|backup| !was_left_behind(volume, backup));
    }
    let mut histories = histories(view, &found.volume, home);
    histories
        .own
        .extend(known.filter(|it| it.backup.succeeded_at != Timestamp::NEVER).map(|it| it.backup.history));
    let chosen = histories.choose(&backups, at, now)?;
    let warning = histories.warning(&backups, &chosen).or(left_behind);
    Ok((chosen, warning))
}

/// The database may have been started empty to load a dump, and have been dumped since. So that of its earlier data is named too.
fn refuse_dump(name: &str, chosen: &Backup, all: &[Backup]) -> Result<(), Refusal> {
    if !chosen.dump {
        return Ok(());
    }
    let is_earlier = |other: &&Backup| {
        other.dump
            && !other.first
            && other.origin().0 != chosen.origin().0
            && time_of(other) < time_of(chosen)
    };
    let earlier = all.iter().rfind(is_earlier).map(|other| {
        format!(
            " If the volume was replaced since, you want {:.8}, the last dump of the earlier one.",
            other.id
        )
    });
    Err(Refusal::malformed(format!(
        "this backup of {name} is a dump, which only its database can load: pipe \"skep backup cat {:.8}\" into that.{} See \
         \"Large databases\" in docs/database.md",
        chosen.id,
        earlier.unwrap_or_default()
    )))
}

/// A volume that goes back together with the one that the request is about, because it was named or its node is lost.
#[derive(Debug)]
struct Companion {
    found: FoundBackups,
    /// That of its last good backup.
    history: u64,
}

impl Companion {
    fn last_until(&self, until: Timestamp) -> Option<&Backup> {
        self.found.last_until(self.history, until)
    }

    /// Warns if it has a backup after the newest one of the volume with this name.
    fn passed_over(&self, name: &str, newest: Timestamp) -> Option<String> {
        let is_later = |backup: &&Backup| backup.origin().0 == self.history && time_of(backup) > newest;
        let later = self.found.backups.iter().rfind(is_later)?;
        Some(format!(
            "{} has a later backup, of {}, but goes back with {name}",
            self.found.volume,
            shown_time(later)
        ))
    }

    /// Warns if its backup is of another snapshot than the one chosen for the volume with this name.
    fn mismatch(&self, name: &str, chosen: &Backup) -> Option<String> {
        let own = self.last_until(time_of(chosen)).filter(|own| time_of(own) != time_of(chosen))?;
        Some(format!(
            "{} gets its backup of {}, and {name} that of {}, so their data may not fit together",
            self.found.volume,
            shown_time(own),
            shown_time(chosen)
        ))
    }
}

/// The other volumes of the group that go back to this time.
async fn companions(
    search: &mut Search<'_>,
    group: &VolumeGroup,
    usual_target: &BackupTarget,
    name: &str,
    until: Timestamp,
    body: &VolumeRequest,
) -> Result<Vec<Companion>, Refusal> {
    let view = search.view;
    let needed = restored_along(view, group);
    let mut all = Vec::new();
    for volume in group.volumes.iter().filter(|volume| volume.name != name && !volume.backup.is_dump) {
        let goes_back = body.others.contains(&volume.name) || needed.contains(&volume.name);
        let target = if volume.backup.target.is_empty() { &usual_target.name } else { &volume.backup.target };
        let Some(target) = view.backup_target(target).filter(|_| goes_back) else { continue };
        let found = search.under_known_names(target, &volume.name, volume.slot, Some(volume)).await?;
        let mut companion = Companion { found, history: volume.backup.history };
        if companion.last_until(until).map(time_of) != Some(until) {
            search.add_former_names(&mut companion.found, target, volume).await?;
        }
        all.push(companion);
    }
    Ok(all)
}

/// If another volume lacks the chosen snapshot and all have its last one: that backup among those found.
fn shared_snapshot<'f>(found: &'f FoundBackups, chosen: &Backup, others: &[Companion]) -> Option<&'f Backup> {
    let (history, until) = chosen.origin();
    let earliest = others.iter().filter_map(|other| other.last_until(until)).map(time_of).min()?;
    let is_shared = others.iter().all(|other| other.last_until(earliest).map(time_of) == Some(earliest));
    found
        .last_until(history, earliest)
        .filter(|own| earliest < until && is_shared && time_of(own) == earliest)
}

/// In whole seconds, as lists show it.
fn shown_time(backup: &Backup) -> String {
    format!("{:.19}Z", backup.time.trim_end_matches('Z'))
}

fn time_of(backup: &Backup) -> Timestamp {
    backup.origin().1
}

fn is_lost(view: &View, home: Option<NodeId>) -> bool {
    !home.and_then(|home| view.node(home)).is_some_and(|node| node.may_be_up())
}

/// The target that the request names, or else that of the volume's last backup, or of its policy.
fn target_of<'v>(
    view: &'v View,
    name: &str,
    known: Option<&GroupVolume>,
    body: &VolumeRequest,
) -> Result<&'v BackupTarget, Refusal> {
    let names = [
        body.target.clone(),
        known.map(|it| it.backup.target.clone()).unwrap_or_default(),
        policy_target(view, name),
    ];
    Ok(find_backup_target(view, names.iter().find(|name| !name.is_empty()).map_or("", |name| name))?)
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
