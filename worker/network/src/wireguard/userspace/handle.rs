//! The daemon's handle on the process. All calls block.

use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, Read};
use std::net::{SocketAddrV4, UdpSocket};
use std::os::fd::{AsFd, AsRawFd};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};

use nix::sys::socket::{setsockopt, sockopt};
use rustix::process::{Signal, getpid, kill_process};
use skep_process::channel;

use super::messages::{CALL_TIME, Identity, Order, Peer, Reply, Settings};
use super::process::{start_process, start_thread};
use super::tap::Tap;
use crate::host::tunnel::{Kind, Number};
use crate::wireguard::own_key::OwnKey;
use crate::wireguard::{SealPeer, SealPlan, WireGuardOptions};
use crate::{NetworkError, Result, TunnelReport};

/// Size of the receive buffer in bytes: what arrives in some 30 ms at a gigabit per second.
const RECEIVE_BYTES: usize = 4 << 20;

/// The process of a host's directory, whether or not one runs. Dropping this leaves it running.
#[derive(Debug)]
pub(in crate::wireguard) struct Process {
    path: PathBuf,
    directory: File,
    options: WireGuardOptions,
    /// What the process was last told.
    told: Option<(Identity, Settings)>,
}

impl Process {
    pub(in crate::wireguard) fn new(path: &Path, options: WireGuardOptions) -> Result<Self> {
        let failure =
            |source| NetworkError::File { action: "open", path: path.display().to_string(), source };
        Ok(Self { path: path.to_owned(), directory: File::open(path).map_err(failure)?, options, told: None })
    }

    /// Has the process exchange packets as planned, through the link with this index. A process of a previous daemon
    /// keeps its sessions, unless it is of another build.
    ///
    /// # Errors
    /// When the link or the port cannot be opened, or the process does not start.
    pub(in crate::wireguard) fn follow<'a>(
        &mut self,
        plan: &SealPlan,
        link: u32,
        keys: impl Iterator<Item = &'a OwnKey>,
    ) -> Result<()> {
        let (build, address, port) = (skep_process::own_build(), plan.outer.address, plan.outer.port);
        let identity = Identity { build, link, number: plan.number, address, port };
        let peer = |(&number, &SealPeer { address, key }): (&Number, &SealPeer)| Peer {
            number,
            address,
            key: key.0,
        };
        let settings = Settings {
            secrets: keys.map(|key| key.secret().to_bytes()).collect(),
            known_key: plan.known_key.map(|key| key.0),
            peers: plan.peers.iter().map(peer).collect(),
        };
        if !matches!(self.call(&Order::Describe), Ok(Reply::Described(running)) if running == identity) {
            self.stop();
            self.start(&identity)?;
        }
        let wanted = (identity, settings);
        if self.told.take().as_ref() != Some(&wanted) {
            self.call(&Order::Follow(wanted.1.clone())).map_err(|source| self.failure(source))?;
        }
        self.told = Some(wanted);
        Ok(())
    }

    /// Whether the process answers.
    pub(in crate::wireguard) fn works(&self) -> bool {
        self.call(&Order::Describe).is_ok()
    }

    /// Ends sessions with outdated keys. Returns whether all nodes have one with our newest key.
    pub(in crate::wireguard) fn trim(&self) -> bool {
        matches!(self.call(&Order::Trim), Ok(Reply::Trimmed(true)))
    }

    pub(in crate::wireguard) fn report(&self) -> TunnelReport {
        match self.call(&Order::Report) {
            Ok(Reply::Report(report)) => report,
            _ => TunnelReport::default(),
        }
    }

    /// Ends the process, if one runs.
    pub(in crate::wireguard) fn stop(&mut self) {
        self.told = None;
        let _ = self.call(&Order::Stop);
        let _ = fs::remove_file(self.socket());
    }

    fn start(&self, identity: &Identity) -> Result<()> {
        let at = SocketAddrV4::new(identity.address, identity.port);
        let socket = bind(at).map_err(|source| NetworkError::Sealed { at, source })?;
        let tap = Tap::open(Kind::Encrypted.name())?;
        tap.offload()?;
        let start = || {
            let orders = UnixListener::bind(self.socket())?;
            fs::set_permissions(self.socket(), Permissions::from_mode(0o600))?;
            let (ours, theirs) = UnixStream::pair()?;
            channel::limit_silence(&ours, CALL_TIME)?;
            if self.options.has_program { start_process(&self.path, theirs) } else { start_thread(theirs) }?;
            channel::send(&ours, identity, &[tap.as_fd(), socket.as_fd(), orders.as_fd()])?;
            channel::receive::<Reply>(&ours).map(drop)
        };
        start().map_err(|source| self.failure(source))
    }

    /// A process that does not answer in time is killed, so that another one can have the port.
    fn call(&self, order: &Order) -> io::Result<Reply> {
        let mut stream = UnixStream::connect(self.socket())?;
        channel::limit_silence(&stream, CALL_TIME)?;
        let reply = channel::send(&stream, order, &[]).and_then(|()| channel::receive(&stream));
        if reply.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
            let pid = rustix::net::sockopt::socket_peercred(&stream)?.pid;
            if pid != getpid() {
                tracing::error!(%pid, "the WireGuard process has not answered for {} s, and is killed", CALL_TIME.as_secs());
                kill_process(pid, Signal::KILL)?;
                // The connection is reset when the process has ended.
                let _ = stream.read(&mut [0]);
            }
        }
        reply.map(|(reply, _)| reply)
    }

    fn failure(&self, source: io::Error) -> NetworkError {
        let reason = format!("{source}; see {}", self.path.join("wireguard.log").display());
        NetworkError::Program { program: "the WireGuard process".into(), reason }
    }

    /// The path of a socket has at most 107 bytes, which the directory's own path may exceed.
    fn socket(&self) -> String {
        format!("/proc/self/fd/{}/wireguard.sock", self.directory.as_raw_fd())
    }
}

fn bind(at: SocketAddrV4) -> io::Result<UdpSocket> {
    let socket = UdpSocket::bind(at)?;
    setsockopt(&socket, sockopt::RcvBufForce, &RECEIVE_BYTES)
        .or_else(|_| setsockopt(&socket, sockopt::RcvBuf, &RECEIVE_BYTES))?;
    if let Err(error) = setsockopt(&socket, sockopt::UdpGroSegment, &true) {
        tracing::debug!(%error, "the kernel does not combine received datagrams");
    }
    Ok(socket)
}
