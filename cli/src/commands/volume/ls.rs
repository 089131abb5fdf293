//! `skep volume ls`.

use clap::Args;
use skep_rest::{SwarmVolume, Volumes};

use crate::client::{Client, Filters, Query};
use crate::failure::Failure;
use crate::output::{Listing, ListingFlags, natural};

/// List the volumes on this node, or in the whole swarm.
#[derive(Debug, Args)]
pub(crate) struct Ls {
    /// Filter output: dangling=true, driver=local, label=KEY[=VALUE], name=NAME.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    /// List the named volumes of all nodes, with the service that uses each. Needs a manager.
    #[arg(long, conflicts_with = "filter")]
    swarm: bool,
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if self.swarm {
            return self.of_swarm(client).await;
        }
        let filters = Filters::parse(&self.filter)?;
        let query = Query::new("/volumes").with_some("filters", filters.json().as_deref());
        let mut volumes = client.get::<Volumes>(query.as_str()).await?.volumes.unwrap_or_default();
        volumes.sort_by(|one, other| natural(&one.name, &other.name));
        let rows = volumes.into_iter().map(|volume| {
            let labels = volume.labels.unwrap_or_default();
            let labels: Vec<String> = labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
            vec![
                ("Driver", volume.driver),
                ("Name", volume.name),
                ("Labels", labels.join(",")),
                ("Mountpoint", volume.mountpoint),
                ("Scope", volume.scope),
            ]
        });
        let columns = &[("DRIVER", "Driver"), ("VOLUME NAME", "Name")];
        Listing { columns, rows: rows.collect(), identity: "Name" }.print(&self.listing)
    }

    async fn of_swarm(&self, client: &Client) -> Result<(), Failure> {
        let mut volumes: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
        volumes.sort_by(|one, other| {
            let by_place =
                natural(&one.name, &other.name).then_with(|| natural(&one.hostname, &other.hostname));
            by_place.then_with(|| (&one.service, one.slot).cmp(&(&other.service, other.slot)))
        });
        let rows = volumes.into_iter().map(|volume| {
            let user = match (volume.service.is_empty(), volume.in_use) {
                (true, _) => String::new(),
                (false, true) if volume.slot == 0 => volume.service,
                (false, true) => format!("{}.{}", volume.service, volume.slot),
                (false, false) => format!("{}.{} (removed)", volume.service, volume.slot),
            };
            vec![
                ("Name", volume.name),
                ("Node", volume.hostname),
                ("Status", volume.node_state),
                ("UsedBy", user),
                ("Task", volume.task_id),
                ("Warning", volume.warning),
            ]
        });
        let columns = &[
            ("VOLUME NAME", "Name"),
            ("NODE", "Node"),
            ("STATUS", "Status"),
            ("USED BY", "UsedBy"),
            ("WARNING", "Warning"),
        ];
        Listing { columns, rows: rows.collect(), identity: "Name" }.print(&self.listing)
    }
}
