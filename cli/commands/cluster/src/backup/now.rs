//! `skep backup now`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_model::{ServiceSpec, limits};
use skep_rest::{BackupStatus, BackupTarget, SwarmVolume, VolumeOperation, VolumeProtection, VolumeRequest};
use skep_terminal::progress::volume::{VOLUME_POLL, amount, swarm_volumes};
use skep_terminal::progress::{ProgressDisplay, get_patiently};

use super::status::{path_of, places, unwritten, warn_of_unwritten};
use crate::volume::operation::path;

/// How long a node usually takes to notice the first write to a place, and to report it.
const FIRST_WRITE_WAIT: Duration = Duration::from_secs(4);

/// Back up volumes now, then the swarm's state, and wait until all is stored and read back. These backups of volumes stay
/// until you remove them.
#[derive(Debug, Args)]
pub struct Now {
    /// The target; by default each volume's own.
    #[arg(long, value_name = "NAME")]
    target: Option<String>,
    /// Slot of the replica that has the volume; by default all.
    #[arg(long, value_name = "NUMBER", requires = "volumes")]
    slot: Option<u32>,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// Names of volumes; by default all that have a backup schedule.
    volumes: Vec<String>,
}

/// A volume by its name and slot; the slot is 0 if no service has used it.
/// The id of its node follows, if those two do not tell.
type Chosen = (String, u32, Option<String>);

fn is_chosen(own: &SwarmVolume, (name, slot, node): &Chosen) -> bool {
    own.name == *name
        && (*slot == 0 || own.slot == *slot)
        && node.as_ref().is_none_or(|id| *id == own.node_id)
}

