//! Shows a plan, and asks whether to carry it out.

use std::io::{IsTerminal, stdin};

use clap::Args;
use skep_client::Failure;
use skep_terminal::confirm::agrees;
use skep_terminal::output;

#[derive(Debug, Args)]
pub(crate) struct Consent {
    /// Check the hosts and show the plan, but change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask before carrying out the plan. Without a terminal, nothing is asked anyway.
    #[arg(short, long)]
    yes: bool,
}

impl Consent {
    /// Whether the plan is to be carried out.
    pub(crate) fn to(&self, plan: &str) -> Result<bool, Failure> {
        output::line(format!("{plan}\n"))?;
        if self.dry_run {
            return Ok(false);
        }
        if !self.yes && stdin().is_terminal() && !agrees("Continue?")? {
            return Err(Failure::Invalid("Cancelled. Nothing was changed.".into()));
        }
        Ok(true)
    }
}

/// The failure for problems that were found before any change.
pub(crate) fn refuse(problems: &[String]) -> Failure {
    Failure::Invalid(format!("{}\nNothing was changed.", problems.join("\n")))
}
