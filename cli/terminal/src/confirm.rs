//! Asks the user to confirm a command that removes things, or does other harm.

use std::io::{BufRead, IsTerminal, stderr, stdin};
use std::time::Duration;

use skep_client::{Ask, Failure};
use skep_rest::ChangeFinding;

use crate::output;

const TIME_TO_CANCEL: Duration = Duration::from_secs(20);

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
    (stdin().is_terminal() && output::stdout_is_terminal()).then_some(ask)
}

pub fn warn(warnings: &[String]) {
    for warning in warnings {
        output::warning(&format!("WARNING: {warning}"));
    }
}

/// Warns, and gives a user at a terminal time to cancel. This is for commands that Docker has too: a question would block their
/// scripts, which also run in terminals. Call it before the first change.
pub async fn warn_and_pause(warnings: &[String]) {
    warn(warnings);
    if !warnings.is_empty() && stderr().is_terminal() {
        output::warning(&format!("Continuing in {} s. Press Ctrl-C to cancel.", TIME_TO_CANCEL.as_secs()));
        tokio::time::sleep(TIME_TO_CANCEL).await;
    }
}
