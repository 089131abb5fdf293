//! `skep volume ls`.

use std::collections::BTreeMap;

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{SwarmVolume, VolumeProtection, Volumes};
use skep_terminal::output::{Listing, ListingFlags, Row, ago, natural};
use skep_terminal::progress::volume::active;

type Columns = &'static [(&'static str, &'static str)];

/// A list has the columns for backups and copies only if one of its volumes has any.
const OF_NODE: Columns =
    &[("DRIVER", "Driver"), ("VOLUME NAME", "Name"), ("LAST BACKUP", "LastBackup"), ("COPIES", "Copies")];
const OF_SWARM: Columns = &[
    ("VOLUME NAME", "Name"),
    ("NODE", "Node"),
    ("STATUS", "Status"),
    ("USED BY", "UsedBy"),
    ("WARNING", "Warning"),
];
const OF_PROTECTED_SWARM: Columns = &[
    ("VOLUME NAME", "Name"),
    ("NODE", "Node"),
    ("STATUS", "Status"),
    ("USED BY", "UsedBy"),
    ("LAST BACKUP", "LastBackup"),
    ("COPIES", "Copies"),
    ("WARNING", "Warning"),
];
/// How long the list of a node's own volumes waits for the swarm.
const SWARM_WAIT: std::time::Duration = std::time::Duration::from_millis(500);

/// List the volumes on this node, or in the whole swarm.
#[derive(Debug, Args)]
pub struct Ls {
    /// Filter output: dangling=true, driver=local, label=KEY[=VALUE], name=NAME.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    /// List the named volumes of all nodes, with the service that uses each, and its last backup and copies. Needs a manager.
    #[arg(long, conflicts_with = "filter")]
    swarm: bool,
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // A role sees no node's own volumes.
        if self.swarm || (self.filter.is_empty() && client.is_confined().await) {
            return self.of_swarm(client).await;
        }
        let filters = Filters::parse(&self.filter)?;
        let query = Query::new("/volumes").with_some("filters", filters.json().as_deref());
        let mut volumes = client.get::<Volumes>(query.as_str()).await?.volumes.unwrap_or_default();
        volumes.sort_by(|one, other| natural(&one.name, &other.name));
        let protected = protected_here(client).await;
        let rows = volumes.into_iter().map(|volume| {
            let protection = protected.get(&volume.name).map(|own| protection_fields(Some(own), ""));
            let labels = volume.labels.unwrap_or_default();
            let labels: Vec<String> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
            let mut row = vec![
                ("Driver", volume.driver),
                ("Name", volume.name),
                ("Labels", labels.join(",")),
                ("Mountpoint", volume.mountpoint),
                ("Scope", volume.scope),
            ];
            row.extend(
                protection
                    .or_else(|| (!protected.is_empty()).then(|| protection_fields(None, "")))
                    .unwrap_or_default(),
            );
            row
        });
        let columns = if protected.is_empty() { &OF_NODE[..2] } else { OF_NODE };
        Listing { columns, rows: rows.collect(), identity: "Name" }.print(&self.listing)
    }

    async fn of_swarm(&self, client: &Client) -> Result<(), Failure> {
        let mut volumes: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
        volumes.sort_by(|one, other| {
            let by_place =
                natural(&one.name, &other.name).then_with(|| natural(&one.hostname, &other.hostname));
            by_place.then_with(|| (&one.service, one.slot).cmp(&(&other.service, other.slot)))
        });
        let is_protected = volumes.iter().any(|volume| volume.protection.is_some());
        let rows = volumes.into_iter().map(|volume| {
            let protection = protection_fields(volume.protection.as_ref(), &volume.warning);
            let user = match (volume.service.is_empty(), volume.in_use) {
                (true, _) => String::new(),
                (false, true) if volume.slot == 0 => volume.service,
                (false, true) if !volume.target.is_empty() => {
                    format!("{}.{}:{}", volume.service, volume.slot, volume.target)
                }
                (false, true) => format!("{}.{}", volume.service, volume.slot),
                (false, false) if volume.slot == 0 => format!("{} (removed)", volume.service),
                (false, false) => format!("{}.{} (removed)", volume.service, volume.slot),
            };
            let mut row = vec![
                ("Name", volume.name),
                ("Node", volume.hostname),
                ("Status", volume.node_state),
                ("UsedBy", user),
                ("Task", volume.task_id),
                ("DataID", volume.data_id),
                ("Directory", volume.directory),
            ];
            row.extend(protection);
            row
        });
        let columns = if is_protected { OF_PROTECTED_SWARM } else { OF_SWARM };
        Listing { columns, rows: rows.collect(), identity: "Name" }.print(&self.listing)
    }
}

/// The volumes of this node that have backups or copies. Only a manager knows.
async fn protected_here(client: &Client) -> BTreeMap<String, VolumeProtection> {
    let asked =
        tokio::time::timeout(SWARM_WAIT, client.get::<Vec<SwarmVolume>>("/swarm/volumes?node=self")).await;
    let all = asked.ok().and_then(Result::ok).unwrap_or_default().into_iter();
    let protected = all.filter_map(|volume| Some((volume.name, volume.protection?)));
    protected.filter(|(_, own)| !own.schedule.is_empty() || own.copies_wanted > 0).collect()
}

fn protection_fields(protection: Option<&VolumeProtection>, warning: &str) -> Row {
    let own = protection.cloned().unwrap_or_default();
    let backup = match (own.backup.last_success.as_str(), own.schedule.is_empty()) {
        ("", true) => String::new(),
        ("", false) => "never".into(),
        (time, _) => ago(time),
    };
    let mut made: Vec<_> = own.copies.iter().filter(|copy| !copy.time.is_empty()).collect();
    made.sort_by(|one, other| {
        other.time.cmp(&one.time).then_with(|| natural(&one.hostname, &other.hostname))
    });
    let newest = made.first().map(|copy| copy.time.clone()).unwrap_or_default();
    let hosts: Vec<&str> = made.iter().map(|copy| copy.hostname.as_str()).collect();
    let copies = match (made.len(), own.copies_wanted) {
        (0, 0) => String::new(),
        (0, wanted) => format!("0/{wanted}"),
        (count, wanted) => {
            let failing = made.iter().filter(|copy| !copy.error.is_empty()).count();
            let failing = if failing > 0 { format!(", {failing} not renewed") } else { String::new() };
            format!("{count}/{wanted} on {}, {}{failing}", hosts.join(", "), ago(&newest).to_lowercase())
        }
    };
    let doing = active(&own).map(|operation| operation.message.as_str());
    let notes = doing.into_iter().chain(own.problems.iter().map(String::as_str)).chain([warning]);
    let notes: Vec<&str> = notes.filter(|note| !note.is_empty()).collect();
    vec![
        ("LastBackup", backup),
        ("LastBackupAt", own.backup.last_success.clone()),
        ("Copies", copies),
        ("LastCopyAt", newest),
        ("Warning", notes.join("; ")),
    ]
}
