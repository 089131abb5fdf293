//! Commands that need no daemon.

use clap::Subcommand;
use skep_client::Failure;
use skep_client::contexts::DaemonSelection;

use super::{completion, context, man};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Local {
    /// Manage contexts: named connections to daemons.
    #[command(subcommand)]
    Context(context::Command),
    /// Generate a shell completion script.
    Completion(completion::script::Completion),
    /// Print completions for a partial command line.
    #[command(hide = true)]
    Complete(completion::complete::Complete),
    /// Write a manual page for each command into a directory.
    #[command(hide = true)]
    Man(man::Man),
}

impl Local {
    /// `choice` says which context is in use.
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        match self {
            Self::Context(command) => command.run(choice),
            Self::Completion(completion) => completion.run(),
            Self::Complete(complete) => complete.run(),
            Self::Man(man) => man.run(),
        }
    }
}
