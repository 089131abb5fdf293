//! The request to run a one-off command. Docker's API has no such call.

use serde::{Deserialize, Serialize};
use skep_model as model;

/// The body of `POST /services/{id}/run`. What is empty is the service's.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct OneOffCreate {
    pub cmd: Vec<String>,
    pub entrypoint: Vec<String>,
    /// `NAME=value`, in addition to the service's variables.
    pub env: Vec<String>,
    pub user: String,
    pub working_dir: String,
    pub tty: bool,
    pub open_stdin: bool,
    /// True to start it without a client.
    pub detach: bool,
}

impl From<OneOffCreate> for model::OneOff {
    fn from(create: OneOffCreate) -> Self {
        let OneOffCreate { cmd, entrypoint, env, user, working_dir, tty, open_stdin, detach } = create;
        let command = model::Hook { command: cmd, user, working_directory: working_dir, environment: env };
        Self { process: model::ExecSpec { command, tty, stdin: open_stdin }, entrypoint, detached: detach }
    }
}
