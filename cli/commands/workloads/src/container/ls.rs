//! `skep ps` and `skep container ls`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_model::units::decimal_size;
use skep_rest::ContainerSummary;
use skep_terminal::output::{
    Listing, ListingFlags, Row, ago_seconds, container_ports, ellipsis, image_name, short_id,
};

/// Maximum length of a command in the table, in characters.
const COMMAND_SHORT: usize = 20;

/// The last one only with `--size`.
const COLUMNS: &[(&str, &str)] = &[
    ("CONTAINER ID", "ID"),
    ("IMAGE", "Image"),
    ("COMMAND", "Command"),
    ("CREATED", "RunningFor"),
    ("STATUS", "Status"),
    ("PORTS", "Ports"),
    ("NAMES", "Names"),
    ("SIZE", "Size"),
];

/// List containers.
#[derive(Debug, Args)]
pub struct Ls {
    /// Show all containers (default shows just running).
    #[arg(short, long)]
    all: bool,
    /// Filter output based on conditions provided.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    /// Show the last COUNT created containers, in any state.
    #[arg(short = 'n', long, value_name = "COUNT")]
    last: Option<u32>,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    /// Show the latest created container, in any state.
    #[arg(short, long, conflicts_with = "last")]
    latest: bool,
    /// Display total file sizes.
    #[arg(short, long)]
    size: bool,
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        let last = if self.latest { Some(1) } else { self.last };
        let query = Query::new("/containers/json")
            .with_flag("all", self.all)
            .with_some("limit", last.map(|count| count.to_string()).as_deref())
            .with_flag("size", self.size)
            .with_some("filters", filters.json().as_deref());
        let containers =
            client.get::<Option<Vec<ContainerSummary>>>(query.as_str()).await?.unwrap_or_default();
        let columns =
            if self.size { COLUMNS } else { COLUMNS.split_last().map_or(COLUMNS, |(_, rest)| rest) };
        let rows = containers.into_iter().map(|container| self.row(container)).collect();
        Listing { columns, rows, identity: "ID" }.print(&self.listing.with_whole(self.no_trunc))
    }

    fn row(&self, container: ContainerSummary) -> Row {
        let names: Vec<&str> = container.names.iter().map(|name| name.trim_start_matches('/')).collect();
        let command = if self.no_trunc {
            container.command.clone()
        } else {
            ellipsis(&container.command, COMMAND_SHORT)
        };
        let size = match (container.size_rw, container.size_root_fs) {
            (Some(own), Some(whole)) => format!("{} (virtual {})", decimal_size(own), decimal_size(whole)),
            _ => String::new(),
        };
        let labels: Vec<String> =
            container.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
        vec![
            ("ID", if self.no_trunc { container.id.clone() } else { short_id(&container.id) }),
            ("Image", image_name(&container.image)),
            ("Command", format!("\"{command}\"")),
            ("RunningFor", ago_seconds(container.created)),
            ("State", container.state),
            ("Status", container.status),
            ("Ports", container_ports(&container.ports)),
            ("Names", names.join(",")),
            ("Labels", labels.join(",")),
            ("Size", size),
        ]
    }
}
