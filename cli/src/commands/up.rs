//! `skep up`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use skep_rest::{Info, SwarmInit};

use super::stack::{ComposeFile, Deployment, ResolveImage, deploy, print_addresses};
use crate::client::Client;
use crate::commands::{duration, host_check};
use crate::failure::Failure;
use crate::output;
use crate::start::start_daemon;

/// Deploy a compose file on this host and wait until it runs. Starts a daemon and a swarm if needed.
#[derive(Debug, Args)]
pub(crate) struct Up {
    /// Name of the stack [default: `name:` in the file, or the name of its directory].
    #[arg(long, value_name = "STACK")]
    name: Option<String>,
    /// Remove services of the stack that are not in the file.
    #[arg(long, visible_alias = "remove-orphans")]
    prune: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// Maximum time to wait for the services.
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "5m")]
    timeout: Duration,
    /// Generic resource of this node that services can reserve: KIND=NUMBER or KIND=NAME. Only used if a
    /// daemon is started. Can be repeated.
    #[arg(long = "node-generic-resource", value_name = "KIND=VALUE")]
    generic: Vec<String>,
    /// Do not build images, even if the file says how.
    #[arg(long)]
    no_build: bool,
    /// Compose file, a directory that contains one, or - for standard input [default: the compose file in this
    /// directory].
    #[arg(default_value = ".", hide_default_value = true)]
    file: PathBuf,
}

impl Up {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // Read the file first: an invalid file must not leave a daemon running.
        let file = ComposeFile::read(Path::new(&self.file))?.with_dot_env()?;
        let name = self.name.map_or_else(|| file.stack_name(), Ok)?;
        let spec = file.spec(&name)?;
        let builds = if self.no_build { Vec::new() } else { file.builds(&name)? };
        start(client, self.quiet, &self.generic).await?;
        host_check::after(client, manage(client, self.quiet)).await?;
        let Self { prune, quiet, timeout, .. } = self;
        let deployment = Deployment {
            spec,
            builds,
            prune,
            detach: false,
            quiet,
            timeout,
            announce: false,
            resolve_image: ResolveImage::default(),
            with_registry_auth: true,
        };
        deploy(client, deployment).await?;
        print_addresses(client, &name).await?;
        if !quiet && output::stdout_is_terminal() {
            output::line(format!("Next: skep stack ps {name}, skep logs {name}, skep down {name}"))?;
        }
        Ok(())
    }
}

/// Makes sure that a daemon runs.
async fn start(client: &Client, quiet: bool, generic: &[String]) -> Result<(), Failure> {
    match client.ping().await {
        Err(Failure::NotRunning { .. }) => {
            let pid = start_daemon(client, generic).await?;
            tell(quiet, &format!("Started the daemon (process {pid})"))
        }
        answer => answer,
    }
}

/// Makes sure that this node manages a swarm.
async fn manage(client: &Client, quiet: bool) -> Result<(), Failure> {
    let swarm = client.get::<Info>("/info").await?.swarm;
    match swarm.local_node_state.as_str() {
        "inactive" => {
            let init = SwarmInit { availability: "active".into(), ..SwarmInit::default() };
            let started = client.post::<String>("/swarm/init", &init).await;
            if started.as_ref().is_err_and(|failure| failure.to_string().contains("--advertise-addr")) {
                output::warning(
                    "Run \"skep swarm init --advertise-addr ADDRESS\" once, and then \"skep up\" again.",
                );
            }
            let node = started?;
            tell(quiet, &format!("Started a swarm with this node ({node}) as its manager"))
        }
        "active" if swarm.control_available => Ok(()),
        "active" => Err(Failure::Invalid("This node is a worker: deploy on a manager of its swarm".into())),
        state => Err(Failure::Invalid(format!(
            "This node's swarm is {state}: {}",
            if swarm.error.is_empty() { "try again in a moment" } else { &swarm.error }
        ))),
    }
}

fn tell(quiet: bool, text: &str) -> Result<(), Failure> {
    if quiet { Ok(()) } else { output::line(text) }
}
