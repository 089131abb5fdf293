//! Sets up logging.

use std::sync::OnceLock;

use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;
use tracing_subscriber::{Layer, Registry, reload};

/// Filters for libraries that log too much at the level `debug`.
const QUIET: &str = "sled=info,h2=info,hyper=info,hyper_util=info,rustls=info,tonic=info,tower=info,openraft=error,\
                     netlink_packet_route=info,netlink_proto=info,boringtun=off";
/// Filters for every level. openraft logs internal steps at `info` and warns about messages that it drops on
/// purpose. boringtun repeats an error for as long as another node is down.
const QUIET_ALWAYS: &str = "openraft=error,boringtun=off";

/// Changes the filter of the log that was started.
static FILTER: OnceLock<reload::Handle<Targets, Registry>> = OnceLock::new();

/// Writes log lines to standard error, as text or as JSON objects. `level` is the lowest level to write
/// (`debug`, `info`, `warn` or `error`) or a list like `info,skep_raft=debug`. The environment variable
/// `SKEP_LOG` takes precedence over `level`. A second call has no effect.
///
/// # Errors
/// When the level is unknown. The text lists the valid ones.
pub fn start(level: &str, json: bool) -> Result<(), String> {
    let (filter, handle) = reload::Layer::new(filter(level)?);
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr).with_target(false);
    let lines = if json { lines.json().boxed() } else { lines.with_ansi(false).boxed() };
    // Fails only if logging was already started, which happens in tests.
    if tracing_subscriber::registry().with(filter).with(lines).try_init().is_ok() {
        let _ = FILTER.set(handle);
    }
    Ok(())
}

/// Changes the level of the log that [`start`] has started.
///
/// # Errors
/// When the level is unknown. The text lists the valid ones.
pub fn change(level: &str) -> Result<(), String> {
    let filter = filter(level)?;
    // Without a handle, nothing is logged yet.
    FILTER.get().map_or(Ok(()), |handle| handle.reload(filter)).map_err(|error| error.to_string())
}

fn filter(level: &str) -> Result<Targets, String> {
    let wanted = std::env::var("SKEP_LOG").unwrap_or_else(|_| level.to_owned());
    // A level without a filter is meant for Skep's own lines: at `debug` the libraries would drown them.
    let wanted = match wanted.as_str() {
        "debug" => format!("debug,{QUIET}"),
        // dockerd accepts this level. Skep logs nothing above `error`.
        "fatal" => format!("error,{QUIET_ALWAYS}"),
        "info" | "warn" | "error" => format!("{wanted},{QUIET_ALWAYS}"),
        _ => wanted,
    };
    wanted
        .parse()
        .map_err(|error| format!("'{wanted}' is not a log level (debug, info, warn, error): {error}"))
}
