//! Asks what a deployment would do, and prints it.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_rest::{StackDeploy, StackPlan};
use skep_terminal::output;
use skep_terminal::output::{PlanFlags, plan_counts};
use skep_terminal::stack_services::stack_path;

use super::project_files::Reruns;

pub(super) async fn show(
    client: &Client,
    stack: &str,
    request: &StackDeploy,
    flags: &PlanFlags,
    reruns: &Reruns,
) -> Result<(), Failure> {
    let mut plan: StackPlan = client.post(&format!("{}/plan", stack_path(stack)), request).await?;
    plan.result.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    reruns.report_skipped(stack, &plan.result);
    plan.steps.retain(|step| {
        step.kind != "service" || step.action != "keep" || !request.left_out.contains(&step.name)
    });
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
