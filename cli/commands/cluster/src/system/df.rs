//! `skep system df`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::units::decimal_size;
use skep_rest::{ContainerSummary, DiskUsage};
use skep_terminal::output::{Listing, ListingFlags, Row};

use super::df_details::{details, unique_bytes};

/// Show the disk usage of images, containers and volumes.
#[derive(Debug, Args)]
pub struct Df {
    /// Format output: 'table', 'table TEMPLATE', 'json', or a template like '{{.Type}}'.
    #[arg(long, value_name = "FORMAT", conflicts_with = "verbose")]
    format: Option<String>,
    /// Show detailed information on space usage.
    #[arg(short, long)]
    verbose: bool,
}

impl Df {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let usage: DiskUsage = client.get("/system/df").await?;
        if self.verbose {
            return details(&usage);
        }
        let columns = &[
            ("TYPE", "Type"),
            ("TOTAL", "TotalCount"),
            ("ACTIVE", "Active"),
            ("SIZE", "Size"),
            ("RECLAIMABLE", "Reclaimable"),
        ];
        let flags = ListingFlags { format: self.format, quiet: false, whole: false };
        Listing { columns, rows: rows(&usage), identity: "Type" }.print(&flags)
    }
}

/// One kind of object: how many there are, how many of them are in use, and their sizes.
struct UsageSummary {
    name: &'static str,
    total: usize,
    active: usize,
    bytes: u64,
    unused_bytes: u64,
}

/// The sums, counted as Docker does.
fn rows(usage: &DiskUsage) -> Vec<Row> {
    let images = usage.images.as_deref().unwrap_or_default();
    let containers = usage.containers.as_deref().unwrap_or_default();
    let volumes: Vec<_> = usage.volumes.iter().flatten().filter_map(|volume| volume.usage_data).collect();
    let cache = usage.build_cache.as_deref().unwrap_or_default();
    let used_images = || images.iter().filter(|image| image.containers > 0);
    let written = |container: &&ContainerSummary| container.size_rw.unwrap_or_default();
    let kinds = [
        UsageSummary {
            name: "Images",
            total: images.len(),
            active: used_images().count(),
            bytes: usage.layers_size,
            unused_bytes: usage.layers_size.saturating_sub(used_images().map(unique_bytes).sum()),
        },
        UsageSummary {
            name: "Containers",
            total: containers.len(),
            active: containers.iter().filter(|one| is_active(one)).count(),
            bytes: containers.iter().map(|one| written(&one)).sum(),
            unused_bytes: containers.iter().filter(|one| !is_active(one)).map(|one| written(&one)).sum(),
        },
        UsageSummary {
            name: "Local Volumes",
            total: volumes.len(),
            active: volumes.iter().filter(|volume| volume.ref_count > 0).count(),
            bytes: volumes.iter().map(|volume| volume.size).sum(),
            unused_bytes: volumes
                .iter()
                .filter(|volume| volume.ref_count == 0)
                .map(|volume| volume.size)
                .sum(),
        },
        UsageSummary {
            name: "Build Cache",
            total: cache.len(),
            active: cache.iter().filter(|entry| entry.in_use).count(),
            bytes: cache.iter().filter(|entry| !entry.shared).map(|entry| entry.size).sum(),
            unused_bytes: cache
                .iter()
                .filter(|entry| !entry.shared && !entry.in_use)
                .map(|entry| entry.size)
                .sum(),
        },
    ];
    let logs = usage.kept_logs.map(|logs| UsageSummary {
        name: "Kept Logs",
        total: logs.services,
        active: 0,
        bytes: logs.size,
        unused_bytes: 0,
    });
    kinds.iter().chain(&logs).map(row).collect()
}

fn row(kind: &UsageSummary) -> Row {
    let free = decimal_size(kind.unused_bytes);
    let percent = (kind.unused_bytes.saturating_mul(100)).checked_div(kind.bytes);
    vec![
        ("Type", kind.name.to_owned()),
        ("TotalCount", kind.total.to_string()),
        ("Active", kind.active.to_string()),
        ("Size", decimal_size(kind.bytes)),
        ("Reclaimable", percent.map_or(free.clone(), |percent| format!("{free} ({percent}%)"))),
    ]
}

fn is_active(container: &ContainerSummary) -> bool {
    matches!(container.state.as_str(), "running" | "paused" | "restarting")
}

#[cfg(test)]
mod tests {
    use skep_rest::{Volume, VolumeUsage};

    use skep_rest::ImageSummary;

    use super::*;

    #[test]
    fn sums_are_dockers() {
        let image = |size, shared_size, containers| ImageSummary {
            size,
            shared_size,
            containers,
            ..Default::default()
        };
        let container = |state: &str, size| ContainerSummary {
            state: state.into(),
            size_rw: Some(size),
            ..ContainerSummary::default()
        };
        let volume = |size, ref_count| Volume {
            usage_data: Some(VolumeUsage { size, ref_count }),
            ..Volume::default()
        };
        let usage = DiskUsage {
            layers_size: 100,
            images: Some(vec![image(60, 20, 1), image(60, 20, 0)]),
            containers: Some(vec![container("running", 3), container("exited", 1)]),
            volumes: Some(vec![volume(7, 1), volume(0, 0)]),
            build_cache: None,
            kept_logs: Some(skep_rest::KeptLogsUsage { services: 2, size: 9 }),
        };
        let text: Vec<String> = rows(&usage)
            .into_iter()
            .map(|row| row.into_iter().map(|(_, cell)| cell).collect::<Vec<_>>().join(" "))
            .collect();
        let expected = [
            "Images 2 1 100B 60B (60%)",
            "Containers 2 1 4B 1B (25%)",
            "Local Volumes 2 1 7B 0B (0%)",
            "Build Cache 0 0 0B 0B",
            "Kept Logs 2 0 9B 0B (0%)",
        ];
        assert_eq!(text, expected);
    }
}
