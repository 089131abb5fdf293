//! Asks the user to confirm a command that removes things, or does other harm.

use std::io::{BufRead, IsTerminal, stdin};

use skep_client::{Ask, Failure};
use skep_rest::ChangeFinding;

use crate::output;

/// Prints a warning and asks whether to continue.
pub fn confirmed(warning: &str) -> Result<bool, Failure> {
    output::line(format!("WARNING! {warning}"))?;
    agrees("Are you sure you want to continue?")
}

pub fn agrees(question: &str) -> Result<bool, Failure> {
    output::raw(format!("{question} [y/N] ").as_bytes())?;
    let mut answer = String::new();
    stdin().lock().read_line(&mut answer).map_err(|error| Failure::operation("reading the input", error))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// How to ask for the consents that the managers miss. Only a user at a terminal is asked.
pub fn consent_question() -> Option<Ask> {
    fn ask(findings: &[ChangeFinding]) -> bool {
        for finding in findings {
            output::warning(&format!("WARNING: {finding}"));
        }
        agrees("Go ahead anyway?").unwrap_or(false)
    }
    can_ask().then_some(ask)
}

/// Whether a user sits at a terminal.
pub fn can_ask() -> bool {
    stdin().is_terminal() && output::stdout_is_terminal()
}

/// Prints the findings of a dry run.
pub fn warn_of(findings: &[ChangeFinding]) {
    warn(&Vec::from_iter(findings.iter().map(ToString::to_string)));
}

pub fn warn(warnings: &[String]) {
    for warning in warnings {
        output::warning(&format!("WARNING: {warning}"));
    }
}
