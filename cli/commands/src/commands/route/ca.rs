//! `skep route ca`.

use skep_client::{Client, Failure};
use skep_rest::RouteAuthority;
use skep_terminal::output;

pub(super) async fn run(client: &Client) -> Result<(), Failure> {
    client.get::<RouteAuthority>("/routes/ca").await?.certificate.lines().try_for_each(output::line)
}
