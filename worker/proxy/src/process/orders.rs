//! Follows the daemon's orders.

use std::io::{ErrorKind, Read};
use std::net::TcpListener;
use std::os::fd::{AsFd, IntoRawFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec};
use rustix::process::Uid;

use super::thread::{Mailbox, Message, Receipt};
use super::{Phase, ProcessState, system};
use crate::control::{Identity, Order, Reply, channel};
use crate::routing::Compiler;
use crate::{Problem, Stats, Table};

/// How long a daemon may be silent in a call. Other calls wait meanwhile.
const CALL_TIME: Duration = Duration::from_secs(20);
/// How often free memory is returned to the kernel.
const TRIM_EVERY: Duration = Duration::from_secs(3);
/// How often a retired process looks whether it is done.
const LOOK_EVERY: Duration = Duration::from_millis(200);

pub(super) struct Orders {
    pub(super) identity: Identity,
    /// The user who started the process. Nobody else is obeyed.
    pub(super) owner: Uid,
    pub(super) shared: Arc<ProcessState>,
    pub(super) compiler: Compiler,
    pub(super) threads: Vec<Mailbox>,
    /// For a successor. `None` once the process is retired.
    pub(super) listeners: Option<[TcpListener; 2]>,
    pub(super) watchers: Vec<UnixStream>,
}

impl Orders {
    /// Returns when the process is to end.
    pub(super) fn follow(mut self, control: &UnixListener) {
        let mut trimmed = Instant::now();
        while self.listeners.is_some() || self.shared.limiter.connections() > 0 {
            let pause = if self.listeners.is_some() { TRIM_EVERY } else { LOOK_EVERY };
            let pause = Timespec::try_from(pause).ok();
            if rustix::event::poll(&mut [PollFd::new(control, PollFlags::IN)], pause.as_ref()) == Ok(1) {
                match control.accept() {
                    Ok((stream, _)) => {
                        if !self.call(stream) {
                            break;
                        }
                    }
                    Err(_) => std::thread::sleep(LOOK_EVERY),
                }
            }
            if trimmed.elapsed() >= TRIM_EVERY {
                system::return_free_memory();
                trimmed = Instant::now();
            }
        }
        self.shared.access_log.wait_until_written();
        // Watchers must not learn of the end before the kernel closes all files.
        std::mem::forget(self.watchers);
    }

    /// Returns false after the order to stop.
    fn call(&mut self, stream: UnixStream) -> bool {
        let peer = rustix::net::sockopt::socket_peercred(&stream);
        if !peer.is_ok_and(|peer| peer.uid == self.owner)
            || channel::limit_silence(&stream, CALL_TIME).is_err()
        {
            return true;
        }
        let order = match channel::receive::<Order>(&stream) {
            Ok((order, _)) => order,
            Err(error) => {
                if error.kind() == ErrorKind::InvalidData {
                    let _ = channel::send(&stream, &Reply::Refused(error.to_string()), &[]);
                }
                return true;
            }
        };
        *self.shared.daemon_heard.lock() = Instant::now();
        let reply = self.obey(&order);
        let listeners = self.listeners.iter().flatten().filter(|_| matches!(order, Order::Describe));
        let _ = channel::send(&stream, &reply, &listeners.map(AsFd::as_fd).collect::<Vec<_>>());
        match order {
            Order::Watch if stream.set_nonblocking(true).is_ok() => {
                self.watchers.retain(|mut watcher| watcher.read(&mut [0]).is_err());
                self.watchers.push(stream);
            }
            Order::Stop => {
                // The daemon waits for this connection to close with the process.
                let _ = stream.into_raw_fd();
                return false;
            }
            _ => {}
        }
        true
    }

    fn obey(&mut self, order: &Order) -> Reply {
        match order {
            Order::Describe => {
                return Reply::Described { identity: self.identity.clone(), pid: std::process::id() };
            }
            Order::Apply(table) => return Reply::Applied(self.apply(table)),
            Order::Open(task) => return Reply::Open(self.compiler.open_requests(*task)),
            Order::Stats => return Reply::Stats(self.stats()),
            Order::Watch => {}
            Order::Retire | Order::Stop => self.enter(Phase::Retired),
            Order::Close => {
                self.enter(Phase::Closed);
                self.apply(&Table::default());
            }
        }
        Reply::Done
    }

    fn apply(&mut self, table: &Table) -> Vec<Problem> {
        let (routing, problems) = self.compiler.compile(table);
        let routing = Arc::new(routing);
        self.tell_all(|receipt| Message::Routing(Arc::clone(&routing), receipt));
        self.compiler.give_up_lost(table);
        self.compiler.forget_unused(table);
        problems
    }

    fn enter(&mut self, phase: Phase) {
        self.listeners = None;
        self.tell_all(|receipt| Message::Phase(phase, receipt));
    }

    /// Returns when each thread has acted on its message.
    fn tell_all(&self, message: impl Fn(Receipt) -> Message) {
        let (receipt, receipts) = mpsc::channel();
        self.threads.iter().for_each(|thread| thread.send(message(receipt.clone())));
        drop(receipt);
        let _ = receipts.recv();
    }

    fn stats(&self) -> Stats {
        Stats {
            routes: self.compiler.stats(),
            connections: self.shared.limiter.connections() as u64,
            refused_connections: self.shared.refused_connections.load(Relaxed),
            failed_handshakes: self.shared.failed_handshakes.load(Relaxed),
            unrouted: self.shared.unrouted.load(Relaxed),
            dropped_log_lines: self.shared.access_log.dropped(),
        }
    }
}
