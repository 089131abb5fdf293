//! Asks what a deployment would do, and prints it.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_rest::{StackDeploy, StackPlan};
use skep_terminal::output;
use skep_terminal::output::{PlanFlags, plan_counts};

use super::moved_tags::MovedTag;

/// `path` is that of the stack in the API.
pub(super) async fn show(
    client: &Client,
    path: &str,
    request: &StackDeploy,
    flags: &PlanFlags,
    left_out: &[String],
    moved: &[MovedTag],
) -> Result<(), Failure> {
    let mut plan: StackPlan = client.post(&format!("{path}/plan"), request).await?;
    plan.result.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    plan.steps
        .retain(|step| step.kind != "service" || step.action != "keep" || !left_out.contains(&step.name));
    moved.iter().for_each(|tag| tag.add_to(&mut plan.steps));
    flags.hide(&mut plan.steps);
    // These have the values too.
    (plan.specs, plan.changes) = (BTreeMap::new(), BTreeMap::new());
    let revision = plan.base_revision;
    let last = match plan_counts(&plan.steps) {
        Some(counts) => format!(
            "Plan: {counts}. Nothing was changed.\nTo deploy only if the stack stays as it is, add --if-revision {revision}."
        ),
        None => format!("No changes: revision {revision} already matches the files."),
    };
    flags.print(&plan, &plan.steps, &last)
}
