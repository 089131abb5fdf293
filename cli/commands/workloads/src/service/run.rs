//! `skep service run`.

use std::io::{IsTerminal, stdin, stdout};
use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_model::TaskMessageKind;
use skep_rest::{ExecCreated, ExecInspect, ImageInspect, Info, OneOffCreate, Service, Task};
use skep_terminal::exit_code::not_run;
use skep_terminal::output;
use skep_terminal::progress::INTERRUPTED;
use skep_terminal::stack_services::of_stack;

use super::flags::variables::read;
use super::one;
use crate::container::exec::carry_one_off;
use crate::container::signals::{OnSignal, Signals};
use crate::project_names::service_here;
use crate::up::{FOR_RUN_LABEL, Up};

/// Time between two looks at the task.
const PAUSE: Duration = Duration::from_millis(100);
/// The same while the command runs.
const NODE_CHECK: Duration = Duration::from_secs(2);
/// Managers hear of a command's end within this time.
const END_REPORTED: Duration = Duration::from_secs(10);
/// The exit code of an exec instance whose connection was lost. A command may have it too.
const LOST: i32 = 255;

/// Run a one-off command in a new container of a service.
#[derive(Debug, Args)]
pub struct Run {
    /// Run the command in the background, and print the id of its task.
    #[arg(short, long)]
    detach: bool,
    /// Run this program in place of the entrypoint; "" for none.
    #[arg(long, value_name = "PROGRAM")]
    entrypoint: Option<String>,
    /// Set environment variables.
    #[arg(short, long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Read in a file of environment variables.
    #[arg(long, value_name = "FILE")]
    env_file: Vec<String>,
    /// Allocate a terminal [default: if standard input and output are one].
    #[arg(short, long)]
    tty: bool,
    /// Do not allocate a terminal.
    #[arg(short = 'T', long, alias = "no-TTY", conflicts_with = "tty")]
    no_tty: bool,
    /// Username or UID (format: NAME|UID[:GROUP|GID]).
    #[arg(short, long, value_name = "USER")]
    user: Option<String>,
    /// Working directory inside the container.
    #[arg(short, long, value_name = "PATH")]
    workdir: Option<String>,
    /// As in Compose; standard input is always forwarded.
    #[arg(short = 'i', long = "interactive")]
    _interactive: bool,
    /// Do not start the dependencies of a service that is not deployed yet.
    #[arg(long)]
    no_deps: bool,
    /// As in Compose; the container is always removed when its task leaves the history.
    #[arg(long = "rm")]
    _rm: bool,
    /// Name or id of the service, and the command [default: the service's]. Options must come before the service.
    #[arg(required = true, num_args = 1.., trailing_var_arg = true, value_names = ["SERVICE", "COMMAND"])]
    words: Vec<String>,
}

impl Run {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Some((name, command)) = self.words.split_first() else { return Ok(()) };
        let request = self.request(command.strip_prefix(&["--".to_owned()]).unwrap_or(command))?;
        let short = Box::pin(service_here(client, name)).await;
        if let Some(short) = short.as_ref().filter(|short| short.is_key) {
            Box::pin(self.deploy_if_needed(client, name, &short.full)).await?;
        }
        let service = one(client, short.as_ref().map_or(name, |it| &it.full)).await?;
        if short.is_some_and(|short| short.is_key) {
            warn_of_newer_image(client, &service).await;
        }
        let mut signals = Signals::listen(OnSignal::Stops)?;
        let ExecCreated { id } = client.post(&format!("/services/{}/run", service.id), &request).await?;
        let mut following = std::pin::pin!(follow(client, &id, &request));
        tokio::select! {
            biased;
            () = signals.again() => {}
            outcome = &mut following => return outcome,
        }
        client.post::<Nothing>(&format!("/tasks/{id}/stop"), &()).await?;
        tokio::select! {
            biased;
            () = signals.again() => {}
            _ = following => {}
        }
        Err(Failure::Ended(INTERRUPTED))
    }

    /// A setup command may come before the first `skep up`, and a tool behind a profile is never started by it.
    async fn deploy_if_needed(&self, client: &Client, key: &str, full_name: &str) -> Result<(), Failure> {
        let Some(stack) = full_name.strip_suffix(&format!("_{key}")) else { return Ok(()) };
        let deployed = match of_stack(client, stack).await {
            Err(Failure::NotRunning { .. } | Failure::Daemon { status: 503, .. })
                if !is_in_swarm(client).await =>
            {
                output::warning("Starting the daemon and a swarm as far as needed, as \"skep up\" does");
                Up::start_swarm(client).await?;
                // A daemon that was only stopped still has its services.
                of_stack(client, stack).await?
            }
            services => services?,
        };
        let own = deployed.iter().find(|service| service.spec.name == full_name);
        if own.is_some_and(|own| !own.spec.labels.iter().any(|labels| labels.contains_key(FOR_RUN_LABEL))) {
            return Ok(());
        }
        if own.is_none() {
            output::warning(&format!("Deploying {full_name} without tasks, to run the command in it"));
        }
        let names = deployed.into_iter().map(|service| service.spec.name).collect();
        Up::for_run(key, self.no_deps, names)?.run(client).await
    }

    fn request(&self, command: &[String]) -> Result<OneOffCreate, Failure> {
        let (entrypoint, cmd) = match self.entrypoint.as_deref() {
            Some("") if command.is_empty() => {
                return Err(Failure::Usage("an empty --entrypoint needs a command"));
            }
            Some("") => (command.to_vec(), Vec::new()),
            _ => (Vec::from_iter(self.entrypoint.clone()), command.to_vec()),
        };
        Ok(OneOffCreate {
            cmd,
            entrypoint,
            env: read(&self.env_file, &self.env)?,
            user: self.user.clone().unwrap_or_default(),
            working_dir: self.workdir.clone().unwrap_or_default(),
            tty: self.tty
                || (!self.no_tty && !self.detach && stdin().is_terminal() && stdout().is_terminal()),
            open_stdin: !self.detach,
            detach: self.detach,
        })
    }
}