impl Now {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut errors = Vec::new();
        if self.volumes.is_empty() {
            warn_of_unwritten(&still_unwritten(client).await?);
        }
        let volumes = self.settled_volumes(client).await?;
        if self.volumes.is_empty() {
            warn_of_unscheduled(&volumes);
        }
        let saved = self.save_volumes(client, &volumes, self.chosen(&volumes), &mut errors).await?;
        let all: Vec<BackupTarget> = client.get("/backups/targets").await?;
        let targets: BTreeSet<String> = match (&self.target, self.volumes.is_empty()) {
            (_, false) => saved,
            (Some(name), true) => [name.clone()].into(),
            (None, true) if all.iter().all(|own| own.paused) && errors.is_empty() => {
                let text = "the swarm has no active backup target: see \"skep backup target ls\" and \"skep backup target add\"";
                return Err(Failure::Invalid(text.into()));
            }
            (None, true) => all.into_iter().filter(|own| !own.paused).map(|own| own.name).collect(),
        };
        for name in &targets {
            let _: Nothing = client.post(&format!("{}/backup", super::access::path(name)), &()).await?;
        }
        let of_swarm = async || {
            let all: Vec<BackupTarget> = get_patiently(client, "/backups/targets").await?;
            let asked = all.into_iter().filter(|own| targets.contains(&own.name));
            Ok(asked.map(|own| (format!("the swarm's state (target {})", own.name), own.swarm)).collect())
        };
        self.wait(&mut errors, of_swarm).await?;
        if errors.is_empty() { Ok(()) } else { Err(Failure::Invalid(errors.join("\n"))) }
    }

    /// Returns the targets of the backups that have succeeded. `volumes` tells which belong together.
    async fn save_volumes(
        &self,
        client: &Client,
        volumes: &[SwarmVolume],
        all: BTreeSet<Chosen>,
        errors: &mut Vec<String>,
    ) -> Result<BTreeSet<String>, Failure> {
        let (mut asked, mut groups) = (BTreeSet::new(), BTreeSet::new());
        for chosen in all {
            // One request saves all volumes of a group that have a schedule.
            let found =
                volumes.iter().find(|it| is_chosen(it, &chosen)).and_then(|it| it.protection.as_ref());
            let group = found.filter(|own| !own.schedule.is_empty()).map(|own| &own.group_id);
            if group.is_some_and(|group| groups.contains(group)) && is_asked(client, &chosen).await? {
                asked.insert(chosen);
                continue;
            }
            groups.extend(group);
            let (name, slot, node) = chosen.clone();
            let (target, own) =
                (self.target.clone().unwrap_or_default(), Some(slot).filter(|slot| *slot > 0));
            let request = VolumeRequest {
                slot: own,
                from: node.unwrap_or_default(),
                target,
                ..VolumeRequest::default()
            };
            match client.post::<VolumeOperation>(&path(&name, "backup"), &request).await {
                Ok(_) => drop(asked.insert(chosen)),
                Err(Failure::Daemon { message, .. }) => errors.push(message),
                Err(other) => return Err(other),
            }
        }
        self.wait(errors, async || Ok(statuses(swarm_volumes(client).await?, &asked))).await
    }

    /// Waits for volumes that were just deployed: a node reports them a moment after their tasks.
    async fn settled_volumes(&self, client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
        let deadline = Instant::now() + limits::VOLUME_REPORT_WAIT;
        let is_awaited = |own: &SwarmVolume| match self.volumes.contains(&own.name) {
            true => own.pending || (own.in_use && own.data_id.is_empty() && own.node_state == "ready"),
            false => own.pending && self.volumes.is_empty(),
        };
        loop {
            let all = swarm_volumes(client).await?;
            if !all.iter().any(is_awaited) || Instant::now() >= deadline {
                return Ok(all);
            }
            tokio::time::sleep(VOLUME_POLL).await;
        }
    }

    /// Replicas that share a volume on one node count once.
    fn chosen(&self, all: &[SwarmVolume]) -> BTreeSet<Chosen> {
        let is_wanted = |own: &&SwarmVolume| match self.volumes.is_empty() {
            true => is_scheduled(own),
            false => self.volumes.contains(&own.name) && self.slot.is_none_or(|slot| slot == own.slot),
        };
        let mut lowest = BTreeMap::<(&String, &String), u32>::new();
        for own in all.iter().filter(is_wanted).filter(|own| own.in_use && own.slot > 0) {
            lowest
                .entry((&own.name, &own.node_id))
                .and_modify(|slot: &mut u32| *slot = own.slot.min(*slot))
                .or_insert(own.slot);
        }
        let mut chosen = BTreeSet::<Chosen>::new();
        for ((name, node), slot) in lowest {
            let has_twin = all.iter().any(|it| it.name == *name && it.slot == slot && it.node_id != *node);
            chosen.insert((name.clone(), slot, has_twin.then(|| node.clone())));
        }
        let others: Vec<_> =
            self.volumes.iter().filter(|name| !chosen.iter().any(|own| own.0 == **name)).collect();
        chosen.extend(others.into_iter().map(|name| (name.clone(), self.slot.unwrap_or(0), None)));
        chosen
    }

    /// Waits until none of the backups is in progress. Returns the targets of those that succeeded.
    async fn wait(
        &self,
        errors: &mut Vec<String>,
        look: impl AsyncFn() -> Result<BTreeMap<String, BackupStatus>, Failure>,
    ) -> Result<BTreeSet<String>, Failure> {
        let mut display = ProgressDisplay::new(self.quiet);
        loop {
            let all = look().await?;
            let line = |(name, status): (&String, &BackupStatus)| match (status.in_progress, status.failed) {
                (true, _) => format!("{name}: saving{}", amount(status.done_bytes, status.total_bytes)),
                (false, true) => format!("{name}: failed"),
                (false, false) if status.empty => format!("{name}: saved, but it is empty"),
                (false, false) => format!("{name}: saved"),
            };
            display.show_lines(all.iter().map(line).collect())?;
            if all.values().all(|status| !status.in_progress) {
                let (failed, good): (Vec<_>, Vec<_>) = all.into_iter().partition(|own| own.1.failed);
                errors.extend(
                    failed.iter().map(|(name, own)| format!("the backup of {name} failed: {}", own.error)),
                );
                for (name, own) in good.iter().filter(|own| !own.1.error.is_empty()) {
                    skep_terminal::output::warning(&format!(
                        "WARNING: old backups of {name} were not removed: {}",
                        own.error
                    ));
                }
                return Ok(good.into_iter().map(|own| own.1.target).collect());
            }
            tokio::time::sleep(VOLUME_POLL).await;
        }
    }
}

/// Backs up those of the volumes that have a schedule.
pub async fn save_scheduled(client: &Client, wanted: &[SwarmVolume]) -> Result<(), Failure> {
    let is_wanted =
        |own: &SwarmVolume| wanted.iter().any(|it| (&it.name, &it.node_id) == (&own.name, &own.node_id));
    let all = swarm_volumes(client).await?.into_iter();
    let volumes =
        BTreeSet::from_iter(all.filter(|own| is_wanted(own) && is_scheduled(own)).map(|own| own.name));
    if volumes.is_empty() {
        return Ok(());
    }
    Now { target: None, slot: None, quiet: false, volumes: Vec::from_iter(volumes) }.run(client).await
}

