//! `skep stack rollback`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{StackRollback, StackRolledBack, StackSummary};
use skep_terminal::exit_code::WAITING_CODES;
use skep_terminal::output;
use skep_terminal::output::{capitalised, plan_counts};
use skep_terminal::progress::{Goal, check_not_replaced, converge};
use skep_terminal::stack_services::stack_path;

use super::ReleaseFlags;
use crate::rollback_flags::RollbackFlags;
use crate::service::flags::WaitFlags;

/// Return a whole stack to an earlier revision.
///
/// It needs neither the files nor a registry. It undoes no migration, and changes no data in volumes.
#[derive(Debug, Args)]
#[command(after_help = WAITING_CODES)]
pub struct Rollback {
    #[command(flatten)]
    release: ReleaseFlags,
    #[command(flatten)]
    waiting: WaitFlags,
    #[command(flatten)]
    undoing: RollbackFlags,
    /// Leave this service as it is, such as a database that has converted its data. Can be repeated.
    #[arg(long, value_name = "SERVICE")]
    except: Vec<String>,
    /// Name of the stack.
    stack: String,
    /// A number from skep stack history [default: the last earlier one that succeeded, and that no rollback has left].
    revision: Option<u64>,
}

impl Rollback {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Self { release, waiting, undoing, except, stack, revision } = self;
        let RollbackFlags { lift_restrictions, restore_secrets } = undoing;
        release.check()?;
        let mut goal = Goal::stack(client, &stack, waiting.timeout, waiting.quiet).await?;
        let ReleaseFlags { dry_run, plan, if_revision, message } = release;
        let mut request = StackRollback {
            revision,
            message: message.unwrap_or_default(),
            if_revision,
            dry_run,
            lift_restrictions,
            restore_secrets,
            except,
        };
        let path = format!("{}/rollback", stack_path(&stack));
        // With its target named, a rollback can be sent again when a manager is lost, and does not go back twice.
        if client.can_fail_over() && !dry_run && revision.is_none() {
            let planning = StackRollback { dry_run: true, ..request.clone() };
            request.revision =
                Some(client.again(|| client.post::<StackRolledBack>(&path, &planning)).await?.restores);
        }
        let moves = client.moves();
        let mut done: StackRolledBack = client.again(|| client.post(&path, &request)).await?;
        done.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
        let (restores, counts) = (done.restores, plan_counts(&done.steps));
        let same = format!("No changes: stack {stack} already matches revision {restores}.");
        if dry_run {
            plan.hide(&mut done.steps);
            let last = counts.map_or(same, |counts| {
                format!("Plan for a rollback to revision {restores}: {counts}. Nothing was changed.")
            });
            return plan.print(&done, &done.steps, &last);
        }
        let was_resent = client.moves() != moves;
        if counts.is_none() && !was_resent {
            warn_of_trouble(client, &stack).await?;
            return output::line(same);
        }
        if !waiting.quiet {
            output::line(format!(
                "Rolling back {stack} to revision {restores}, as revision {}",
                done.revision
            ))?;
            for step in done.steps.iter().filter(|step| step.action != "keep") {
                output::line(format!(
                    "{}ing {} {}",
                    capitalised(step.action.trim_end_matches('e')),
                    step.kind,
                    step.name
                ))?;
            }
        }
        for step in done.steps.iter().filter(|step| step.action == "update") {
            for danger in step.all_dangers() {
                output::warning(&format!("WARNING: {} {}: {danger}", step.kind, step.name));
            }
        }
        if waiting.detach {
            return Ok(());
        }
        if done.recorded {
            goal.follow_revision(&stack, done.revision, false);
            return converge(client, &goal.rolling_back()).await;
        }
        converge(client, &goal.rolling_back()).await?;
        let changed = done.steps.iter().filter(|step| was_resent || step.action != "keep");
        let changed: Vec<_> = changed.map(|step| &step.name).collect();
        check_not_replaced(client, &stack, done.revision, &changed).await
    }
}

/// Whoever rolls back wants a stack that works, which one with the same settings need not be.
async fn warn_of_trouble(client: &Client, stack: &str) -> Result<(), Failure> {
    let state: StackSummary = client.get(&stack_path(stack)).await?;
    if !state.reason.is_empty() {
        output::warning(&format!(
            "WARNING: stack {stack}: {}. More: skep why {stack}",
            output::one_line(&state.reason)
        ));
    }
    Ok(())
}
