//! `skep swarm restore --from`: brings a swarm back from a backup target and its key.
//!
//! It loads the images, restores the state, removes the old nodes, and has the managers recover each volume.

use std::collections::{BTreeMap, BTreeSet};

use http_body_util::BodyExt;
use skep_client::{Client, Failure, Nothing, Query, body_from};
use skep_model::{BackupTarget, DataId};
use skep_rest::{
    Backup, BackupRepository, BackupTargetCreate, Info, Node, SwarmVolume, VolumeOperation, VolumeRequest,
    from_rfc3339,
};
use skep_terminal::output;
use skep_terminal::output::ago;
use skep_terminal::progress::ProgressDisplay;
use skep_terminal::progress::volume::{VOLUME_POLL, active, operation_line, swarm_volumes};

use super::restore_state::{restore_state, tell_of_paused_targets};
use crate::backup::direct::read_target;
use crate::backup::target_add::add;
use crate::{DaemonCode, SavedSwarm};

/// Files that may be large go here, not into memory, unless TMPDIR says otherwise.
const SCRATCH: &str = "/var/tmp";
/// How many looks in a row may find nothing in progress, before that counts.
const LOOKS_PATIENT: u32 = 25;

/// What the user has given.
pub(super) struct Recovery {
    pub(super) address: BackupTargetCreate,
    pub(super) key: String,
    /// Which state; the newest if empty.
    pub(super) at: String,
    pub(super) advertise: String,
    pub(super) keep_nodes: bool,
}

impl Recovery {
    pub(super) async fn run(self, client: &Client) -> Result<(), Failure> {
        if client.get::<Info>("/info").await?.swarm.local_node_state != "inactive" {
            return Err(Failure::Invalid(
                "This node is already part of a swarm. Restore on another host, or first run \"skep swarm leave --force\"."
                    .into(),
            ));
        }
        let saved = self.download().await?;
        output::line(format!(
            "Found the swarm's state from {}.",
            ago(&saved.time.to_string()).to_lowercase()
        ))?;
        let lost_images = saved.images.clone().and_then(Result::err);
        if let Some(error) = &lost_images {
            output::warning(&format!("WARNING: the images cannot be read: {error}"));
        }
        self.restore(client, saved).await?;
        let text = "The swarm is restored without the images that no registry has. Build them again, or run \"skep load\".";
        lost_images.map_or(Ok(()), |_| Err(Failure::Invalid(text.into())))
    }

    async fn restore(self, client: &Client, saved: SavedSwarm) -> Result<(), Failure> {
        if let Some(Ok(path)) = &saved.images {
            let file = tokio::fs::File::open(path).await.map_err(|error| Failure::file(path, error))?;
            let answer = client.upload("/images/load", body_from(file)).await?.collect().await;
            answer.map_err(|error| Failure::operation("loading the images", error))?;
        }
        let own = restore_state(client, &saved.state, &self.advertise).await?;
        // The URL and the credentials may have changed since.
        let target = saved.target.clone();
        add(client, target.clone(), self.address, self.key, String::new()).await?;
        drop(saved);
        tell_of_paused_targets(client).await?;
        if self.keep_nodes {
            warn_of_newer_data(client, &target).await?;
            return output::line(
                "Tasks wait for the nodes with their data. If one is lost, \"skep why\" gives the commands that recover its volumes.",
            );
        }
        let before = swarm_volumes(client).await?;
        for node in client.get::<Vec<Node>>("/nodes").await?.into_iter().filter(|node| node.id != own) {
            let _: Nothing = client.delete(&format!("/nodes/{}?force=1", node.id)).await?;
        }
        volumes_restored(client, &target, &before).await
    }

    async fn download(&self) -> Result<SavedSwarm, Failure> {
        let id = self.chosen_state().await?;
        let usual = Some(std::path::PathBuf::from(SCRATCH))
            .filter(|it| it.is_dir() && std::env::var_os("TMPDIR").is_none());
        let scratch = usual.unwrap_or_else(std::env::temp_dir);
        let read_swarm = DaemonCode::get()?.read_swarm;
        read_target(&self.address, &self.key, move |place, key| read_swarm(place, key, &id, &scratch)).await
    }

