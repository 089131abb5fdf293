//! The process that encrypts and decrypts. It runs as `nobody`, until it is told to stop or its link is deleted.

use std::fs::File;
use std::io;
use std::net::UdpSocket;
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{ExitCode, Stdio};
use std::thread::Builder;

use nix::sys::eventfd::{EfdFlags, EventFd};
use skep_process::channel;

use super::decrypt::Decryptor;
use super::encrypt::Encryptor;
use super::losses::counted;
use super::member::Member;
use super::messages::{CALL_TIME, Identity, Order, Reply};
use super::pump::{send_out, take_in, waits};
use super::shared::Shared;
use super::tap::Tap;
use crate::host::tunnel::Number;
use crate::{SealedPeer, TunnelReport};

/// The first argument with which the daemon starts its own program, which must then call [`run_wireguard`].
pub const WIREGUARD_ARGUMENT: &str = "wireguard";

pub(super) fn start_process(directory: &Path, socket: UnixStream) -> io::Result<()> {
    // A full disk must not keep it from starting.
    let log = File::create(directory.join("wireguard.log")).map_or_else(|_| Stdio::null(), Stdio::from);
    skep_process::start_helper(WIREGUARD_ARGUMENT, directory, socket, log)
}

/// Runs the same code in threads of this process.
pub(super) fn start_thread(socket: UnixStream) -> io::Result<()> {
    Builder::new().name("skep-wireguard".into()).spawn(move || serve(socket)).map(drop)
}

/// The body of the process. All comes through the standard input. It must be called before any thread is started.
pub fn run_wireguard() -> ExitCode {
    skep_process::run_helper(WIREGUARD_ARGUMENT, serve)
}

fn serve(daemon: UnixStream) -> io::Result<()> {
    let (identity, files) = channel::receive::<Identity>(&daemon)?;
    let [tap, socket, orders] =
        files.try_into().map_err(|_| io::Error::other("the daemon sent too few files"))?;
    let (tap, socket, orders) = (Tap(tap.into()), UdpSocket::from(socket), UnixListener::from(orders));
    // The kernel tells callers which process has listened last.
    rustix::net::listen(&orders, 16)?;
    let (shared, stop) = (Shared::default(), EventFd::from_flags(EfdFlags::EFD_CLOEXEC)?);
    let Identity { number, port, .. } = identity;
    let stopped_by = std::thread::scope(|scope| {
        let _stop = StopAll(&stop);
        Builder::new().name("skep-seal-out".into()).spawn_scoped(scope, || {
            let _stop = StopAll(&stop);
            send_out(Encryptor::new(number), &tap, &socket, port, &shared, &stop);
        })?;
        Builder::new().name("skep-seal-in".into()).spawn_scoped(scope, || {
            let _stop = StopAll(&stop);
            take_in(Decryptor::new(&tap, &socket, &shared, number, port), &stop);
        })?;
        let _ = channel::send(&daemon, &Reply::Done, &[]);
        drop(daemon);
        io::Result::Ok(follow_orders(&orders, &identity, &shared, &stop))
    });
    drop((tap, socket, orders));
    stopped_by.map(drop)
}

/// Stops all threads when one ends, also by a panic, so that the daemon starts another process.
struct StopAll<'a>(&'a EventFd);

impl Drop for StopAll<'_> {
    fn drop(&mut self) {
        let _ = self.0.write(1);
    }
}

/// Returns the connection that has ordered the end, if one has.
fn follow_orders(
    orders: &UnixListener,
    identity: &Identity,
    shared: &Shared,
    stop: &EventFd,
) -> Option<UnixStream> {
    while waits(orders.as_fd(), stop, None) {
        let Ok((stream, _)) = orders.accept() else { continue };
        let order = channel::limit_silence(&stream, CALL_TIME).and_then(|()| channel::receive(&stream));
        let reply = match order.map(|(order, _)| order) {
            Ok(Order::Describe) => Reply::Described(identity.clone()),
            Ok(Order::Follow(settings)) => {
                shared.change().follow(&settings);
                Reply::Done
            }
            Ok(Order::Trim) => {
                let mut members = shared.change();
                members.trim();
                Reply::Trimmed(members.all_know_present())
            }
            Ok(Order::Report) => Reply::Report(report(shared)),
            Ok(Order::Stop) => return Some(stream),
            Err(_) => continue,
        };
        let _ = channel::send(&stream, &reply, &[]);
    }
    None
}

fn report(shared: &Shared) -> TunnelReport {
    let members = shared.members();
    let peer = |(number, member): (Number, &Member)| {
        let way = member.way();
        let connected = way.is_connected();
        let newest = connected && Some(way.own) == members.present() && way.theirs == member.key;
        SealedPeer { number: number.value(), address: member.address, connected, newest }
    };
    TunnelReport {
        sealed: members.iter().map(peer).collect(),
        strangers: counted(&shared.losses.strangers),
        refused: counted(&shared.losses.refused),
        unsent: counted(&shared.losses.unsent),
        ..TunnelReport::default()
    }
}