/// Backs up the files of volumes whose schedules have gone with their services: each to the target that it had, or else to the one that
/// these specs ask for.
pub async fn save_stopped(
    client: &Client,
    wanted: &[SwarmVolume],
    specs: &[ServiceSpec],
) -> Result<(), Failure> {
    let mut by_target = BTreeMap::<String, BTreeSet<Chosen>>::new();
    for own in swarm_volumes(client).await? {
        let is_wanted = wanted.iter().any(|it| (&it.name, &it.node_id) == (&own.name, &own.node_id));
        if is_wanted
            && own.node_state == "ready"
            && let Some(target) = last_target(&own, specs)
        {
            by_target.entry(target.to_owned()).or_default().insert((
                own.name.clone(),
                0,
                Some(own.node_id.clone()),
            ));
        }
    }
    for (target, chosen) in by_target {
        let now = Now { target: Some(target), slot: None, quiet: false, volumes: Vec::new() };
        let mut errors = Vec::new();
        now.save_volumes(client, &[], chosen, &mut errors).await?;
        if !errors.is_empty() {
            return Err(Failure::Invalid(errors.join("\n")));
        }
    }
    Ok(())
}

/// Where the last backup of a volume goes; empty for the default target. None if it has dumps, which need a running service.
fn last_target<'a>(volume: &'a SwarmVolume, specs: &'a [ServiceSpec]) -> Option<&'a str> {
    if let Some(VolumeProtection { backup, .. }) = &volume.protection
        && !backup.last_success.is_empty()
    {
        return (!backup.dump).then_some(&backup.target);
    }
    let asked = specs.iter().find_map(|spec| match volume.target.as_str() {
        "" => spec.backup_of_volume(volume.slot.max(1), &volume.name),
        path => (spec.name == volume.service).then(|| spec.backup_of_path(path))?,
    });
    (!volume.dispensable).then_some(&asked?.target)
}

/// What was written just before this command belongs in its backup.
async fn still_unwritten(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    let deadline = Instant::now() + FIRST_WRITE_WAIT;
    loop {
        let places = unwritten(client).await?;
        if places.is_empty() || Instant::now() >= deadline {
            return Ok(places);
        }
        tokio::time::sleep(VOLUME_POLL).await;
    }
}

fn is_scheduled(volume: &SwarmVolume) -> bool {
    volume.pending || volume.protection.as_ref().is_some_and(|it| !it.schedule.is_empty())
}

fn warn_of_unscheduled(all: &[SwarmVolume]) {
    let skipped =
        places(all).into_iter().filter(|(volume, users)| !users.is_empty() && !is_scheduled(volume));
    let names: BTreeSet<String> = skipped
        .map(|(volume, users)| format!("{} of {}", path_of(volume).unwrap_or(&volume.name), users[0]))
        .collect();
    if !names.is_empty() {
        let names = Vec::from_iter(names).join(", ");
        skep_terminal::output::warning(&format!(
            "WARNING: this data has no backup schedule: {names}. See \"skep backup status\""
        ));
    }
}

/// The state of each volume that was asked for. One that is gone has failed.
fn statuses(all: Vec<SwarmVolume>, asked: &BTreeSet<Chosen>) -> BTreeMap<String, BackupStatus> {
    let status = |chosen: &Chosen| {
        let (name, slot, node) = chosen;
        let found = all.iter().filter(|own| is_chosen(own, chosen));
        let host = all.iter().find(|own| Some(&own.node_id) == node.as_ref());
        let name = host.map_or_else(|| name.clone(), |own| format!("{name} on {}", own.hostname));
        let gone = || BackupStatus {
            failed: true,
            error: "the volume was removed".into(),
            ..BackupStatus::default()
        };
        let statuses = found.filter_map(|own| Some(&own.protection.as_ref()?.backup));
        let status =
            statuses.max_by_key(|own| (own.in_progress, &own.last_attempt)).cloned().unwrap_or_else(gone);
        (if *slot > 1 { format!("{name} (slot {slot})") } else { name }, status)
    };
    asked.iter().map(status).collect()
}

/// Whether a backup of the volume is requested or running.
async fn is_asked(client: &Client, chosen: &Chosen) -> Result<bool, Failure> {
    let statuses = statuses(swarm_volumes(client).await?, &[chosen.clone()].into());
    Ok(statuses.values().all(|status| status.in_progress))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_is_named_only_where_name_and_slot_do_not_tell() {
        let volume = |(slot, node): (u32, &str)| SwarmVolume {
            name: "up".into(),
            slot,
            node_id: node.into(),
            in_use: true,
            ..SwarmVolume::default()
        };
        let now = Now { target: None, slot: None, quiet: true, volumes: vec!["up".into()] };
        let chosen = now.chosen(&[(1, "a"), (1, "b"), (2, "c")].map(volume));
        let nodes: Vec<_> = chosen.iter().map(|own| own.2.as_deref()).collect();
        assert_eq!(nodes, [Some("a"), Some("b"), None]);
    }
}
