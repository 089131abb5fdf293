//! A thread that serves connections.

use std::cell::{Cell, RefCell};
use std::convert::Infallible;
use std::io;
use std::net::TcpListener;
use std::rc::Rc;
use std::sync::Arc;

use tokio::runtime::{Builder, LocalOptions};
use tokio::sync::{Notify, mpsc};
use tokio::task::spawn_local;

use super::accept::{self, Accepted};
use super::{ProcessState, connection, tls};
use crate::exchange::Links;
use crate::routing::Routing;

pub(crate) struct Thread {
    pub(crate) shared: Arc<ProcessState>,
    /// Only a message replaces it. So after its receipt, no task of an earlier table is chosen.
    pub(crate) routing: RefCell<Arc<Routing>>,
    pub(crate) routing_changed: Notify,
    pub(crate) links: Rc<Links>,
    pub(crate) phase: Cell<Phase>,
    phase_changed: Notify,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    Serving,
    /// Each connection is asked to close with its next response. Closing an idle one could cross a request.
    Retired,
    /// Idle connections are closed too.
    Closed,
}

/// Dropped when a message has been acted on.
pub(super) type Receipt = std::sync::mpsc::Sender<Infallible>;

pub(super) enum Message {
    /// Accept connections for HTTP and HTTPS, and share them among these threads.
    Accept([TcpListener; 2], Vec<Mailbox>),
    Connection(Accepted),
    Routing(Arc<Routing>, Receipt),
    Phase(Phase, Receipt),
}

#[derive(Clone)]
pub(super) struct Mailbox {
    sender: mpsc::UnboundedSender<Message>,
    /// Each connection of the thread holds a clone.
    pub(super) load: Arc<()>,
}

impl Mailbox {
    pub(super) fn send(&self, message: Message) {
        // A thread ends only with the process.
        let _ = self.sender.send(message);
    }
}

pub(super) fn start(shared: &Arc<ProcessState>, routing: &Arc<Routing>) -> io::Result<Mailbox> {
    let (shared, routing) = (Arc::clone(shared), Arc::clone(routing));
    let (sender, messages) = mpsc::unbounded_channel();
    let (failure, failures) = std::sync::mpsc::channel();
    std::thread::Builder::new().name("proxy".into()).spawn(move || {
        let runtime =
            Builder::new_current_thread().enable_io().enable_time().build_local(LocalOptions::default());
        match runtime.and_then(|runtime| Ok((runtime, tls::acceptor()?))) {
            Ok((runtime, acceptor)) => {
                drop(failure);
                let thread = Thread::new(shared, routing, Links::default());
                runtime.block_on(async { drop(spawn_local(thread.follow(messages, acceptor)).await) });
            }
            Err(error) => drop(failure.send(error)),
        }
    })?;
    failures.recv().map_or(Ok(Mailbox { sender, load: Arc::default() }), Err)
}

impl Thread {
    pub(crate) fn new(shared: Arc<ProcessState>, routing: Arc<Routing>, links: Links) -> Rc<Self> {
        let (routing, phase) = (RefCell::new(routing), Cell::new(Phase::Serving));
        Rc::new(Self {
            shared,
            routing,
            routing_changed: Notify::new(),
            links: Rc::new(links),
            phase,
            phase_changed: Notify::new(),
        })
    }

    pub(crate) async fn reaches(&self, phase: Phase) {
        while self.phase.get() < phase {
            self.phase_changed.notified().await;
        }
    }

    async fn follow(self: Rc<Self>, mut messages: mpsc::UnboundedReceiver<Message>, acceptor: tls::Acceptor) {
        let mut accepting = Vec::new();
        tls::serve_certificates_of(&self.routing.borrow());
        while let Some(message) = messages.recv().await {
            match message {
                Message::Accept([http, https], threads) => {
                    accepting.push(spawn_local(accept::accept(
                        Rc::clone(&self),
                        http,
                        false,
                        threads.clone(),
                    )));
                    accepting.push(spawn_local(accept::accept(Rc::clone(&self), https, true, threads)));
                }
                Message::Connection(accepted) => {
                    let acceptor = accepted.tls.then(|| acceptor.clone());
                    spawn_local(connection::serve(Rc::clone(&self), accepted, acceptor));
                }
                Message::Routing(routing, _receipt) => {
                    tls::serve_certificates_of(&routing);
                    self.links.keep_only(|task| routing.has_task(task));
                    self.routing.replace(Arc::clone(&routing)).make_way_for(&routing);
                    self.routing_changed.notify_waiters();
                }
                Message::Phase(phase, _receipt) => {
                    for task in accepting.drain(..) {
                        task.abort();
                        let _ = task.await;
                    }
                    self.phase.set(phase.max(self.phase.get()));
                    self.phase_changed.notify_waiters();
                }
            }
        }
    }
}
