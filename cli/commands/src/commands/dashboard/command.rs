//! `skep dashboard`.

use std::io::{self, Write};
use std::net::Ipv4Addr;
use std::process::Stdio;
use std::sync::Arc;

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::Role;
use skep_terminal::output;
use tempfile::NamedTempFile;
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

use super::guard::Guard;
use super::router::router;
use crate::commands::top::{context_name, overview};

const PORT: u16 = 7537;

/// Show the swarm in a browser.
///
/// The page is served on this computer's loopback address until you press Ctrl-C. It has the rights of this command.
#[derive(Debug, Args)]
pub(crate) struct Dashboard {
    /// Port on 127.0.0.1 [default: 7537, or any free one].
    #[arg(short, long, value_name = "PORT")]
    port: Option<u16>,
    /// Open the page in your browser.
    #[arg(long)]
    open: bool,
    /// Allow no changes and no shells.
    #[arg(long)]
    read_only: bool,
    /// What the page calls the swarm [default: the name of the context, or of the oldest manager].
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
}

impl Dashboard {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut role = client.role().await?;
        // On the page, an admin of some stacks can do no more than deploy them.
        if client.is_confined().await {
            role = role.min(Role::Deploy);
        }
        let failed = |error| Failure::operation("cannot serve the dashboard", error);
        drop(overview(client, false).await?);
        let mut ended = signal(SignalKind::terminate()).map_err(failed)?;
        let listener = self.listen().await?;
        let port = listener.local_addr().map_err(failed)?.port();
        let guard = Arc::new(Guard::new(port, self.read_only, role)?);
        output::line(format!("Open this address in a browser. It works once:\n\n    {}\n", guard.address()))?;
        if std::env::var_os("SSH_CONNECTION").is_some() {
            output::line(format!(
                "On your own computer, first run: ssh -N -L {port}:127.0.0.1:{port} THIS-HOST"
            ))?;
        }
        output::line("Ctrl-C ends the dashboard.")?;
        let opened = self.open.then(|| open(&guard.address()));
        if let Some(Err(error)) = &opened {
            output::warning(&format!("WARNING: cannot start a browser with xdg-open: {error}"));
        }
        let name = self.name.or_else(|| context_name(client));
        tokio::select! {
            biased;
            _ = tokio::signal::ctrl_c() => Ok(()),
            _ = ended.recv() => Ok(()),
            served = axum::serve(listener, router(client.clone(), guard, name)) => served.map_err(failed),
        }
    }

    async fn listen(&self) -> Result<TcpListener, Failure> {
        let port = self.port.unwrap_or(PORT);
        let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await {
            Err(_) if self.port.is_none() => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await,
            bound => bound,
        };
        listener.map_err(|error| {
            Failure::Invalid(format!("cannot listen on port {port}: {error}; choose another with --port"))
        })
    }
}

/// Starts the browser with a private file that leads to the address. Other users of this computer could read the
/// address itself in the list of processes, and be quicker.
fn open(address: &str) -> io::Result<NamedTempFile> {
    let mut file = tempfile::Builder::new().prefix("skep-").suffix(".html").tempfile()?;
    writeln!(file, r#"<!doctype html><meta http-equiv="refresh" content="0;url={address}">"#)?;
    let mut browser = tokio::process::Command::new("xdg-open");
    // In a group of its own, so that Ctrl-C does not end the browser too.
    browser.arg(file.path()).stdin(Stdio::null()).stdout(Stdio::null()).process_group(0).spawn()?;
    Ok(file)
}
