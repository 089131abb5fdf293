//! Runs programs in a container besides its main process: health checks and hooks.

use std::os::fd::{AsFd, OwnedFd};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use skep_keeper::config::ProcessConfig;
use skep_model::{Ulimit, limits};
use skep_runtime::Env;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;

use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::Container;
use crate::containers::model::ulimits::add_ulimits;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::keeper::client::Keeper;

/// Most bytes read after the program has ended: processes that it started may go on writing.
const LEFT_MAX: usize = 64 << 10;

/// How a program ended.
#[derive(Debug, Default)]
pub(crate) struct ProgramResult {
    /// Its exit code; none when it was killed for taking too long.
    pub(crate) exit_code: Option<i32>,
    /// The last bytes of its standard output and standard error.
    output: Vec<u8>,
}

impl ProgramResult {
    /// Its output, without surrounding white space.
    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.output).trim().to_owned()
    }

    fn keep(&mut self, bytes: &[u8]) {
        self.output.extend_from_slice(bytes);
        let over = self.output.len().saturating_sub(limits::HEALTH_OUTPUT_BYTES_MAX);
        self.output.drain(..over);
    }
}

/// Runs programs in running containers, and connects to their ports.
#[derive(Debug)]
pub struct ContainerExec {
    pub(super) env: Env,
    pub(super) table: Arc<ContainerTable>,
    pub(crate) keeper: Arc<Keeper>,
    pub(super) default_ulimits: Vec<Ulimit>,
}

impl ContainerExec {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            env: shared.env.clone(),
            table: shared.table.clone(),
            keeper: shared.keeper.clone(),
            default_ulimits: shared.default_ulimits.clone(),
        })
    }

    /// Runs a program in a running container and waits for its end; kills it if it takes longer than `limit`.
    ///
    /// # Errors
    /// When it cannot be started, e.g. because it does not exist.
    pub(crate) async fn run_in(
        &self,
        container: &str,
        process: &ProcessConfig,
        limit: Duration,
    ) -> Result<ProgramResult, EngineError> {
        self.run_with_output(container, process, limit, None).await
    }

    /// The same, perhaps with its own standard output. Such a program is killed when the future is dropped, as nobody wants the rest.
    pub(crate) async fn run_with_output(
        &self,
        container: &str,
        process: &ProcessConfig,
        limit: Duration,
        stdout: Option<OwnedFd>,
    ) -> Result<ProgramResult, EngineError> {
        let has_own_output = stdout.is_some();
        let (mut output, written) = pipe(stdout).map_err(EngineError::file("make a pipe"))?;
        let (id, mut process) = (container.to_owned(), process.clone());
        add_ulimits(&mut process, &self.default_ulimits);
        let started = self.keeper.call(move |client| client.exec(&id, &process, Some(written))).await?;
        let exec = started.exec;
        let mut abandoned = KillOnDrop { programs: self, exec: has_own_output.then_some(exec) };
        let mut over = pin!(self.keeper.call(move |client| client.wait_exec(exec, limit)));
        let (mut ended, mut buffer, mut open) = (ProgramResult::default(), [0; 4096], true);
        let outcome = loop {
            tokio::select! {
                biased;
                outcome = &mut over => break outcome,
                read = output.read(&mut buffer), if open => match read {
                    Ok(length) if length > 0 => ended.keep(buffer.get(..length).unwrap_or_default()),
                    _ => open = false,
                },
            }
        };
        match outcome {
            Ok(code) => ended.exit_code = Some(code),
            Err(EngineError::Keeper(skep_keeper::Error::Timeout { .. })) => {
                let killed = self.keeper.call(move |client| client.kill_exec(exec, nix::libc::SIGKILL)).await;
                if let Err(error) = killed {
                    tracing::debug!(container, %error, "cannot kill a program that took too long");
                }
            }
            Err(error) => return Err(error),
        }
        abandoned.exec = None;
        let mut left = LEFT_MAX;
        // Read directly: the async runtime may not know yet that there is something to read.
        while let Ok(length @ 1..) = nix::unistd::read(output.as_fd(), &mut buffer) {
            ended.keep(buffer.get(..length).unwrap_or_default());
            left = left.saturating_sub(length);
            if left == 0 {
                break;
            }
        }
        Ok(ended)
    }

    /// Runs a hook to its end; the error is a text for users.
    pub(crate) async fn run_hook(&self, container: &Container, hook: &ProcessConfig) -> Result<(), String> {
        let named = |what: String| format!("{}: {what}", hook.args.join(" "));
        match self.run_in(&container.info.id, hook, limits::STOP_GRACE_MAX).await {
            Ok(ended) if ended.exit_code == Some(0) => Ok(()),
            Ok(ended) => {
                let code = ended
                    .exit_code
                    .map_or_else(|| "no exit code".to_owned(), |code| format!("exit code {code}"));
                Err(named(format!("ended with {code}: {}", ended.text())))
            }
            Err(error) => Err(named(error.to_string())),
        }
    }
}

struct KillOnDrop<'a> {
    programs: &'a ContainerExec,
    exec: Option<u64>,
}

impl Drop for KillOnDrop<'_> {
    fn drop(&mut self) {
        let Some(exec) = self.exec else { return };
        let keeper = Arc::clone(&self.programs.keeper);
        // It fails only if the program has ended by itself.
        let kill =
            async move { drop(keeper.call(move |client| client.kill_exec(exec, nix::libc::SIGKILL)).await) };
        self.programs.env.spawn("killing a program", kill).detach();
    }
}

/// Our end for reading, and the program's three standard streams.
fn pipe(stdout: Option<OwnedFd>) -> std::io::Result<(Receiver, [OwnedFd; 3])> {
    let (reader, writer) = std::io::pipe()?;
    let nothing = std::fs::File::open("/dev/null")?;
    let stdout = match stdout {
        Some(own) => own,
        None => writer.try_clone()?.into(),
    };
    let written = [nothing.into(), stdout, writer.into()];
    Ok((Receiver::from_owned_fd(reader.into())?, written))
}
