//! The flags that the rollbacks of stacks and services share.

use clap::Args;

/// What a rollback undoes only if it is told to.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct RollbackFlags {
    /// Also remove the passwords and other restrictions that routes and ports have got since.
    #[arg(long)]
    pub(crate) lift_restrictions: bool,
    /// Also bring back the contents that skep secret update has replaced.
    #[arg(long)]
    pub(crate) restore_secrets: bool,
}