/// After `build` or `pull`, Compose would run the new image. A migration in the deployed one would succeed and do nothing.
async fn warn_of_newer_image(client: &Client, service: &Service) {
    let serving = service.proven_spec.as_deref().unwrap_or(&service.spec);
    let Some((tag, digest)) = serving.task_template.container_spec.image.split_once('@') else { return };
    // The node need not have the image, and only an admin may ask.
    let Ok(tagged) = client.get::<ImageInspect>(&format!("/images/{}/json", Query::segment(tag))).await
    else {
        return;
    };
    if tagged.id != digest && !tagged.repo_digests.iter().any(|name| name.ends_with(digest)) {
        output::warning(&format!(
            "WARNING: the command runs in the deployed image, not in the one that this node now has as {tag}. For new code, run \
             skep up first, or make the command a pre_start step"
        ));
    }
}

async fn is_in_swarm(client: &Client) -> bool {
    client.get::<Info>("/info").await.is_ok_and(|info| info.swarm.local_node_state != "inactive")
}

async fn follow(client: &Client, id: &str, request: &OneOffCreate) -> Result<(), Failure> {
    let task = until(client, id, if request.detach { "running" } else { "ready" }).await.map_err(not_run)?;
    check_started(&task)?;
    if task.status.state == "shutdown" {
        return Err(not_run(Failure::Invalid("The command was stopped.".into())));
    }
    if request.detach {
        return output::line(id);
    }
    let attached = client.post::<ExecCreated>(&format!("/tasks/{id}/attach"), &()).await;
    let exec = format!("/exec/{}", attached.map_err(not_run)?.id);
    let advice = format!("\"skep service logs {id}\" shows its output, and \"skep job stop {id}\" stops it");
    let is_detached = tokio::select! {
        biased;
        carried = carry_one_off(client, &exec, request.tty) => carried?,
        () = node_lost(client, id) => return Err(Failure::Unknown("The command's node is down, so its result is unknown.".into())),
    };
    if is_detached {
        output::warning(&format!("Detached from the command: {advice}."));
        return Ok(());
    }
    let code = client.get::<ExecInspect>(&format!("{exec}/json")).await.ok().and_then(|it| it.exit_code);
    if code == Some(0) {
        return Ok(());
    }
    let ended =
        tokio::time::timeout(END_REPORTED, until(client, id, "complete")).await.ok().and_then(Result::ok);
    ended.iter().try_for_each(check_started)?;
    if ended.as_ref().is_some_and(|task| task.status.state == "shutdown") {
        output::warning("The command was stopped.");
    }
    let reported = ended.and_then(|task| task.status.container_status).map(|it| it.exit_code);
    match code.filter(|code| *code != LOST || reported == Some(LOST)) {
        Some(code) => Err(Failure::Ended(u8::try_from(code).unwrap_or(u8::MAX))),
        None => Err(Failure::Unknown(format!("The connection to the command was lost: {advice}."))),
    }
}

/// A host that loses power closes no connection.
async fn node_lost(client: &Client, id: &str) {
    while !client.get(&format!("/tasks/{id}")).await.is_ok_and(|task| is_given_up(&task)) {
        tokio::time::sleep(NODE_CHECK).await;
    }
}

fn is_given_up(task: &Task) -> bool {
    !task.status.contact_lost_at.is_empty() && task.desired_state == "shutdown"
}

/// Waits until the task has this state or has ended, and says what holds it up.
async fn until(client: &Client, id: &str, state: &str) -> Result<Task, Failure> {
    let mut told = String::new();
    loop {
        let task: Task = match client.get(&format!("/tasks/{id}")).await {
            Err(failure) if failure.is_not_found() => {
                return Err(Failure::Invalid(
                    "The command got no node in time, or its service was removed.".into(),
                ));
            }
            task => task?,
        };
        let status = &task.status;
        if [state, "complete", "failed", "rejected", "shutdown", "orphaned"].contains(&status.state.as_str())
        {
            return Ok(task);
        }
        if is_given_up(&task) {
            return Err(Failure::operation("the command was given up", &status.message));
        }
        if !status.err.is_empty() && status.err != told {
            output::warning(&format!("Waiting: {}", status.err));
            told = task.status.err;
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Fails as `skep run` does if the container could not be created or started.
fn check_started(Task { status, .. }: &Task) -> Result<(), Failure> {
    if status.state == "rejected"
        || (status.state == "failed" && status.message_kind() == TaskMessageKind::Starting)
    {
        let message = format!("The command could not start: {}", status.err);
        let code = status.container_status.as_ref().and_then(|it| u8::try_from(it.exit_code).ok());
        return Err(match code {
            Some(code @ 1..) => Failure::NotRun { message, code },
            _ => not_run(Failure::Invalid(message)),
        });
    }
    Ok(())
}
