//! `skep route ls`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{Node, RouteStatus};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, natural};

/// List routes with their tasks, certificates and requests.
#[derive(Debug, Args)]
pub(crate) struct Ls {
    #[command(flatten)]
    listing: ListingFlags,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut routes: Vec<RouteStatus> = client.get("/routes").await?;
        routes.sort_by(|one, other| natural(&one.url, &other.url));
        if !routes.is_empty() {
            warn_of_down_nodes(client).await?;
        }
        let columns = &[
            ("URL", "URL"),
            ("SERVICE", "Service"),
            ("TASKS", "Tasks"),
            ("STATE", "State"),
            ("CERTIFICATE", "_Certificate"),
            ("NOTE", "_Note"),
        ];
        Listing { columns, rows: routes.into_iter().map(row).collect(), identity: "URL" }.print(&self.listing)
    }
}

/// A proxy outlives its daemon, so neither DNS failover nor a TCP check avoids such a node.
async fn warn_of_down_nodes(client: &Client) -> Result<(), Failure> {
    let nodes: Vec<Node> = client.get("/nodes").await?;
    let down = nodes.iter().filter(|node| node.status.state == "down");
    let names: Vec<&str> = down.map(|node| node.description.hostname.as_str()).collect();
    if !names.is_empty() {
        output::warning(&format!(
            "Warning: these nodes are down: {}. If only a daemon has ended, its proxy still accepts requests, with \
             outdated tasks: start the daemon, or send no clients there",
            names.join(", ")
        ));
    }
    Ok(())
}

fn row(route: RouteStatus) -> Row {
    let note = match &route {
        RouteStatus { reason, .. } if !reason.is_empty() => reason.clone(),
        RouteStatus { redirect, .. } if !redirect.is_empty() => format!("redirects to {redirect}"),
        _ => route.traffic(),
    };
    vec![
        ("_Note", note),
        ("_Certificate", route.expires_at.get(..10).map_or("-".into(), |day| format!("until {day}"))),
        ("Traffic", route.traffic()),
        ("Tasks", if route.redirect.is_empty() { route.tasks.to_string() } else { "-".into() }),
        ("URL", route.url),
        ("Service", route.service),
        ("Redirect", route.redirect),
        ("State", route.state),
        ("Reason", route.reason),
        ("Issuer", route.issuer),
        ("ExpiresAt", route.expires_at),
        ("Addresses", route.addresses.join(", ")),
    ]
}
