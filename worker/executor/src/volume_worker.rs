//! The interface to the data of a machine's volumes.

use skep_macros::boxed_async;
use skep_model::{OrderReport, VolumeDuties, VolumeOrder};

/// Receives how many bytes are done, and how many there are.
pub type ShowProgress<'a> = &'a (dyn Fn(u64, u64) + Send + Sync);

/// Copies, saves and restores volumes.
#[boxed_async]
pub trait VolumeWorker: std::fmt::Debug + Send + Sync {
    /// Carries out an order, perhaps not for the first time. Dropping the future cancels it.
    async fn carry_out(&self, order: &VolumeOrder, progress: ShowProgress<'_>) -> OrderReport;

    /// Accepts from now on only what these duties allow, and removes the snapshots and downloads that they do not name, and
    /// the copies that they call unneeded.
    async fn keep(&self, duties: &VolumeDuties);
}
