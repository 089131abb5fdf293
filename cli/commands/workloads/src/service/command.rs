//! The commands of `skep service`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{
    cp, create, exec, inspect, logs, ls, promote, ps, rebalance, restart, rm, rollback, run, scale, update,
};
use crate::pause::{Pause, PauseScope, Resume};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Copy files between a task on any node and this machine.
    Cp(cp::Cp),
    /// Create a new service.
    Create(Box<create::Create>),
    /// Run a command in a running task of a service, on any node.
    Exec(exec::Exec),
    /// Display detailed information on one or more services.
    Inspect(inspect::Inspect),
    /// Fetch the logs of a service or task.
    Logs(logs::Logs),
    /// List services.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Pause the update of a service.
    Pause(Pause),
    /// Promote the canary of a service.
    Promote(promote::Promote),
    /// List the tasks of one or more services.
    Ps(ps::Ps),
    /// Move tasks to spread services evenly over the nodes.
    Rebalance(rebalance::Rebalance),
    /// Restart the tasks of one or more services, one after the other.
    Restart(restart::Restart),
    /// Continue the paused update of a service.
    Resume(Resume),
    /// Remove one or more services.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Revert changes to a service's configuration.
    Rollback(rollback::Rollback),
    /// Run a one-off command in a new container of a service.
    Run(run::Run),
    /// Scale one or more replicated services.
    Scale(scale::Scale),
    /// Update a service.
    Update(Box<update::Update>),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Cp(cp) => cp.run(client).await,
                Self::Create(create) => create.run(client).await,
                Self::Exec(exec) => exec.run(client).await,
                Self::Inspect(inspect) => inspect.run(client).await,
                Self::Logs(logs) => logs.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Pause(pause) => pause.run(PauseScope::Service, client).await,
                Self::Resume(resume) => resume.run(PauseScope::Service, client).await,
                Self::Promote(promote) => promote.run(client).await,
                Self::Ps(ps) => ps.run(client).await,
                Self::Rebalance(rebalance) => rebalance.run(client).await,
                Self::Restart(restart) => restart.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Rollback(rollback) => rollback.run(client).await,
                Self::Run(run) => Box::pin(run.run(client)).await,
                Self::Scale(scale) => scale.run(client).await,
                Self::Update(update) => Box::pin(update.run(client)).await,
            }
        })
    }
}
