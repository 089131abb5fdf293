//! Remembers the commands that clients run in containers.

use std::collections::VecDeque;
use std::sync::Arc;

use axum::http::StatusCode;
use parking_lot::Mutex;
use skep_api_base::context::api::Api;
use skep_api_base::host::containers::ExecHost;
use skep_api_base::host::error::HostError;
use skep_api_base::http::hijack::detach_keys;
use skep_api_base::http::refusal::Refusal;
use skep_model::{CallPiece, DetachKeys, ExecSpec, NodeCall, NodeId, TaskId};
use skep_rest::ExecCreate;
use skep_runtime::Duplex;
use tokio::sync::mpsc;

/// Maximum number of commands to remember. The oldest one that is not running is dropped first.
const KEPT_MAX: usize = 256;
/// Exit code if the connection to the command was lost, so that the real one is unknown.
pub(super) const LOST: i32 = 255;

/// The container in which a command runs.
#[derive(Clone, Debug)]
pub(crate) enum Target {
    /// A container on this node, by id.
    Here(String),
    /// A task's container on another node.
    There(NodeId, TaskId),
    /// The same on any node, for a one-off command: it is the container's own process.
    OneOff(NodeId, TaskId),
}

/// One command, from its creation to some time after its end.
#[derive(Debug)]
pub(crate) struct Exec {
    pub(crate) id: String,
    pub(crate) target: Target,
    pub(crate) spec: ExecSpec,
    /// The outputs that the client asked for: standard output and standard error.
    pub(crate) outputs: (bool, bool),
    pub(crate) detach: DetachKeys,
    /// The user or token that has created it.
    pub(crate) owner: Option<skep_model::CredentialId>,
    state: Mutex<ExecState>,
}

#[derive(Debug, Default)]
struct ExecState {
    started: bool,
    exit_code: Option<i32>,
    /// Sends input to the running command.
    input: Option<mpsc::Sender<CallPiece>>,
}

/// All remembered commands.
#[derive(Debug, Default)]
pub(crate) struct ExecInstances {
    all: Mutex<VecDeque<Arc<Exec>>>,
}

impl ExecInstances {
    /// Adds a command that has not been started yet.
    pub(crate) fn add(&self, exec: Exec) {
        let mut all = self.all.lock();
        if all.len() >= KEPT_MAX
            && let Some(oldest) = all.iter().position(|exec| !exec.is_running())
        {
            all.remove(oldest);
        }
        all.push_back(Arc::new(exec));
    }

    /// The ids of the commands in a container of this node that have not ended.
    pub(crate) fn open_in(&self, container: &str) -> Vec<String> {
        let all = self.all.lock();
        let here = all.iter().filter(|exec| matches!(&exec.target, Target::Here(id) if id == container));
        here.filter(|exec| exec.exit_code().is_none()).map(|exec| exec.id.clone()).collect()
    }

    /// Finds a command by id.
    pub(crate) fn find(&self, id: &str) -> Result<Arc<Exec>, Refusal> {
        let all = self.all.lock();
        let found = all.iter().find(|exec| exec.id == id).cloned();
        found.ok_or_else(|| Refusal::not_found(format!("No such exec instance: {id}")))
    }
}

impl Exec {
    /// A command as a client has described it.
    pub(crate) fn new(id: String, target: Target, create: ExecCreate) -> Result<Self, Refusal> {
        let (outputs, detach) =
            ((create.attach_stdout, create.attach_stderr), detach_keys(&create.detach_keys)?);
        Ok(Self { outputs, detach, ..Self::of(id, target, create.try_into()?) })
    }

    /// A command with both outputs and the default keys.
    pub(crate) fn of(id: String, target: Target, spec: ExecSpec) -> Self {
        let detach = DetachKeys::default();
        Self { id, target, spec, outputs: (true, true), detach, owner: None, state: Mutex::default() }
    }

    /// Whether the client gets this output. One that has asked for neither, and attaches all the same, gets both.
    pub(crate) fn shows(&self, stderr: bool) -> bool {
        let (out, error) = self.outputs;
        out == error || error == stderr
    }

    /// Makes sure that the command is started only once.
    pub(crate) fn claim(&self) -> Result<(), Refusal> {
        if std::mem::replace(&mut self.state.lock().started, true) {
            let text = format!("exec {} was started already", self.id);
            return Err(Refusal::new(StatusCode::CONFLICT, text));
        }
        Ok(())
    }

    /// A connection like that to a command, which tells only why it was not started.
    pub(crate) fn not_started(&self, reason: &str) -> Duplex<CallPiece> {
        let (client, command) = Duplex::new(2);
        let text = format!("{reason}\r\n").into_bytes();
        let code = self.exit_code().unwrap_or_default();
        for piece in [CallPiece::Output { stderr: true, bytes: text }, CallPiece::Exit(code)] {
            // There is room for both.
            let _ = command.outgoing.try_send(piece);
        }
        client
    }

    /// Starts the command and returns the connection to it.
    pub(crate) async fn start(
        &self,
        api: &Api,
        exec_host: &dyn ExecHost,
    ) -> Result<Duplex<CallPiece>, Refusal> {
        let started = match &self.target {
            Target::Here(container) => exec_host.container_exec(container, self.spec.clone()).await,
            Target::There(node, task) | Target::OneOff(node, task) => {
                api.swarm.node_call(*node, NodeCall::Exec(*task, self.spec.clone())).await
            }
        };
        match started {
            Ok(line) => {
                if let Target::OneOff(_, task) = self.target {
                    let starting =
                        async { Ok::<_, Refusal>(api.managing()?.control.start_one_off(task).await?) };
                    starting.await.inspect_err(|_| self.ended(LOST))?;
                }
                self.state.lock().input = Some(line.outgoing.clone());
                Ok(line)
            }
            Err(error) => {
                self.ended(not_run(&error));
                Err(error.into())
            }
        }
    }

    /// Records the exit code.
    pub(crate) fn ended(&self, exit_code: i32) {
        let mut state = self.state.lock();
        state.exit_code = Some(exit_code);
        state.input = None;
    }

    /// The exit code, if the command has ended.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        self.state.lock().exit_code
    }

    /// Whether the command has been started and has not ended.
    pub(crate) fn is_running(&self) -> bool {
        let state = self.state.lock();
        state.started && state.exit_code.is_none()
    }

    /// The channel for input, if the command is running.
    pub(crate) fn input(&self) -> Option<mpsc::Sender<CallPiece>> {
        self.state.lock().input.clone()
    }
}

/// The exit code for a command that cannot be started, as in shells: 127 if it is not found, otherwise 126.
fn not_run(error: &HostError) -> i32 {
    if error.exit_code == Some(127) { 127 } else { 126 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_api_base::host::error::HostErrorKind;

    #[test]
    fn the_exit_code_comes_from_the_kind_of_error_and_not_from_its_text() {
        let error = HostError::new(HostErrorKind::Invalid, "the user was not found");
        assert_eq!(not_run(&error), 126);
        assert_eq!(not_run(&error.with_exit_code(Some(127))), 127);
    }
}
