//! `skep volume restore`.

use std::collections::BTreeSet;

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{SwarmVolume, VolumeRequest};
use skep_terminal::moment_flag::moment;
use skep_terminal::output;
use skep_terminal::progress::volume::swarm_volumes;

use super::failover::cut_off_warning;
use super::operation::OperationFlags;

/// Restore a volume from a backup, or from another volume. Its tasks run on during the download, and are then restarted. The data that is replaced
/// is kept under another name.
#[derive(Debug, Args)]
pub struct Restore {
    #[command(flatten)]
    flags: OperationFlags,
    /// Take the last backup up to this time (2026-03-29T03:00), of this age (2h), or with this id; by default the newest.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    at: Option<String>,
    /// Restore into a new volume of this name, and leave the volume and its tasks alone.
    #[arg(long = "as", value_name = "NAME")]
    new_name: Option<String>,
    /// With --as: restore only this file or directory, given from the top of the volume.
    #[arg(long, value_name = "PATH", requires = "new_name")]
    path: Option<String>,
    /// Take the files of this volume, such as one that was set aside, in place of a backup.
    #[arg(long, value_name = "VOLUME", conflicts_with_all = ["at", "new_name", "target", "others"])]
    source: Option<String>,
    /// The node to restore it on; its tasks follow. By default the one that has it.
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// The backup target; by default the volume's own.
    #[arg(long, value_name = "NAME")]
    target: Option<String>,
    /// Name of the volume.
    volume: String,
    /// Other volumes of its tasks, which go back to the same time.
    #[arg(conflicts_with = "new_name")]
    others: Vec<String>,
}

impl Restore {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let [at, new_name, path, source, node, target] =
            [self.at, self.new_name, self.path, self.source, self.node, self.target]
                .map(Option::unwrap_or_default);
        if new_name.is_empty() {
            let all = swarm_volumes(client).await?;
            if source != self.volume {
                warn_of_others(&all, &self.volume, &self.others);
            }
            cut_off_warning(&all, &self.volume).iter().for_each(|text| output::warning(text));
        }
        let request = VolumeRequest {
            at,
            new_name,
            path,
            source,
            node,
            target,
            others: self.others,
            ..VolumeRequest::default()
        };
        self.flags.carry_out(client, &self.volume, "restore", request).await
    }
}

/// Data that is spread over several volumes is consistent only if all go back together.
fn warn_of_others(all: &[SwarmVolume], volume: &str, chosen: &[String]) {
    let groups = || all.iter().filter_map(|it| Some((it, it.protection.as_ref()?)));
    let own: BTreeSet<_> =
        groups().filter(|(it, _)| it.name == volume).map(|(_, own)| &own.group_id).collect();
    let others = groups()
        .filter(|(it, of)| own.contains(&of.group_id) && it.name != volume && !chosen.contains(&it.name));
    let warnings = others.filter_map(|(other, of)| {
        let is_lost = matches!(other.node_state.as_str(), "down" | "removed");
        let outcome = match (is_lost, of.backup.last_success.is_empty()) {
            (_, false) if of.backup.dump => "has only dumps, and is not restored: see \"skep backup cat\"",
            (false, true) => return None,
            (false, false) => "is not restored; name it too if they belong together",
            (true, false) => "is restored too, because its node is down",
            (true, true) if other.node_state == "down" => {
                "has no backup, so the task waits until you give it up, or its node is back and you fetch it with \"skep volume move\""
            }
            (true, true) => "has no backup and its node was removed, so the task waits until you give it up: see \"skep why\"",
        };
        Some(format!("WARNING: volume {} of the same task {outcome}", other.name))
    });
    warnings.collect::<BTreeSet<_>>().iter().for_each(|warning| output::warning(warning));
}
