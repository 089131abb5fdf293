//! Requests to run commands in containers, and their answers.

use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::Unsupported;

/// The body of `POST /containers/{id}/exec` and `POST /tasks/{id}/exec`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ExecCreate {
    /// Whether it reads input from the client.
    pub attach_stdin: bool,
    /// Whether the client wants its standard output.
    pub attach_stdout: bool,
    /// Whether the client wants its standard error.
    pub attach_stderr: bool,
    /// The keys that detach from its terminal, like `ctrl-a,d`; Ctrl-P and Ctrl-Q if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub detach_keys: String,
    /// Has no effect. Whether the client is attached is decided by [`ExecStart`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub detach: bool,
    /// Whether it has a terminal.
    pub tty: bool,
    /// `NAME=value`, in addition to the container's variables.
    pub env: Option<Vec<String>>,
    /// The program with its arguments.
    pub cmd: Option<Vec<String>>,
    /// True to give it all privileges. Not supported.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub privileged: bool,
    /// `user[:group]`; the container's if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
    /// The working directory; the container's if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub working_dir: String,
    /// The initial size of its terminal: lines and columns.
    pub console_size: Option<[u16; 2]>,
}

/// The answer to [`ExecCreate`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ExecCreated {
    /// The id for further calls.
    #[serde(rename = "Id")]
    pub id: String,
}

/// The body of `POST /exec/{id}/start`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ExecStart {
    /// True if no client is attached.
    pub detach: bool,
    /// Whether the client wants the output as it is. Otherwise it comes in frames.
    pub tty: bool,
    /// The initial size of its terminal: lines and columns.
    pub console_size: Option<[u16; 2]>,
}

/// The answer to `GET /exec/{id}/json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ExecInspect {
    #[serde(rename = "ID")]
    pub id: String,
    /// Whether it is running.
    pub running: bool,
    /// The exit code; none while it runs.
    pub exit_code: Option<i32>,
    /// The id of its container; empty if that belongs to a task on another node.
    #[serde(rename = "ContainerID")]
    pub container_id: String,
    /// The command.
    pub process_config: ExecProcess,
    /// Whether it reads input from the client.
    pub open_stdin: bool,
    /// Whether the client gets its standard output.
    pub open_stdout: bool,
    /// Whether the client gets its standard error.
    pub open_stderr: bool,
    /// Always false.
    pub can_remove: bool,
}

/// The command of an exec.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ExecProcess {
    /// Whether it has a terminal.
    pub tty: bool,
    /// The program.
    pub entrypoint: String,
    pub arguments: Vec<String>,
    /// Always false.
    pub privileged: bool,
    /// The user that it runs as, if one was named.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
}

impl TryFrom<ExecCreate> for model::ExecSpec {
    type Error = Unsupported;

    fn try_from(create: ExecCreate) -> Result<Self, Unsupported> {
        if create.privileged {
            return Err(Unsupported::Field { field: "ExecConfig.Privileged".into() });
        }
        let command = model::Hook {
            command: create.cmd.unwrap_or_default(),
            user: create.user,
            working_directory: create.working_dir,
            environment: create.env.unwrap_or_default(),
        };
        if command.command.is_empty() {
            return Err(Unsupported::value("Cmd", "No exec command specified"));
        }
        Ok(Self { command, tty: create.tty, stdin: create.attach_stdin })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_docker_sends_is_read() {
        let text = r#"{"AttachStdin":true,"AttachStdout":true,"AttachStderr":true,"ConsoleSize":[24,80],"Tty":true,
            "Env":["A=1"],"Cmd":["sh"],"DetachKeys":"","User":"1","WorkingDir":"/w"}"#;
        let create: ExecCreate = crate::read_request(text.as_bytes()).unwrap();
        let spec = model::ExecSpec::try_from(create.clone()).unwrap();
        assert_eq!((spec.command.command.join(" ").as_str(), spec.tty, spec.stdin), ("sh", true, true));
        assert!(model::ExecSpec::try_from(ExecCreate { privileged: true, ..create.clone() }).is_err());
        assert!(model::ExecSpec::try_from(ExecCreate { cmd: None, ..create }).is_err());
    }
}
