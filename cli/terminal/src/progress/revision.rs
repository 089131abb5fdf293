//! Finds out how the revision of a deployment has ended.

use skep_client::{Client, Failure};
use skep_rest::{HistoryEntry, PlanStep, StackDiff};

use super::retry;
use crate::stack_services::stack_path;

/// A revision of a stack.
#[derive(Debug)]
pub(super) struct Revision {
    pub(super) stack: String,
    pub(super) number: u64,
    /// Whether the file has `on_failure` or a `timeout`, so that the stack fails as a whole.
    pub(super) has_policy: bool,
}

impl Revision {
    /// Whether it has succeeded. False while it, or the rollback after it, is in progress.
    ///
    /// # Errors
    /// How it failed.
    pub(super) async fn has_succeeded(&self, client: &Client) -> Result<bool, Failure> {
        let history: Vec<HistoryEntry> =
            retry::get(client, &format!("{}/history", stack_path(&self.stack))).await?;
        let Self { stack, number, .. } = self;
        let Some(own) = history.iter().find(|entry| entry.revision == *number) else { return Ok(true) };
        let failed = format!("Revision {number} of {stack} failed: {}", own.error);
        let back = history.iter().rfind(|entry| entry.revision > *number && entry.restores != 0);
        match (own.outcome.as_str(), back) {
            ("succeeded", _) => Ok(true),
            ("in progress", _) => Ok(false),
            ("rolled back", Some(back)) if back.outcome == "in progress" => Ok(false),
            ("rolled back", Some(back)) if back.outcome == "failed" => Err(Failure::Paused(format!(
                "{failed}\nThe rollback to revision {} failed too: {}\nMore: skep why {stack}",
                back.restores, back.error
            ))),
            ("rolled back", back) => Err(Failure::RolledBack(format!(
                "{failed}\nThe whole stack was rolled back{}. More: skep stack history {stack}",
                back.map(|back| format!(" to revision {}", back.restores)).unwrap_or_default()
            ))),
            ("superseded", _) => Err(Failure::NotConverged(format!(
                "Revision {number} of {stack} was superseded before it was complete. More: skep stack history {stack}"
            ))),
            _ => Err(Failure::NotConverged(format!("{failed}\nMore: skep why {stack}"))),
        }
    }
}

/// The wait for a deployment ends when its services run, even if that is somebody else's later version.
///
/// # Errors
/// If one of these services is not as in the revision, apart from scaling.
pub async fn check_not_replaced(
    client: &Client,
    stack: &str,
    number: u64,
    services: &[&String],
) -> Result<(), Failure> {
    client.may_have_changed();
    let diff: StackDiff = match retry::get(client, &format!("{}/diff?from={number}", stack_path(stack))).await
    {
        // A very large stack has no history.
        Err(failure) if failure.is_not_found() => return Ok(()),
        diff => diff?,
    };
    let is_replaced = |step: &&PlanStep| {
        services.contains(&&step.name)
            && (step.action == "remove" || step.changes.iter().any(|it| it.field != "deploy.replicas"))
    };
    match diff.steps.iter().find(is_replaced) {
        None => Ok(()),
        Some(PlanStep { name, action, .. }) => Err(Failure::NotConverged(format!(
            "Revision {number} of {stack} was superseded: another command has {action}d {name} meanwhile. More: skep stack history {stack}"
        ))),
    }
}
