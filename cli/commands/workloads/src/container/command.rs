//! The commands of `skep container`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{
    attach, commit, cp, create, diff, exec, export, inspect, kill, logs, ls, pause, port, prune, rename,
    restart, rm, run, start, stats, stop, top, unpause, update, wait,
};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Attach to a running container's output and input.
    Attach(attach::Attach),
    /// Create a new image from a container's changes.
    Commit(commit::Commit),
    /// Copy files between a container and this machine.
    Cp(cp::Cp),
    /// Show what a container has changed in its file system.
    Diff(diff::Diff),
    /// Export a container's file system as a tar archive.
    Export(export::Export),
    /// Pause all processes within containers.
    Pause(pause::Pause),
    /// List the published ports of a container.
    Port(port::Port),
    /// Rename a container.
    Rename(rename::Rename),
    /// Display the running processes of a container.
    Top(top::Top),
    /// Unpause all processes within containers.
    Unpause(unpause::Unpause),
    /// Create a container without starting it.
    Create(Box<create::Create>),
    /// Run a command in a running container.
    Exec(exec::Exec),
    /// Display detailed information on one or more containers.
    Inspect(inspect::Inspect),
    /// Send a signal to containers.
    Kill(kill::Kill),
    /// Fetch the logs of a container.
    Logs(logs::Logs),
    /// List containers.
    #[command(aliases = ["list", "ps"])]
    Ls(ls::Ls),
    /// Remove all stopped containers that do not belong to services.
    Prune(prune::Prune),
    /// Restart containers.
    Restart(restart::Restart),
    /// Remove containers.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Create and start a container, and show its output.
    Run(Box<run::Run>),
    /// Start containers.
    Start(start::Start),
    /// Display a live stream of the resources that containers use.
    Stats(stats::Stats),
    /// Stop containers.
    Stop(stop::Stop),
    /// Update the limits and the restart policy of containers.
    Update(update::Update),
    /// Wait until containers stop, then print their exit codes.
    Wait(wait::Wait),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Attach(attach) => attach.run(client).await,
                Self::Commit(commit) => commit.run(client).await,
                Self::Cp(cp) => cp.run(client).await,
                Self::Diff(diff) => diff.run(client).await,
                Self::Export(export) => export.run(client).await,
                Self::Pause(pause) => pause.run(client).await,
                Self::Port(port) => port.run(client).await,
                Self::Rename(rename) => rename.run(client).await,
                Self::Top(top) => top.run(client).await,
                Self::Unpause(unpause) => unpause.run(client).await,
                Self::Create(create) => create.run(client).await,
                Self::Exec(exec) => exec.run(client).await,
                Self::Inspect(inspect) => inspect.run(client).await,
                Self::Logs(logs) => logs.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Kill(kill) => kill.run(client).await,
                Self::Prune(prune) => prune.run(client).await,
                Self::Restart(restart) => Box::pin(restart.run(client)).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Run(run) => run.run(client).await,
                Self::Start(start) => Box::pin(start.run(client)).await,
                Self::Stats(stats) => stats.run(client).await,
                Self::Stop(stop) => Box::pin(stop.run(client)).await,
                Self::Update(update) => update.run(client).await,
                Self::Wait(wait) => wait.run(client).await,
            }
        })
    }
}
