//! Shows warnings about the swarm's managers and addresses.

use skep_client::{Client, Failure};
use skep_rest::{Diagnosis, Info};

use crate::output;

/// Prints the daemon's warnings, for commands that change the number of managers. Workers have none.
pub async fn warn(client: &Client) -> Result<(), Failure> {
    let info: Info = client.get("/info").await?;
    info.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    Ok(())
}

/// Prints the networks that overlap addresses or routes of nodes, with the cure.
pub async fn warn_of_overlaps(client: &Client) -> Result<(), Failure> {
    let found: Diagnosis = client.get("/doctor?recall=1&overlaps=1").await?;
    found.findings.iter().for_each(|finding| output::warning(&finding.line));
    Ok(())
}
