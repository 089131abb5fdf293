//! Asks the user to confirm a command that removes things.

use std::io::{BufRead, IsTerminal, stdin};

use skep_client::Failure;

use crate::output;

/// Prints a warning and asks whether to continue.
pub(super) fn confirmed(warning: &str) -> Result<bool, Failure> {
    output::line(format!("WARNING! {warning}"))?;
    agrees("Are you sure you want to continue?")
}

pub(super) fn agrees(question: &str) -> Result<bool, Failure> {
    output::raw(format!("{question} [y/N] ").as_bytes())?;
    let mut answer = String::new();
    stdin().lock().read_line(&mut answer).map_err(|error| Failure::operation("reading the input", error))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Whether somebody would see a question, and could answer it.
pub(super) fn is_interactive() -> bool {
    stdin().is_terminal() && output::stdout_is_terminal()
}
