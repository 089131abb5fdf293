//! Replaces the daemon by the program that is installed now. Its process stays the same, so whoever started it does
//! not notice.

use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_api::{HostError, HostErrorKind};
use skep_model::version::is_older;
use skep_runtime::{Env, Latest};

/// How long the installed program may take to say its version.
const VERSION_SAID: Duration = Duration::from_secs(5);

/// Whether the daemon is to be replaced when it ends, and by which program.
#[derive(Clone, Debug)]
pub struct Successor {
    program: PathBuf,
    wanted: Latest<bool>,
}

impl Successor {
    /// The program that is now at the place where the daemon was started.
    pub(crate) fn new(program: PathBuf) -> Self {
        Self { program, wanted: Latest::new(false) }
    }

    /// Requests a restart, if the installed program works, is not older than this one, and accepts the configuration.
    pub async fn request(&self, env: &Env) -> Result<String, HostError> {
        let program = &self.program;
        let refused = |reason: String| HostError::new(HostErrorKind::Conflict, reason);
        let installed = installed_version(env, program).await.map_err(|reason| {
            refused(format!("the installed program {} does not work: {reason}", program.display()))
        })?;
        let own = env!("CARGO_PKG_VERSION");
        if is_older(&installed, own) {
            return Err(refused(format!(
                "the installed program {} has version {installed}, the daemon {own}: an older version may not be able to \
                 read this node's data. Install {own} or a newer one",
                program.display()
            )));
        }
        if let Some(error) = skep_engine::configuration_error(env, program, VERSION_SAID).await {
            return Err(refused(format!("the daemon would not start again: {error}")));
        }
        self.wanted.set(true);
        Ok(installed)
    }

    /// The program to run in this process, if a restart was requested.
    pub fn program(&self) -> Option<&Path> {
        self.wanted.get().then_some(self.program.as_path())
    }

    /// Waits until a restart is requested.
    pub async fn requested(&self) {
        self.wanted.wait_for(|wanted| *wanted).await;
    }
}

async fn installed_version(env: &Env, program: &Path) -> Result<String, String> {
    let asked = tokio::process::Command::new(program).arg("--version").kill_on_drop(true).output();
    let answer = env.timeout(VERSION_SAID, asked).await.map_err(|_| "it does not answer".to_owned())?;
    let answer = answer.map_err(|error| error.to_string())?;
    let text = String::from_utf8_lossy(&answer.stdout);
    let version = text.strip_prefix("skep ").map(|version| version.trim().to_owned());
    version.ok_or_else(|| "it is not Skep".to_owned())
}
