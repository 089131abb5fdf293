//! The tables of `skep system df --verbose`.

use skep_client::Failure;
use skep_model::units::decimal_size;
use skep_rest::{ContainerSummary, DiskUsage, ImageSummary};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, ago_seconds, ellipsis, image_name, short_id};

/// Longest command in the table, in characters.
const COMMAND_SHORT: usize = 20;

/// Prints a table for each kind of object.
pub(super) fn details(usage: &DiskUsage) -> Result<(), Failure> {
    let images = usage.images.iter().flatten().flat_map(image).collect();
    let columns = &[
        ("REPOSITORY", "Repository"),
        ("TAG", "Tag"),
        ("IMAGE ID", "ID"),
        ("CREATED", "CreatedSince"),
        ("SIZE", "Size"),
        ("SHARED SIZE", "SharedSize"),
        ("UNIQUE SIZE", "UniqueSize"),
        ("CONTAINERS", "Containers"),
    ];
    table("Images space usage:", columns, images)?;
    let containers = usage.containers.iter().flatten().map(container).collect();
    let columns = &[
        ("CONTAINER ID", "ID"),
        ("IMAGE", "Image"),
        ("COMMAND", "Command"),
        ("LOCAL VOLUMES", "LocalVolumes"),
        ("SIZE", "Size"),
        ("CREATED", "RunningFor"),
        ("STATUS", "Status"),
        ("NAMES", "Names"),
    ];
    table("\nContainers space usage:", columns, containers)?;
    let volume = |volume: &skep_rest::Volume| {
        let usage = volume.usage_data.unwrap_or_default();
        vec![
            ("Name", volume.name.clone()),
            ("Links", usage.ref_count.to_string()),
            ("Size", decimal_size(usage.size)),
        ]
    };
    let columns = &[("VOLUME NAME", "Name"), ("LINKS", "Links"), ("SIZE", "Size")];
    table("\nLocal Volumes space usage:", columns, usage.volumes.iter().flatten().map(volume).collect())?;
    let cache = usage.build_cache.as_deref().unwrap_or_default();
    let own = cache.iter().filter(|entry| !entry.shared).map(|entry| entry.size).sum();
    let entry = |entry: &skep_rest::BuildCacheEntry| {
        vec![
            ("ID", short_id(&entry.id)),
            ("CacheType", entry.kind.clone()),
            ("Size", decimal_size(entry.size)),
            ("Shared", entry.shared.to_string()),
        ]
    };
    let columns = &[("CACHE ID", "ID"), ("CACHE TYPE", "CacheType"), ("SIZE", "Size"), ("SHARED", "Shared")];
    table(&format!("\nBuild cache usage: {}", decimal_size(own)), columns, cache.iter().map(entry).collect())
}

fn table(
    title: &str,
    columns: &'static [(&'static str, &'static str)],
    rows: Vec<Row>,
) -> Result<(), Failure> {
    output::line(title)?;
    output::line("")?;
    Listing { columns, rows, identity: "ID" }.print(&ListingFlags::default())
}

/// A row for each name of an image.
fn image(image: &ImageSummary) -> Vec<Row> {
    let nameless = ["<none>:<none>".to_owned()];
    let names = if image.repo_tags.is_empty() { nameless.as_slice() } else { &image.repo_tags };
    let row = |name: &String| {
        let (repository, tag) = name.rsplit_once(':').unwrap_or((name, "<none>"));
        vec![
            ("Repository", repository.to_owned()),
            ("Tag", tag.to_owned()),
            ("ID", short_id(&image.id)),
            ("CreatedSince", ago_seconds(image.created)),
            ("Size", decimal_size(image.size)),
            ("SharedSize", decimal_size(image.size - unique_bytes(image))),
            ("UniqueSize", decimal_size(unique_bytes(image))),
            ("Containers", image.containers.to_string()),
        ]
    };
    names.iter().map(row).collect()
}

fn container(container: &ContainerSummary) -> Row {
    let names: Vec<&str> = container.names.iter().map(|name| name.trim_start_matches('/')).collect();
    let of_volume = |mount: &&serde_json::Value| mount.get("Type").is_some_and(|kind| kind == "volume");
    vec![
        ("ID", short_id(&container.id)),
        ("Image", image_name(&container.image)),
        ("Command", format!("\"{}\"", ellipsis(&container.command, COMMAND_SHORT))),
        ("LocalVolumes", container.mounts.iter().filter(of_volume).count().to_string()),
        ("Size", decimal_size(container.size_rw.unwrap_or_default())),
        ("RunningFor", ago_seconds(container.created)),
        ("Status", container.status.clone()),
        ("Names", names.join(",")),
    ]
}

/// Bytes of an image that no other image has.
pub(super) fn unique_bytes(image: &ImageSummary) -> u64 {
    image.size.saturating_sub(u64::try_from(image.shared_size).unwrap_or_default())
}
