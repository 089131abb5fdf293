//! Flags for waiting until a service has converged.

use std::time::Duration;

use clap::Args;
use skep_model::units::parse_duration;

/// Whether and how long a command waits for the service.
#[derive(Debug, Args)]
pub struct WaitFlags {
    /// Exit immediately instead of waiting until the service is running as requested.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_value = "false", default_missing_value = "true")]
    pub detach: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    pub quiet: bool,
    /// Maximum time to wait for the service.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "5m")]
    pub timeout: Duration,
}
