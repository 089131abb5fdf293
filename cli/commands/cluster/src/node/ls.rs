//! `skep node ls`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{Diagnosis, Info, Node, SwarmInfo, TlsInfo};
use skep_terminal::output::{Listing, ListingFlags, Row, capitalised, natural, warning};

/// List nodes in the swarm.
#[derive(Debug, Args)]
pub struct Ls {
    /// Filter output based on conditions provided.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        let query = Query::new("/nodes").with_some("filters", filters.json().as_deref());
        let mut nodes = client.get::<Option<Vec<Node>>>(query.as_str()).await?.unwrap_or_default();
        let swarm = client.get::<Info>("/info").await?.swarm;
        nodes.sort_by(|one, other| natural(&one.description.hostname, &other.description.hostname));
        let columns = &[
            ("ID", "_Shown"),
            ("HOSTNAME", "Hostname"),
            ("STATUS", "Status"),
            ("AVAILABILITY", "Availability"),
            ("MANAGER STATUS", "ManagerStatus"),
            ("ENGINE VERSION", "EngineVersion"),
        ];
        if !self.listing.is_for_programs() {
            nodes.iter().for_each(warn_of_clock);
            nodes.iter().for_each(warn_of_disk);
            nodes.iter().for_each(warn_of_reach);
            warn_of_ways(client).await?;
        }
        let rows = nodes.into_iter().map(|node| row(node, &swarm)).collect();
        Listing { columns, rows, identity: "ID" }.print(&self.listing)
    }
}

/// Warns about connections between nodes that lose packets, as last recorded by the nodes.
async fn warn_of_ways(client: &Client) -> Result<(), Failure> {
    if client.is_confined().await {
        return Ok(());
    }
    let noted = client.get::<Diagnosis>("/doctor?recall=1").await?;
    noted.findings.iter().for_each(|finding| warning(&finding.line));
    Ok(())
}

/// Warns about a wrong clock, which breaks certificates and makes times in logs and tables wrong.
fn warn_of_clock(node: &Node) {
    if let Some(clock) = node.status.clock() {
        let host = &node.description.hostname;
        warning(&format!("the clock of {host} is {clock}: correct it, and use NTP on all hosts"));
    }
}

fn warn_of_disk(node: &Node) {
    if node.description.disk_full {
        let host = &node.description.hostname;
        warning(&format!("the disk of {host} is full: it gets no new tasks until there is room again"));
    }
    if !node.description.disk_fault.is_empty() {
        let (host, fault) = (&node.description.hostname, &node.description.disk_fault);
        warning(&format!("{host} cannot write to its disk, so it gets no tasks: {fault}"));
    }
}

fn warn_of_reach(node: &Node) {
    if node.status.unreachable {
        let host = &node.description.hostname;
        warning(&format!(
            "other nodes cannot reach {host}: it gets no new tasks with networks or ports; run \"skep doctor\" to see why"
        ));
    }
}

fn row(node: Node, swarm: &SwarmInfo) -> Row {
    let manager = match &node.manager_status {
        Some(status) if status.leader => "Leader".to_owned(),
        Some(status) => capitalised(&status.reachability),
        None => String::new(),
    };
    let is_own = node.id == swarm.node_id;
    let tls_status = tls_status(&node, swarm);
    vec![
        ("_Shown", format!("{} {}", node.id, if is_own { "*" } else { " " })),
        ("ID", node.id),
        ("Self", is_own.to_string()),
        ("Hostname", node.description.hostname),
        ("Status", capitalised(&node.status.state)),
        ("Availability", capitalised(&node.spec.availability)),
        ("ManagerStatus", manager),
        ("EngineVersion", node.description.engine.engine_version),
        ("TLSStatus", tls_status.to_owned()),
    ]
}

/// Whether the node's certificate is signed by the swarm's current root, in Docker's words.
fn tls_status(node: &Node, swarm: &SwarmInfo) -> &'static str {
    let own = &node.description.tls_info;
    match &swarm.cluster {
        Some(cluster) if *own != TlsInfo::default() => {
            let rotated = own.same_issuer(&cluster.tls_info) && own.trust_root == cluster.tls_info.trust_root;
            if rotated { "Ready" } else { "Needs Rotation" }
        }
        _ => "Unknown",
    }
}
