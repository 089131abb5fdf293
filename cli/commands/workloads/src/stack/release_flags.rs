//! The flags that deployments and rollbacks of stacks share.

use clap::Args;
use skep_client::Failure;
use skep_terminal::output::PlanFlags;

/// Whether a change is only planned, and how it enters the history.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct ReleaseFlags {
    /// Show what would change, and change nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) plan: PlanFlags,
    /// Refuse the change unless the stack is still at the revision that a plan has shown.
    #[arg(long, value_name = "REVISION")]
    pub(crate) if_revision: Option<u64>,
    /// A note for the stack's history.
    #[arg(short, long)]
    pub(crate) message: Option<String>,
}

impl ReleaseFlags {
    /// Refuses flags that would have no effect. Somebody who gives them expects a plan, not a change.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        match self.dry_run || (self.plan.format.is_none() && !self.plan.show_values) {
            true => Ok(()),
            false => Err(Failure::Usage("--format and --show-values are for plans: add --dry-run")),
        }
    }
}
