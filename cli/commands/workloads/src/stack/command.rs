//! The commands of `skep stack`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{config, deploy, diff, history, import, ls, ps, rm, rollback, services};
use crate::pause::{Pause, PauseScope, Resume};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Grant a stack permissions beyond the role deploy, or list its grants.
    Allow(Box<super::allow::Allow>),
    /// Print stack files as one file, after merging them and filling in variables.
    Config(config::Config),
    /// Deploy a new stack or update an existing one.
    #[command(visible_alias = "up")]
    Deploy(deploy::Deploy),
    /// Show the differences between two revisions of a stack.
    Diff(diff::Diff),
    /// List the revisions of a stack.
    History(history::History),
    /// Write stack files from the services of a running Docker Swarm.
    Import(import::Import),
    /// List stacks.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Pause the updates of a stack's services.
    Pause(Pause),
    /// Show what a deployment would change, and change nothing.
    Plan(deploy::Plan),
    /// List the tasks of a stack.
    Ps(ps::Ps),
    /// Cap the memory, CPU and processes of stacks and their builds, or list the caps.
    Quota(super::quota::Quota),
    /// Continue the paused updates of a stack's services.
    Resume(Resume),
    /// Remove one or more stacks.
    #[command(aliases = ["remove", "down"])]
    Rm(rm::Rm),
    /// Return a whole stack to an earlier revision.
    Rollback(rollback::Rollback),
    /// List the services of a stack.
    Services(services::Services),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Allow(allow) => allow.run(client).await,
                Self::Config(config) => config.run(),
                Self::Deploy(deploy) => deploy.run(client).await,
                Self::Diff(diff) => diff.run(client).await,
                Self::History(history) => history.run(client).await,
                Self::Pause(pause) => pause.run(PauseScope::Stack, client).await,
                Self::Plan(plan) => plan.deploy.plan(client).await,
                Self::Resume(resume) => resume.run(PauseScope::Stack, client).await,
                Self::Rollback(rollback) => rollback.run(client).await,
                Self::Import(import) => import.run().await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Ps(ps) => ps.run(client).await,
                Self::Quota(quota) => quota.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Services(services) => services.run(client).await,
            }
        })
    }
}
