//! `skep route pause`, `resume` and `renew`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::RoutesChanged;
use skep_terminal::output;

#[derive(Debug, Args)]
pub(crate) struct Target {
    /// URL of a route, or a service for all its routes.
    pub(super) route: String,
}

#[derive(Debug, Args)]
pub(crate) struct Host {
    /// Host name or URL of a route.
    pub(super) host: String,
}

pub(super) async fn change(client: &Client, verb: &str, route: &str) -> Result<(), Failure> {
    let query = Query::new(format!("/routes/{verb}")).with("route", route);
    client.post::<RoutesChanged>(query.as_str(), &()).await?.routes.into_iter().try_for_each(output::line)
}