    async fn chosen_state(&self) -> Result<String, Failure> {
        let DaemonCode { backups, choose_backup, .. } = *DaemonCode::get()?;
        let all = read_target(&self.address, &self.key, move |place, key| {
            backups(place, key, BackupTarget::SWARM_REPOSITORY)
        })
        .await?;
        let list = format!("see \"skep backup ls --from {}\"", self.address.url);
        let chosen = choose_backup(&all, &self.at, from_rfc3339(&jiff::Timestamp::now().to_string()))
            .map_err(|missing| Failure::Invalid(format!("the swarm's state has {missing}: {list}")))?;
        let other = all.iter().rfind(|it| !it.swarm_id.is_empty() && it.swarm_id != chosen.swarm_id);
        if let Some(other) = other.filter(|_| self.at.is_empty()) {
            output::warning(&format!(
                "WARNING: another swarm has used this target before. To restore that one instead, use --at {:.8}",
                other.id
            ));
        }
        Ok(chosen.id.clone())
    }
}

/// A node that was down during a failover does not know of it, and neither does a state from before it. Only the backups do.
async fn warn_of_newer_data(client: &Client, target: &str) -> Result<(), Failure> {
    let repositories = repositories(client, target).await?;
    for warning in newer_data(&swarm_volumes(client).await?, &repositories) {
        output::warning(&warning);
    }
    Ok(())
}

async fn repositories(client: &Client, target: &str) -> Result<Vec<BackupRepository>, Failure> {
    client.get(Query::new("/backups").with("target", target).as_str()).await
}

/// The id of the volume's newest dump. Later ones may be of an empty database.
fn newest_dump<'r>(repositories: &'r [BackupRepository], volume: &SwarmVolume) -> Option<&'r str> {
    let backups = repositories
        .iter()
        .filter(|own| own.volume == volume.name && own.slot == volume.slot)
        .flat_map(|own| &own.backups);
    Some(&backups.filter(|backup| backup.dump).max_by_key(|backup| backup.origin().1)?.id)
}

fn newer_data(volumes: &[SwarmVolume], repositories: &[BackupRepository]) -> BTreeSet<String> {
    let id = |text: &str| text.parse::<DataId>().unwrap_or_default();
    let mut warnings = BTreeSet::new();
    for SwarmVolume { name, hostname, data_id, .. } in volumes.iter().filter(|it| it.in_use) {
        let backups = repositories.iter().filter(|it| it.volume == *name).flat_map(|it| &it.backups);
        let is_newer = |backup: &&Backup| id(&backup.data_id).supersedes(id(data_id));
        let Some(newest) = backups.filter(is_newer).max_by_key(|backup| backup.origin().1) else { continue };
        let command = match newest.dump {
            true => format!("skep backup cat {:.8}", newest.id),
            false => format!("skep volume restore --at {:.8} {name}", newest.id),
        };
        warnings.insert(format!(
            "WARNING: volume {name} was moved, failed over or restored after this state, so {hostname} may start its task on OLD \
             data. If the node with the newer data is lost, run \"{command}\""
        ));
    }
    warnings
}

