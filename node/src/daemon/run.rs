//! Starts, runs and stops the daemon.

use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use futures::{StreamExt, stream};
use nix::unistd::Uid;
use skep_api::{Host, RemoteClient};
use skep_model::deadlines;
use skep_node_base::config::directories::Directories;
use skep_node_base::config::options::DaemonOptions;
use skep_node_base::error::DaemonError;
use skep_node_base::member::running::Departure;
use skep_node_base::membership::resume::resume;
use skep_node_base::state::node::Node;
use skep_node_base::state::successor::Successor;
use skep_runtime::{Env, Latest, Shutdown, Task, telemetry};
use skep_usage::History;
use tokio::net::TcpListener;

use super::pidfile::PidFile;
use super::signals::{SignalRequest, Signals};
use super::sockets::{self, Sockets};
use super::{audit_syslog, process, reload, systemd, tls_ports};
use crate::api::host::host;
use crate::housekeeping::{disk, image_budget, kept_logs, old_releases, uptime, usage};

/// Number of threads for async tasks. The daemon waits more than it computes.
const WORKER_THREADS: usize = 2;
/// Largest number of threads for blocking calls. Each costs memory once it has been used.
const BLOCKING_THREADS_MAX: usize = 16;
/// How long such a thread may be idle. They take turns, so with tokio's 10 s a few calls a second keep them all alive.
const BLOCKING_THREAD_IDLE: std::time::Duration = std::time::Duration::from_secs(1);
/// Sockets for containers that may wait for the API to start. An engine opens one.
const LISTENERS_QUEUED: usize = 16;
/// Connections from other hosts that may wait for it.
const CLIENTS_QUEUED: usize = 1024;

/// Runs a daemon until SIGTERM or SIGINT. Containers keep running afterwards. On SIGHUP, `reread` returns the options
/// as they are now, and the daemon applies what can change while it runs.
///
/// # Errors
/// When it cannot start. Nothing is left behind then.
pub fn run(
    options: DaemonOptions,
    reread: &dyn Fn() -> Result<DaemonOptions, String>,
) -> Result<(), DaemonError> {
    process::prepare();
    telemetry::start(options.lowest_level(), options.log_json).map_err(DaemonError::Option)?;
    if !Uid::effective().is_root() {
        return Err(DaemonError::NotRoot);
    }
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(WORKER_THREADS)
        .max_blocking_threads(BLOCKING_THREADS_MAX)
        .thread_keep_alive(BLOCKING_THREAD_IDLE)
        .enable_all()
        .build()
        .map_err(|source| DaemonError::File { what: "start threads".into(), source })?;
    let successor = runtime.block_on(serve(&options, reread))?;
    drop(runtime);
    successor.program().map_or(Ok(()), take_over)
}

/// Runs another version of the program in this process.
#[expect(clippy::disallowed_methods, reason = "it is our own binary")]
fn take_over(program: &Path) -> Result<(), DaemonError> {
    process::undo();
    let failed = Command::new(program).args(std::env::args_os().skip(1)).exec();
    Err(DaemonError::file("run", program)(failed))
}

