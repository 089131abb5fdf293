//! Starts the server and accepts connections.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, UdpSocket};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;

use crate::connection::Server;
use crate::ending::Ending;
use crate::log::{say, say_error};
use crate::settings::Settings;
use crate::{connection, datagrams, failures, signals};

/// Stack size of a connection's thread, in bytes. Connections need little, and there may be many.
const STACK_BYTES: usize = 128 << 10;

/// Runs the server until a signal or a request ends it. `variable` reads an environment variable. Call this
/// before the process starts any threads.
pub fn run(variable: impl Fn(&str) -> Option<String>) -> ExitCode {
    let served = Settings::read(variable).and_then(serve);
    match served {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            say_error(&error);
            ExitCode::FAILURE
        }
    }
}

fn serve(settings: Settings) -> Result<(), String> {
    let ignores_sigterm = Arc::new(AtomicBool::new(settings.ignore_sigterm));
    let ending = Arc::<Ending>::default();
    signals::end_on_request(Arc::clone(&ignores_sigterm), Arc::clone(&ending))?;
    if let Some(after) = settings.crash_after {
        let code = settings.exit_code;
        start("crash", move || {
            thread::sleep(after);
            failures::end(code);
        })?;
    }
    thread::sleep(settings.start_delay);
    let listener = TcpListener::bind(&everywhere(settings.port)[..])
        .map_err(|error| format!("cannot listen on port {}: {error}", settings.port))?;
    ending.listens(&listener).map_err(|error| format!("cannot watch port {}: {error}", settings.port))?;
    let healthy = AtomicBool::new(!settings.fail_health);
    if let Some(port) = settings.udp_port {
        let socket = UdpSocket::bind(&everywhere(port)[..])
            .map_err(|error| format!("cannot listen on UDP port {port}: {error}"))?;
        let task = settings.task.clone();
        start("datagrams", move || datagrams::answer_all(&socket, task.as_deref()))?;
    }
    say(&format!("skep/whoami: listening on port {}", settings.port));
    accept(&listener, &Arc::new(Server { settings, healthy, ignores_sigterm, ending }))
}

/// The addresses to listen on, in order of preference: all IPv6 and IPv4 addresses, or only IPv4 if the host
/// has no IPv6.
fn everywhere(port: u16) -> [SocketAddr; 2] {
    [(Ipv6Addr::UNSPECIFIED, port).into(), (Ipv4Addr::UNSPECIFIED, port).into()]
}

pub(crate) fn accept(listener: &TcpListener, server: &Arc<Server>) -> Result<(), String> {
    loop {
        match server.ending.accept(listener) {
            Ok((stream, open)) => {
                let server = Arc::clone(server);
                let serve = move || {
                    connection::serve(&server, stream);
                    drop(open);
                };
                start("connection", serve)?;
            }
            // The client has already disconnected, or there are too many connections at the moment.
            Err(error) => say_error(&error.to_string()),
        }
    }
}

fn start(name: &str, work: impl FnOnce() + Send + 'static) -> Result<(), String> {
    let started = thread::Builder::new().name(name.into()).stack_size(STACK_BYTES).spawn(work);
    started.map(drop).map_err(|error| format!("cannot start a thread: {error}"))
}

#[cfg(test)]
#[path = "server_test.rs"]
mod tests;