/// Recovers each volume that has a backup, or a copy on this host, and waits until it is back, or cannot be. `before` are those of the old swarm.
async fn volumes_restored(client: &Client, target: &str, before: &[SwarmVolume]) -> Result<(), Failure> {
    let protected = || before.iter().filter_map(|volume| Some((&volume.name, volume.protection.as_ref()?)));
    let earlier: BTreeSet<String> =
        protected().filter_map(|(_, own)| Some(own.operation.as_ref()?.id.clone())).collect();
    let dumped = BTreeSet::from_iter(protected().filter(|(_, own)| own.backup.dump).map(|(name, _)| name));
    // The list only completes the advice, so the volumes are restored without it. The dumps may also be in another target.
    let listed =
        if dumped.is_empty() { Vec::new() } else { repositories(client, target).await.unwrap_or_default() };
    let dump = |volume: &SwarmVolume| {
        dumped.contains(&volume.name).then(|| newest_dump(&listed, volume).unwrap_or("ID"))
    };
    let backed_up = BTreeSet::from_iter(
        protected().filter(|(_, own)| !own.backup.last_success.is_empty()).map(|(name, _)| name),
    );
    let is_saved = |volume: &SwarmVolume| {
        let Some(own) = volume.protection.as_ref().filter(|_| volume.in_use) else { return false };
        let has_files = !own.backup.last_success.is_empty() && !own.backup.dump;
        let has_failed_over =
            own.operation.as_ref().is_some_and(|it| it.kind == "failover" && !earlier.contains(&it.id));
        has_files || has_failed_over || own.copies.iter().any(|copy| !copy.time.is_empty())
    };
    let (mut display, mut idle) = (ProgressDisplay::new(false), 0);
    loop {
        let all = swarm_volumes(client).await?;
        let protections = || {
            all.iter().filter(|volume| is_saved(volume)).filter_map(|it| Some((it, it.protection.as_ref()?)))
        };
        let line = |(volume, own): (&SwarmVolume, &skep_rest::VolumeProtection)| {
            let operation = own.operation.as_ref().filter(|operation| !earlier.contains(&operation.id))?;
            Some(((volume.name.clone(), volume.slot), operation_line(&volume.name, operation)))
        };
        display
            .show_lines(protections().filter_map(line).collect::<BTreeMap<_, _>>().into_values().collect())?;
        let left: Vec<_> = protections().filter(|(volume, _)| volume.node_state == "removed").collect();
        let has_tried = |own: &skep_rest::VolumeProtection| {
            own.operation.as_ref().is_some_and(|it| !earlier.contains(&it.id) && !it.error.is_empty())
        };
        for (volume, _) in left.iter().filter(|(_, own)| active(own).is_none() && !has_tried(own)) {
            let request = VolumeRequest { from: volume.node_id.clone(), ..VolumeRequest::default() };
            // The managers may not be able to choose yet. If that lasts, its problems say why.
            drop(
                client
                    .post::<VolumeOperation>(&format!("/swarm/volumes/{}/recover", volume.name), &request)
                    .await,
            );
        }
        idle = if left.iter().any(|(_, own)| active(own).is_some()) { 0 } else { idle + 1 };
        if left.is_empty() || idle > LOOKS_PATIENT {
            // A volume is also listed for each service that has used it before.
            let used =
                BTreeSet::from_iter(all.iter().filter(|it| it.in_use).map(|it| (&it.node_id, &it.name)));
            let could_be_restored = |volume: &SwarmVolume| {
                backed_up.contains(&volume.name) && !used.contains(&(&volume.node_id, &volume.name))
            };
            let missing = all.iter().filter(|volume| {
                (volume.in_use || could_be_restored(volume)) && !is_saved(volume) && volume.slot > 0
            });
            for warning in BTreeSet::from_iter(missing.map(|volume| missing_volume(volume, dump(volume)))) {
                output::warning(&warning);
            }
            let text = Vec::from_iter(left.iter().map(|(volume, own)| not_restored(volume, own))).join("\n");
            return if left.is_empty() { Ok(()) } else { Err(Failure::Invalid(text)) };
        }
        tokio::time::sleep(VOLUME_POLL).await;
    }
}

/// Says why a volume with a backup is not back, and offers the ways to go on.
fn not_restored(volume: &SwarmVolume, own: &skep_rest::VolumeProtection) -> String {
    let SwarmVolume { name, service, slot, hostname, directory, .. } = volume;
    let error = own.operation.as_ref().map(|operation| &operation.error).filter(|error| !error.is_empty());
    let mut lines = vec![format!("Volume {name} is not restored, so {service}.{slot} waits.")];
    lines.extend(error.or(own.problems.first()).map(|reason| format!("  cause: {reason}")));
    lines.push(format!("  to use the backup: skep volume restore {name}"));
    if !directory.is_empty() {
        lines.push(format!(
            "  to go on with what this host has in {directory}: skep volume rm --force --node {hostname} {name}"
        ));
    }
    lines.join("\n")
}

/// `dump` is the id of the one to load, if its backups are dumps.
fn missing_volume(
    SwarmVolume { name, service, slot, in_use, protection, hostname, .. }: &SwarmVolume,
    dump: Option<&str>,
) -> String {
    let is_scheduled = protection.as_ref().is_some_and(|own| !own.schedule.is_empty());
    let waits = format!(
        "{service}.{slot} waits for {hostname}. To start it with an empty one, run \"skep volume rm --force --node {hostname} {name}\""
    );
    let outcome = match in_use {
        true if let Some(id) = dump => {
            format!("its backups are dumps, so {waits}. Then load the dump with \"skep backup cat {id:.8}\"")
        }
        true if is_scheduled => format!("its first backup had not been made, so {waits}"),
        true => format!("it has no backup, so {waits}"),
        false => "no service uses it".to_owned(),
    };
    format!("WARNING: volume {name} is not restored: {outcome}. See \"skep backup ls {name}\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_from_after_a_failover_is_newer_than_the_restored_state() {
        let id = |history, branch| DataId { history, branch }.to_string();
        let volumes = [SwarmVolume { data_id: id(7, 1), in_use: true, ..SwarmVolume::default() }];
        for (data_id, warnings) in [(id(7, 2), 1), (id(7, 1), 0), (id(8, 2), 0)] {
            let backups = vec![Backup { data_id, ..Backup::default() }];
            assert_eq!(
                newer_data(&volumes, &[BackupRepository { backups, ..BackupRepository::default() }]).len(),
                warnings
            );
        }
    }
}
