//! `skep exec`, and the flags that it shares with `skep service exec`.

use std::io::IsTerminal;

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Nothing, Query};
use skep_model::TASK_ID_LABEL;
use skep_rest::{ExecCreate, ExecCreated, ExecInspect, ExecStart, Task};
use skep_terminal::exit_code::not_run;

use super::console::{CloseReason, Console};
use super::detach_keys::DetachFlag;
use super::session::Session;
use super::signals::OnSignal;
use crate::names;
use crate::names::NamedObject;
use crate::project_names::service_here;
use crate::service::exec::running_task;
use crate::service::flags::variables::read;

/// An exit code is one byte.
const CODES: i32 = 256;
/// The exit code after SIGKILL, which all processes of a container get when it ends.
const KILLED: u8 = 137;
/// The command for a shell: bash if the container has it.
pub const SHELL: [&str; 3] = ["sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

/// Flags for running a command in a container.
#[derive(Debug, Args)]
pub(crate) struct ExecFlags {
    /// Detached mode: run the command in the background.
    #[arg(short, long)]
    detach: bool,
    #[command(flatten)]
    keys: DetachFlag,
    /// Set environment variables.
    #[arg(short, long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Read in a file of environment variables.
    #[arg(long, value_name = "FILE")]
    env_file: Vec<String>,
    /// Keep standard input open and forward it to the command.
    #[arg(short, long)]
    interactive: bool,
    /// Allocate a terminal for the command.
    #[arg(short, long)]
    tty: bool,
    /// Username or UID (format: NAME|UID[:GROUP|GID]).
    #[arg(short, long, value_name = "USER")]
    user: Option<String>,
    /// Working directory inside the container.
    #[arg(short, long, value_name = "PATH")]
    workdir: Option<String>,
}

/// Run a command in a running container on this node, or in a task on any node.
#[derive(Debug, Args)]
pub struct Exec {
    #[command(flatten)]
    flags: ExecFlags,
    /// Do not allocate a terminal. As in Compose, a service of this directory's project gets one, and the input, by default.
    #[arg(short = 'T', long, alias = "no-TTY", conflicts_with = "tty")]
    no_tty: bool,
    /// Name or id of a container on this node, a task as id or SERVICE.SLOT, or a service; and the
    /// command with its arguments. Options must come before the container.
    #[arg(required = true, num_args = 2.., trailing_var_arg = true, value_names = ["CONTAINER", "COMMAND"])]
    words: Vec<String>,
}

impl Exec {
    pub async fn run(mut self, client: &Client) -> Result<(), Failure> {
        let Some((container, command)) = self.words.split_first() else { return Ok(()) };
        let short = Box::pin(service_here(client, container)).await;
        if short.as_ref().is_some_and(|it| it.is_key) && !self.flags.detach {
            self.flags.interactive = true;
            self.flags.tty |=
                !self.no_tty && std::io::stdin().is_terminal() && skep_terminal::output::stdout_is_terminal();
        }
        // Only Compose has this flag, and its scripts use it to pipe a file into the command.
        self.flags.interactive |= self.no_tty && !self.flags.detach;
        let mut container = short.map_or_else(|| container.clone(), |it| it.full);
        if names::may_start_id(&container)
            && let Ok(NamedObject::Service(service)) = Box::pin(names::find(client, &container)).await
        {
            container = service.id;
        }
        let container = &container;
        let own = format!("/containers/{}", Query::segment(container));
        match self.flags.run(client, &own, command).await {
            Err(failure) if failure.is_not_found() => match names::find(client, container).await? {
                NamedObject::Container(_) | NamedObject::Stack(_) => Err(failure),
                NamedObject::Task(task) => {
                    self.flags.run(client, &format!("/tasks/{}", task.id), command).await
                }
                NamedObject::Service(service) => {
                    let task = running_task(client, &service, None).await?;
                    self.flags.run(client, &format!("/tasks/{task}"), command).await
                }
            },
            done => done,
        }
    }
}

impl ExecFlags {
    /// Runs the command in the container or task at this API path. Fails with the command's exit code if that
    /// is not 0.
    pub(crate) async fn run(&self, client: &Client, path: &str, command: &[String]) -> Result<(), Failure> {
        let session = Session {
            removes: false,
            terminal: self.tty,
            types: self.interactive,
            on_signal: OnSignal::Ends,
            detach: self.keys.keys(),
        };
        session.check()?;
        let created: ExecCreated = client.post(&format!("{path}/exec"), &self.body(command)?).await?;
        let exec = format!("/exec/{}", created.id);
        let start = ExecStart { detach: self.detach, tty: self.tty, console_size: None };
        if self.detach {
            let _: Nothing = client.post(&format!("{exec}/start"), &start).await?;
            return Ok(());
        }
        let connection = client.take_over_with(&format!("{exec}/start"), &start).await;
        Console::over(connection.map_err(not_run)?, session).carry(client, &exec, None).await?;
        // Only the daemon that started the command knows it.
        let ended: ExecInspect =
            client.get(&format!("{exec}/json")).await.map_err(|failure| match failure.is_not_found() {
                true => {
                    Failure::operation("the command's exit code is unknown", "the connection was interrupted")
                }
                false => failure,
            })?;
        match u8::try_from(ended.exit_code.unwrap_or_default().rem_euclid(CODES)) {
            Ok(0) | Err(_) => Ok(()),
            Ok(KILLED) => {
                explain_kill(client, path).await;
                Err(Failure::Ended(KILLED))
            }
            Ok(code) => Err(Failure::Ended(code)),
        }
    }

    fn body(&self, command: &[String]) -> Result<ExecCreate, Failure> {
        Ok(ExecCreate {
            attach_stdin: self.interactive && !self.detach,
            attach_stdout: !self.detach,
            attach_stderr: !self.detach,
            detach_keys: self.keys.keys().text().to_owned(),
            tty: self.tty,
            env: Some(read(&self.env_file, &self.env)?),
            cmd: Some(command.to_vec()),
            user: self.user.clone().unwrap_or_default(),
            working_dir: self.workdir.clone().unwrap_or_default(),
            ..ExecCreate::default()
        })
    }
}

/// Starts the exec instance of a one-off command at this API path, and copies its input and output. Returns whether the
/// user has detached.
pub(crate) async fn carry_one_off(client: &Client, exec: &str, tty: bool) -> Result<bool, Failure> {
    let detach = skep_model::DetachKeys::default();
    let session = Session { removes: false, terminal: tty, types: true, on_signal: OnSignal::Ends, detach };
    let start = ExecStart { tty, ..ExecStart::default() };
    let connection = client.take_over_with(&format!("{exec}/start"), &start).await?;
    Ok(Console::over(connection, session).carry(client, exec, None).await? == CloseReason::Detached)
}

/// Says so if the swarm has stopped the task at this API path, or that of the container there.
async fn explain_kill(client: &Client, path: &str) -> Option<()> {
    let id = match path.strip_prefix("/tasks/") {
        Some(id) => id.to_owned(),
        None => {
            let container: Value = client.get(&format!("{path}/json")).await.ok()?;
            container.pointer("/Config/Labels")?.get(TASK_ID_LABEL)?.as_str()?.to_owned()
        }
    };
    let is_stopped = match client.get::<Task>(&format!("/tasks/{id}")).await {
        Ok(task) => matches!(task.desired_state.as_str(), "shutdown" | "remove"),
        Err(failure) => failure.is_not_found(),
    };
    is_stopped.then(|| {
        skep_terminal::output::warning(&format!(
            "The command was killed because its task {id} was stopped, for example by a deployment or a drain."
        ));
    })
}
