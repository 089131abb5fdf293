//! Container commands that also work without the word `container`, such as `skep run` and `skep ps`.

use clap::Subcommand;
use skep_client::{Client, Failure};
use skep_workload_commands::container;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Shortcut {
    /// Attach to a running container's output and input.
    Attach(container::attach::Attach),
    /// Create and start a container on this node, and show its output.
    Run(Box<container::run::Run>),
    /// Create a container on this node without starting it.
    Create(Box<container::create::Create>),
    /// Run a command in a running container on this node, or in a task on any node.
    Exec(container::exec::Exec),
    /// Start containers, and services or stacks that were stopped.
    Start(container::start::Start),
    /// Display a live stream of the resources that containers use.
    Stats(container::stats::Stats),
    /// Stop containers, services or stacks.
    Stop(container::stop::Stop),
    /// Restart containers, services or stacks.
    Restart(container::restart::Restart),
    /// Send a signal to containers.
    Kill(container::kill::Kill),
    /// Update the limits and the restart policy of containers.
    Update(container::update::Update),
    /// Wait until containers stop, then print their exit codes.
    Wait(container::wait::Wait),
    /// Remove containers.
    Rm(container::rm::Rm),
    /// Create a new image from a container's changes.
    Commit(container::commit::Commit),
    /// Copy files between a container and this machine.
    Cp(container::cp::Cp),
    /// Show what a container has changed in its file system.
    Diff(container::diff::Diff),
    /// Export a container's file system as a tar archive.
    Export(container::export::Export),
    /// Pause all processes within containers.
    Pause(container::pause::Pause),
    /// List the published ports of a container.
    Port(container::port::Port),
    /// Rename a container.
    Rename(container::rename::Rename),
    /// Show live resource usage of the swarm, or the processes of a container.
    Top(super::top::Top),
    /// Unpause all processes within containers.
    Unpause(container::unpause::Unpause),
    /// List containers.
    Ps(container::ls::Ls),
}

impl Shortcut {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Attach(attach) => attach.run(client).await,
            Self::Run(run) => run.run(client).await,
            Self::Create(create) => create.run(client).await,
            Self::Exec(exec) => exec.run(client).await,
            Self::Start(start) => Box::pin(start.run(client)).await,
            Self::Stats(stats) => stats.run(client).await,
            Self::Stop(stop) => Box::pin(stop.run(client)).await,
            Self::Restart(restart) => Box::pin(restart.run(client)).await,
            Self::Kill(kill) => kill.run(client).await,
            Self::Update(update) => update.run(client).await,
            Self::Wait(wait) => wait.run(client).await,
            Self::Rm(rm) => rm.run(client).await,
            Self::Commit(commit) => commit.run(client).await,
            Self::Cp(cp) => cp.run(client).await,
            Self::Diff(diff) => diff.run(client).await,
            Self::Export(export) => export.run(client).await,
            Self::Pause(pause) => pause.run(client).await,
            Self::Port(port) => port.run(client).await,
            Self::Rename(rename) => rename.run(client).await,
            Self::Top(top) => top.run(client).await,
            Self::Unpause(unpause) => unpause.run(client).await,
            Self::Ps(ls) => ls.run(client).await,
        }
    }
}