/// Runs the daemon to its end. Returns the program that may replace it.
async fn serve(
    options: &DaemonOptions,
    reread: &dyn Fn() -> Result<DaemonOptions, String>,
) -> Result<Successor, DaemonError> {
    let mut signals = Signals::listen()?;
    let _pidfile = PidFile::take(&options.pidfile)?;
    let directories = Directories::open(&options.data_root, &options.exec_root)?;
    super::moved_data::refuse_moved_data(&directories)?;
    let (api_listeners, of_containers) = tokio::sync::mpsc::channel(LISTENERS_QUEUED);
    let (clients, mut of_managers) = tokio::sync::mpsc::channel(CLIENTS_QUEUED);
    let node = Node::open(options, directories, api_listeners, clients)?;
    let (sockets, listeners) = Sockets::listen(&options.hosts)?;
    let listeners = stream::iter(listeners).chain(sockets::of_containers(of_containers));

    let env = node.env.clone();
    let (certified, mut of_ports) = tokio::sync::mpsc::channel(CLIENTS_QUEUED);
    let _ports = tls_ports::serve(options, &env, &certified)?;
    let of_managers =
        stream::poll_fn(move |context| of_managers.poll_recv(context)).map(RemoteClient::Unknown);
    let remote = stream::select(of_managers, stream::poll_fn(move |context| of_ports.poll_recv(context)));
    let host = host(&node);
    let _audit = audit_syslog::start(options, &node, Arc::clone(&host.swarm))?;
    let _metrics = serve_metrics(options, &host, &env).await?;
    let _memory = env.spawn("memory", process::give_back(env.clone()));
    let _budget = env.spawn("image budget", image_budget::keep(Arc::downgrade(&node)));
    let _releases =
        env.spawn("old releases", old_releases::remove_images(Arc::downgrade(&node), env.clone()));
    let _disk = env.spawn("disk", disk::watch(Arc::downgrade(&node)));
    let _logs = env.spawn("kept logs", kept_logs::keep(Arc::downgrade(&node)));
    // Until then, connections wait in the socket, so that a command after a restart sees the resumed node.
    let resuming = resume_in_background(&node);
    if env.timeout(deadlines::NODE_RESUMED, resuming.wait_for(|ready| *ready)).await.is_err() {
        tracing::warn!("the node is not ready yet; API calls are answered anyway");
    }
    let history = History::new(node.directories.usage());
    let _usage = env.spawn("usage", usage::record(Arc::downgrade(&node), env.clone(), history));
    let _uptime = env.spawn("uptime", uptime::record(Arc::downgrade(&node), env.clone()));
    let shutdown = Shutdown::new();

    let serving = env.spawn("api", skep_api::serve(host, env.clone(), listeners, remote, shutdown.clone()));
    tracing::info!(
        hosts = options.hosts.join(" "),
        version = env!("CARGO_PKG_VERSION"),
        "the daemon is ready"
    );
    let _alive = show_life(&node, &sockets);
    let status = format!("Answers on {}", options.hosts.join(" "));
    let departure = until_stopped(&node, &mut signals, &status, || apply(&node, options, reread)).await;
    tracing::info!("the daemon is stopping; containers keep running");
    shutdown.cancel();
    if env.timeout(deadlines::API_ENDED, serving.join()).await.is_err() {
        tracing::info!("some API calls were interrupted");
    }
    drop(sockets);
    uptime::note_stop(&node).await;
    node.stop(departure).await;
    Ok(node.successor.clone())
}

/// Follows signals until the daemon is to end, and keeps systemd informed.
async fn until_stopped(node: &Node, signals: &mut Signals, status: &str, reload: impl Fn()) -> Departure {
    loop {
        systemd::ready(status);
        tokio::select! {
            biased;
            request = signals.next() => match request {
                SignalRequest::End(departure) => {
                    systemd::stopping();
                    return departure;
                }
                SignalRequest::Reload => {
                    systemd::reloading();
                    reload();
                }
            },
            // The successor is the same process, and tells when it is ready.
            () = node.successor.requested() => {
                systemd::reloading();
                return Departure::Restart;
            }
        }
    }
}

/// Opens the port for metrics, if there is to be one.
async fn serve_metrics(
    options: &DaemonOptions,
    host: &Host,
    env: &Env,
) -> Result<Option<Task<()>>, DaemonError> {
    let Some(address) = &options.metrics_address else { return Ok(None) };
    // As with dockerd, a port alone means all addresses.
    let all = if address.starts_with(':') { "0.0.0.0" } else { "" };
    let listener = TcpListener::bind(format!("{all}{address}")).await.map_err(|error| {
        DaemonError::Option(format!(
            "cannot serve metrics on '{address}': {error}; use ADDRESS:PORT with a free port"
        ))
    })?;
    let serving = skep_api::serve_metrics(host.clone(), env.clone(), listener);
    Ok(Some(env.spawn("metrics", serving)))
}

/// Resumes the node's membership in the background; the value becomes true when that is done.
fn resume_in_background(node: &Arc<Node>) -> Latest<bool> {
    let ready = Latest::new(false);
    let (own, done) = (Arc::clone(node), ready.clone());
    let resuming = async move {
        if let Err(error) = resume(&own).await {
            tracing::error!(%error, "this node cannot resume its membership in the swarm");
        }
        done.set(true);
    };
    node.env.spawn("resume", resuming).detach();
    ready
}

/// Gives systemd signs of life, if it waits for them.
fn show_life(node: &Arc<Node>, sockets: &Sockets) -> Option<Task<()>> {
    let (period, socket) = (systemd::watchdog_period()?, sockets.first()?);
    let showing = systemd::show_life(Arc::downgrade(node), socket.to_owned(), period);
    Some(node.env.spawn("signs of life", showing))
}

/// Reads the settings again. If they have a mistake, the daemon goes on with those that it has.
fn apply(node: &Node, started: &DaemonOptions, reread: &dyn Fn() -> Result<DaemonOptions, String>) {
    let applied =
        reread().and_then(|new| reload::apply(node, started, &new).map_err(|error| error.to_string()));
    match applied {
        Ok(later) if later.is_empty() => tracing::info!("the configuration was read again and is in effect"),
        Ok(later) => tracing::warn!(
            settings = later.join(", "),
            "the configuration was read again; these settings take effect when the daemon is restarted"
        ),
        Err(error) => tracing::error!(%error, "the configuration has a mistake, so nothing was changed"),
    }
}
