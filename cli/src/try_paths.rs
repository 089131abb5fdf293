//! Tells `skep node add` which ports of other hosts this one cannot reach. It runs on all of them at the same time.
//!
//! Its arguments are `tcp/ADDRESS:PORT` and `udp/ADDRESS:PORT` to try, and `echo/PORT` once for each host that tries this UDP port.
//! It prints `blocked=ARGUMENT` for each that fails, and `answered=PORT` unless a probe to that port is missing. A firewall that keeps
//! no state may drop just the answers, which nodes do not need.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, SocketAddr};
use std::process::ExitCode;
use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt, stream};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

/// It includes the time that the other hosts need to start this program.
const PATIENCE: Duration = Duration::from_secs(5);
const RESEND_PAUSE: Duration = Duration::from_millis(100);
/// Stays below the usual limit of open files.
const SOCKETS_MAX: usize = 500;
const PROBE: &[u8] = b"skep try-paths";

pub(crate) fn run(arguments: &[String]) -> ExitCode {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return ExitCode::FAILURE;
    };
    runtime.block_on(results(arguments)).iter().for_each(|line| skep_commands::warning(line));
    ExitCode::SUCCESS
}

async fn results(arguments: &[String]) -> Vec<String> {
    let mut senders = BTreeMap::<u16, usize>::new();
    for port in arguments.iter().filter_map(|argument| argument.strip_prefix("echo/")?.parse().ok()) {
        *senders.entry(port).or_default() += 1;
    }
    let echoes = senders.into_iter().map(async |(port, senders)| {
        // If the port is in use, nothing can be said against it.
        timeout(PATIENCE, echo(port, senders)).await.is_ok().then(|| format!("answered={port}"))
    });
    let trials = stream::iter(arguments).map(async |argument| {
        let outcome = match argument.split_once('/')? {
            ("tcp", address) => timeout(PATIENCE, try_tcp(address.parse().ok()?)).await,
            ("udp", address) => timeout(PATIENCE, try_udp(address.parse().ok()?)).await,
            _ => return None,
        };
        (!matches!(outcome, Ok(Ok(())))).then(|| format!("blocked={argument}"))
    });
    let (answered, blocked) =
        tokio::join!(join_all(echoes), trials.buffer_unordered(SOCKETS_MAX).collect::<Vec<_>>());
    answered.into_iter().chain(blocked).flatten().collect()
}

/// A refusal is an answer too: the daemon may not be installed yet.
async fn try_tcp(address: SocketAddr) -> io::Result<()> {
    match TcpStream::connect(address).await {
        Err(error) if error.kind() != ErrorKind::ConnectionRefused => Err(error),
        _ => Ok(()),
    }
}

async fn try_udp(address: SocketAddr) -> io::Result<()> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).await?;
    loop {
        socket.send_to(PROBE, address).await?;
        if let Ok(answer) = timeout(RESEND_PAUSE, socket.recv_from(&mut [0; PROBE.len()])).await {
            return answer.map(drop);
        }
    }
}

async fn echo(port: u16, senders: usize) -> io::Result<()> {
    let (socket, mut heard) = (UdpSocket::bind((Ipv4Addr::UNSPECIFIED, port)).await?, BTreeSet::new());
    while heard.len() < senders {
        let mut received = [0; PROBE.len()];
        let (_, sender) = socket.recv_from(&mut received).await?;
        if received == PROBE && socket.send_to(PROBE, sender).await.is_ok() {
            heard.insert(sender);
        }
    }
    Ok(())
}
