//! `skep context show`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::{Contexts, DaemonSelection};
use skep_terminal::output;

/// Print the name of the current context.
#[derive(Debug, Args)]
pub(crate) struct Show {}

impl Show {
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        output::line(choice.name(&Contexts::read()?))
    }
}
