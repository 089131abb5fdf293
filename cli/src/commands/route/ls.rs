//! `skep route ls`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::RouteStatus;

use crate::output::{Listing, ListingFlags, Row, natural};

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
