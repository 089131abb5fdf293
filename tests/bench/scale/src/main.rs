//! `skep-scale`: how the control plane scales. Each manager has a process of its own, and all agents share one
//! more. Raft, the disk, TLS and gRPC are real; only the containers are not.
//!
//! ```text
//! arguments.rs   the command line
//! deploy.rs      many tasks on many nodes, also while the leader is killed
//! change.rs      single changes while many tasks run
//! write.rs       small writes, by leader and follower; put.rs: their clients; etcd.rs: to compare with
//! role.rs        starts the processes and talks to them, in lines of words (words.rs)
//! manager.rs     a manager's process, and work.rs what it is asked to do
//! agents.rs      the agents' process; host.rs: a node without containers
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a program that prints what it has measured")]

mod agents;
mod arguments;
mod change;
mod deploy;
mod etcd;
mod host;
mod manager;
mod measured;
mod put;
mod role;
mod usage;
mod words;
mod work;
mod write;

use std::process::ExitCode;

use anyhow::Result;
use clap::Parser;

use crate::arguments::{Arguments, Task};

#[tokio::main(worker_threads = 2)]
async fn main() -> ExitCode {
    match run(Arguments::parse().task).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("skep-scale: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn run(task: Task) -> Result<()> {
    match task {
        Task::Deploy(deploy) => deploy::run(&deploy).await,
        Task::Write(write) => write::run(&write).await,
        Task::Manager { words } => manager::run(&words::Words::of(words.iter().map(String::as_str))).await,
        Task::Agents { words } => agents::run(&words::Words::of(words.iter().map(String::as_str))).await,
    }
}
