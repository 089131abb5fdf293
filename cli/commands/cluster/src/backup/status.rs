//! `skep backup status`.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{SwarmVolume, from_rfc3339};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, ago};

/// Show each place with data, and how much of it would be lost if its node died now.
#[derive(Debug, Args)]
pub struct Status {
    #[command(flatten)]
    listing: ListingFlags,
}

impl Status {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let volumes: Vec<SwarmVolume> = client.get("/swarm/volumes?disks=1").await?;
        let columns = &[
            ("VOLUME", "Name"),
            ("PATH", "Path"),
            ("USED BY", "UsedBy"),
            ("NODE", "Node"),
            ("SCHEDULE", "Schedule"),
            ("RECOVERED FROM", "Source"),
            ("WOULD LOSE", "Loss"),
        ];
        let rows = places(&volumes).into_iter().map(|(volume, users)| row(volume, &users)).collect();
        Listing { columns, rows, identity: "Name" }.print(&self.listing)?;
        warn_of_unwritten(&unwritten(client).await?);
        let flaws =
            volumes.iter().filter_map(|volume| volume.protection.as_ref()).map(|own| &own.backup_flaw);
        for flaw in BTreeSet::from_iter(flaws.filter(|flaw| !flaw.is_empty())) {
            output::warning(&format!(
                "WARNING: {flaw}, so its backups do not count. Use a bucket or a file server."
            ));
        }
        if volumes.iter().any(|volume| volume.protection.is_some()) {
            output::warning(
                "Only what a program has written to disk counts. Redis, for one, saves as rarely as once an hour.",
            );
        }
        Ok(())
    }
}

/// The places that will be backed up once their nodes have seen data in them.
pub(super) async fn unwritten(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    client.get("/swarm/unwritten-volumes").await
}

pub(super) fn warn_of_unwritten(places: &[SwarmVolume]) {
    let warning = |SwarmVolume { directory, target, service, hostname, .. }: &SwarmVolume| match directory
        .is_empty()
    {
        true => format!("{target} of {service} is not backed up until its task is seen to write there."),
        false => format!(
            "WARNING: {directory} is not backed up until it is a directory with files, on a disk of {hostname}"
        ),
    };
    BTreeSet::from_iter(places.iter().map(warning)).iter().for_each(|text| output::warning(text));
}

/// Each volume with data once, with the slots that use it.
pub(super) fn places(all: &[SwarmVolume]) -> Vec<(&SwarmVolume, Vec<String>)> {
    let mut places = BTreeMap::new();
    let used_directories: BTreeSet<_> = all
        .iter()
        .filter(|it| it.in_use && !it.directory.is_empty())
        .map(|it| (&it.node_id, &it.directory))
        .collect();
    let is_former_name =
        |it: &SwarmVolume| !it.in_use && used_directories.contains(&(&it.node_id, &it.directory));
    for volume in all.iter().filter(|volume| !volume.dispensable && !is_former_name(volume)) {
        let (_, users) =
            places.entry((&volume.name, &volume.hostname, &volume.node_id)).or_insert((volume, Vec::new()));
        if volume.in_use {
            users.push(if volume.slot == 0 {
                volume.service.clone()
            } else {
                format!("{}.{}", volume.service, volume.slot)
            });
        }
    }
    places.into_values().collect()
}

/// The path on the host, or that of an anonymous volume in its container.
pub(super) fn path_of(volume: &SwarmVolume) -> Option<&String> {
    [&volume.directory, &volume.target].into_iter().find(|path| !path.is_empty())
}

fn row(volume: &SwarmVolume, users: &[String]) -> Row {
    let protection = volume.protection.clone().unwrap_or_default();
    let backup = &protection.backup;
    let kind = match (backup.dump, backup.empty) {
        (true, _) => "dump",
        (false, true) => "empty backup",
        (false, false) => "backup",
    };
    let mut sources = vec![(protection.recovered_from().to_owned(), format!("{kind} in {}", backup.target))];
    sources.retain(|_| protection.backup_flaw.is_empty());
    let copies = protection.copies.iter().filter(|copy| copy.node_state != "down");
    sources.extend(copies.map(|copy| (copy.time.clone(), format!("copy on {}", copy.hostname))));
    sources.retain(|(time, _)| !time.is_empty());
    let (time, source) = sources.into_iter().max_by_key(|(time, _)| from_rfc3339(time)).unwrap_or_default();
    let loss = if time.is_empty() {
        "everything".into()
    } else {
        ago(&time).trim_end_matches(" ago").to_lowercase()
    };
    let node = match volume.node_state.as_str() {
        "ready" => volume.hostname.clone(),
        state => format!("{} ({state})", volume.hostname),
    };
    vec![
        ("Name", volume.name.clone()),
        ("Path", path_of(volume).cloned().unwrap_or_default()),
        ("UsedBy", users.join(", ")),
        ("Node", node),
        ("Schedule", protection.schedule),
        ("Source", source),
        ("Loss", loss),
        ("SavedAt", time),
        ("FrozenMs", protection.frozen_ms.to_string()),
    ]
}

#[cfg(test)]
mod tests {
    use skep_rest::VolumeCopy;

    use super::*;

    #[test]
    fn the_loss_counts_from_the_newest_backup_or_copy_that_can_be_reached() {
        let field = |volume: &SwarmVolume, name| BTreeMap::from_iter(row(volume, &[]))[name].clone();
        let mut volume = SwarmVolume::default();
        assert_eq!(field(&volume, "Loss"), "everything");
        let own = volume.protection.insert(Default::default());
        (own.backup.last_success, own.backup.target) = ("2026-01-01T00:00:00Z".into(), "s3".into());
        own.copies.push(VolumeCopy {
            hostname: "b".into(),
            time: "2026-01-01T00:00:00.5Z".into(),
            ..VolumeCopy::default()
        });
        assert_eq!(field(&volume, "Source"), "copy on b");
        volume.protection.as_mut().unwrap().copies[0].node_state = "down".into();
        assert_eq!(field(&volume, "Source"), "backup in s3");
        volume.protection.as_mut().unwrap().backup_flaw = "it is on the same disk".into();
        assert_eq!(field(&volume, "Loss"), "everything");
    }
}
