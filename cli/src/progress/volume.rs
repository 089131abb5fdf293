//! Waits for a move, failover, restore or backup of volumes, and shows how far it is.

use std::time::Duration;

use skep_client::{Client, Failure};
use skep_model::units::decimal_size;
use skep_rest::{SwarmVolume, VolumeOperation, VolumeProtection};

use super::display::ProgressDisplay;
use super::retry;

/// Time between two looks. These things take seconds to hours.
pub(crate) const VOLUME_POLL: Duration = Duration::from_millis(200);

/// The volumes of all nodes. Waits through an election.
pub(crate) async fn swarm_volumes(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    retry::get(client, "/swarm/volumes").await
}

/// Shows the steps of an operation on this volume until it has ended.
///
/// # Errors
/// If it was given up.
pub(crate) async fn operation_ended(
    client: &Client,
    volume: &str,
    id: &str,
    quiet: bool,
) -> Result<VolumeOperation, Failure> {
    let mut display = ProgressDisplay::new(quiet);
    loop {
        let all = swarm_volumes(client).await?.into_iter().filter_map(|own| own.protection?.operation);
        let unknown = || {
            Failure::Invalid(format!(
                "another operation on volume {volume} has begun: see \"skep volume ls --swarm\""
            ))
        };
        let operation = all.into_iter().find(|operation| operation.id == id).ok_or_else(unknown)?;
        if !operation.error.is_empty() {
            return Err(Failure::Operation { doing: format!("volume {volume}"), reason: operation.message });
        }
        display.show_lines(vec![operation_line(volume, &operation)])?;
        if !operation.ended_at.is_empty() {
            return Ok(operation);
        }
        tokio::time::sleep(VOLUME_POLL).await;
    }
}

/// One line on what an operation is doing.
pub(crate) fn operation_line(volume: &str, operation: &VolumeOperation) -> String {
    format!("{volume}: {}{}", operation.message, amount(operation.done_bytes, operation.total_bytes))
}

/// ` (120MB of 2GB)`, or nothing while that is not known.
pub(crate) fn amount(done: u64, total: u64) -> String {
    if total == 0 { String::new() } else { format!(" ({} of {})", decimal_size(done), decimal_size(total)) }
}

/// The operation in progress.
pub(crate) fn active(protection: &VolumeProtection) -> Option<&VolumeOperation> {
    protection.operation.as_ref().filter(|operation| operation.ended_at.is_empty())
}
