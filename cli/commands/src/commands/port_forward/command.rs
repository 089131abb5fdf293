//! `skep port-forward`.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::output;
use tokio::io::copy_bidirectional_with_sizes;
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};

use super::ports::Ports;
use super::target::ForwardTarget;

/// Bytes that are copied at once in each direction.
const BUFFER_BYTES: usize = 64 << 10;
/// Pause after a connection cannot be accepted, for example because too many files are open.
const ACCEPT_PAUSE: Duration = Duration::from_millis(500);

/// Forward local ports to a task on any node.
///
/// Connections reach the port from inside the task, so it need not be published. When the task is replaced, new
/// connections go to its successor. It runs until you press Ctrl-C.
#[derive(Debug, Args)]
pub(crate) struct PortForward {
    /// Local IP addresses to listen on, separated by commas.
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', default_value = "127.0.0.1", value_parser = address)]
    address: Vec<IpAddr>,
    /// A service (for its first running task), SERVICE.SLOT, or the id of a task.
    service: String,
    /// TCP ports of the task, each with a local port if that differs; ':REMOTE' takes any free one.
    #[arg(required = true, value_name = "[LOCAL:]REMOTE")]
    ports: Vec<Ports>,
}

impl PortForward {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let handled = |kind| signal(kind).map_err(|error| Failure::operation("cannot handle signals", error));
        let target = Arc::new(ForwardTarget::named(client, &self.service).await?);
        if client.role().await? < skep_model::Role::Deploy {
            return Err(Failure::Invalid(
                "permission denied: port-forward needs role deploy. An admin can give it".into(),
            ));
        }
        let mut listeners = Vec::new();
        for Ports { mut local, remote } in self.ports {
            for address in &self.address {
                let (listener, bound) = listen((*address, local).into(), remote).await?;
                // A port that was chosen for the first address is used for the others too.
                local = bound.port();
                listeners.push((listener, bound, remote));
            }
        }
        let (mut interrupted, mut ended) =
            (handled(SignalKind::interrupt())?, handled(SignalKind::terminate())?);
        for (listener, bound, remote) in listeners {
            output::single_line(format!("Forwarding from {bound} -> {}:{remote}", target.name()))?;
            tokio::spawn(accept(client.clone(), Arc::clone(&target), listener, remote));
        }
        tokio::select! {
            biased;
            _ = interrupted.recv() => Ok(()),
            _ = ended.recv() => Ok(()),
            failure = client.refused() => Err(failure),
        }
    }
}

fn address(text: &str) -> Result<IpAddr, &'static str> {
    let text = if text == "localhost" { "127.0.0.1" } else { text };
    text.parse().map_err(|_| "write an IP address of this machine, or 0.0.0.0 for all")
}

async fn listen(address: SocketAddr, remote: u16) -> Result<(TcpListener, SocketAddr), Failure> {
    let bound = TcpListener::bind(address).await.and_then(|listener| Ok((listener.local_addr()?, listener)));
    let (bound, listener) = bound.map_err(|error| {
        let advice = match error.kind() {
            std::io::ErrorKind::AddrNotAvailable => "choose an address of this machine".to_owned(),
            _ => format!("choose another local port with LOCAL:{remote}, or any free one with :{remote}"),
        };
        Failure::Invalid(format!("cannot listen on {address}: {error}; {advice}"))
    })?;
    Ok((listener, bound))
}

async fn accept(client: Client, target: Arc<ForwardTarget>, listener: TcpListener, port: u16) {
    loop {
        match listener.accept().await {
            Ok((local, _)) => drop(tokio::spawn(forward(client.clone(), Arc::clone(&target), local, port))),
            Err(error) => {
                output::warning(&format!("cannot accept a connection: {error}"));
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Carries one connection. If it fails, it is reset, as a direct one would be.
async fn forward(client: Client, target: Arc<ForwardTarget>, mut local: TcpStream, port: u16) {
    let opened = async {
        let task = Query::segment(&target.task(&client).await?);
        client.take_over(&format!("/tasks/{task}/forward?port={port}")).await
    };
    // Setting an option fails only for a connection that is gone already.
    match opened.await {
        Ok(mut remote) => {
            let _ = local.set_nodelay(true);
            if copy_bidirectional_with_sizes(&mut local, &mut remote, BUFFER_BYTES, BUFFER_BYTES)
                .await
                .is_ok()
            {
                return;
            }
        }
        Err(failure) => {
            output::warning(&format!("cannot forward to {}:{port}: {}", target.name(), reason(failure)))
        }
    }
    let _ = local.set_zero_linger();
}

fn reason(failure: Failure) -> String {
    match failure {
        Failure::Daemon { message, .. } => message,
        other => other.to_string(),
    }
}
