//! The commands of `skep context`.

use clap::Subcommand;
use skep_client::Failure;
use skep_client::contexts::DaemonSelection;

use super::{create, inspect, ls, rm, show, update, r#use};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Create a context.
    Create(create::Create),
    /// Display detailed information on one or more contexts.
    Inspect(inspect::Inspect),
    /// List contexts.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Remove one or more contexts.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Print the name of the current context.
    Show(show::Show),
    /// Update a context.
    Update(update::Update),
    /// Set the current context.
    Use(r#use::Use),
}

impl Command {
    /// `choice` says which context is in use.
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        match self {
            Self::Create(create) => create.run(),
            Self::Inspect(inspect) => inspect.run(choice),
            Self::Ls(ls) => ls.run(choice),
            Self::Rm(rm) => rm.run(),
            Self::Show(show) => show.run(choice),
            Self::Update(update) => update.run(),
            Self::Use(used) => used.run(choice),
        }
    }
}
