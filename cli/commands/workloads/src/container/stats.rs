//! `skep stats`.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use futures::future::join_all;
use skep_client::{Client, Failure, Query};
use skep_model::units::{binary_size, decimal_size};
use skep_rest::{ContainerStats, ContainerSummary, InterfaceStats};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, short_id};

use crate::names::on_this_node;

/// Time between two looks.
const PAUSE: Duration = Duration::from_secs(1);
/// Clears the terminal and goes to its first line.
const CLEAR: &[u8] = b"\x1b[H\x1b[2J";

/// Display a live stream of the resources that containers use.
#[derive(Debug, Args)]
pub struct Stats {
    /// Show all containers (default shows just running).
    #[arg(short, long)]
    all: bool,
    /// Format output: 'table', 'table TEMPLATE', 'json', or a template like '{{.Name}}'.
    #[arg(long, value_name = "FORMAT")]
    format: Option<String>,
    /// Disable streaming stats and only pull the first result.
    #[arg(long)]
    no_stream: bool,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    /// Names or ids (default: all running containers).
    containers: Vec<String>,
}

impl Stats {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut named = Vec::new();
        for name in &self.containers {
            named.push(on_this_node(client, name).await?);
        }
        // The use of CPUs is the difference between two looks.
        let mut before = look(client, &self.ids(client, &named).await?).await?;
        loop {
            tokio::time::sleep(PAUSE).await;
            let ids = self.ids(client, &named).await?;
            let now = look(client, &ids).await?;
            if !self.no_stream && output::stdout_is_terminal() {
                output::raw(CLEAR)?;
            }
            self.print(&ids, &now, &before)?;
            if self.no_stream {
                return Ok(());
            }
            before = now;
        }
    }

    /// The containers to show: those that were named, or all that run now.
    async fn ids(&self, client: &Client, named: &[String]) -> Result<Vec<String>, Failure> {
        if !named.is_empty() {
            return Ok(named.to_vec());
        }
        let query = Query::new("/containers/json").with_flag("all", self.all);
        let all = client.get::<Option<Vec<ContainerSummary>>>(query.as_str()).await?;
        Ok(all.unwrap_or_default().into_iter().map(|container| container.id).collect())
    }

    fn print(
        &self,
        ids: &[String],
        now: &BTreeMap<String, ContainerStats>,
        before: &BTreeMap<String, ContainerStats>,
    ) -> Result<(), Failure> {
        let row = |id: &String| {
            let precpu_stats = before.get(id).map(|before| before.cpu_stats.clone()).unwrap_or_default();
            Some(self.row(&ContainerStats { precpu_stats, ..now.get(id)?.clone() }))
        };
        let columns = &[
            ("CONTAINER ID", "ID"),
            ("NAME", "Name"),
            ("CPU %", "CPUPerc"),
            ("MEM USAGE / LIMIT", "MemUsage"),
            ("MEM %", "MemPerc"),
            ("NET I/O", "NetIO"),
            ("BLOCK I/O", "BlockIO"),
            ("PIDS", "PIDs"),
        ];
        let flags = ListingFlags { format: self.format.clone(), quiet: false, whole: self.no_trunc };
        Listing { columns, rows: ids.iter().filter_map(row).collect(), identity: "ID" }.print(&flags)
    }

    fn row(&self, stats: &ContainerStats) -> Row {
        let id = if self.no_trunc { stats.id.clone() } else { short_id(&stats.id) };
        let (used, limit) = (stats.memory_stats.without_cache(), stats.memory_stats.limit);
        let traffic = |bytes: fn(&InterfaceStats) -> u64| {
            decimal_size(stats.networks.iter().flat_map(BTreeMap::values).map(bytes).sum())
        };
        let disks = stats.blkio_stats.io_service_bytes_recursive.as_deref().unwrap_or_default();
        let moved = |op: &str| {
            let of_kind = disks.iter().filter(|entry| entry.op.eq_ignore_ascii_case(op));
            decimal_size(of_kind.map(|entry| entry.value).sum())
        };
        vec![
            ("Container", id.clone()),
            ("ID", id),
            ("Name", stats.name.trim_start_matches('/').to_owned()),
            ("CPUPerc", format!("{:.2}%", stats.cpu_percent())),
            ("MemUsage", format!("{} / {}", binary_size(used), binary_size(limit))),
            ("MemPerc", format!("{:.2}%", percent(used, limit))),
            ("NetIO", format!("{} / {}", traffic(|one| one.rx_bytes), traffic(|one| one.tx_bytes))),
            ("BlockIO", format!("{} / {}", moved("read"), moved("write"))),
            ("PIDs", stats.pids_stats.current.to_string()),
        ]
    }
}

/// What the containers use now. Those that are gone are left out.
async fn look(client: &Client, ids: &[String]) -> Result<BTreeMap<String, ContainerStats>, Failure> {
    let one = async |id: &String| {
        let query = Query::new(format!("/containers/{id}/stats")).with("stream", "0").with("one-shot", "1");
        match client.get::<ContainerStats>(query.as_str()).await {
            Ok(stats) => Ok(Some((id.clone(), stats))),
            Err(failure) if failure.is_not_found() => Ok(None),
            Err(failure) => Err(failure),
        }
    };
    let all: Result<Vec<_>, _> = join_all(ids.iter().map(one)).await.into_iter().collect();
    Ok(all?.into_iter().flatten().collect())
}

#[expect(clippy::cast_precision_loss, reason = "a few digits are shown")]
fn percent(part: u64, whole: u64) -> f64 {
    if whole == 0 { 0.0 } else { part as f64 / whole as f64 * 100.0 }
}

#[cfg(test)]
mod tests {
    use skep_rest::{DiskStats, DiskTransfer, MemoryStats};

    use super::*;

    #[test]
    fn a_row_is_what_docker_shows() {
        let moved = |op: &str, value| DiskTransfer { op: op.into(), value, ..DiskTransfer::default() };
        let interface = InterfaceStats { rx_bytes: 1500, tx_bytes: 7, ..InterfaceStats::default() };
        let stats = ContainerStats {
            id: "0123456789abcdef".into(),
            name: "/web".into(),
            memory_stats: MemoryStats { usage: 1 << 20, limit: 4 << 20, ..MemoryStats::default() },
            blkio_stats: DiskStats {
                io_service_bytes_recursive: Some(vec![moved("Read", 5), moved("write", 6)]),
            },
            networks: Some([("eth0".to_owned(), interface)].into()),
            ..ContainerStats::default()
        };
        let flags =
            Stats { all: false, format: None, no_stream: true, no_trunc: false, containers: Vec::new() };
        let cells: Vec<String> = flags.row(&stats).into_iter().skip(1).map(|(_, cell)| cell).collect();
        let expected =
            ["0123456789ab", "web", "0.00%", "1MiB / 4MiB", "25.00%", "1.5kB / 7B", "5B / 6B", "0"];
        assert_eq!(cells, expected);
    }
}
