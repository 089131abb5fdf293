//! The connections of one thread to tasks.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use tokio::net::TcpStream;

use super::{Broken, Request, Response, Side, Transport, task_tls};
use crate::{http1, http2, limits};

const SWEEP_EVERY: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Links {
    /// With the time since when each is unused; the latest is last.
    idle: RefCell<BTreeMap<Destination, VecDeque<(http1::ToTask, Instant)>>>,
    shared: RefCell<BTreeMap<Destination, Vec<Rc<http2::TaskConnection>>>>,
    sweeping: Cell<bool>,
    /// Takes the place of the network, for fuzzing.
    in_memory: Option<Box<dyn Fn() -> Box<dyn Transport>>>,
}

/// Requests with the same one can share a connection.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Destination {
    pub(super) address: SocketAddr,
    /// The name for the TLS handshake. `None` without TLS.
    pub(super) tls_name: Option<String>,
}

/// The way of one request to its task.
pub(super) enum Link {
    Http1(http1::ToTask),
    Http2(Box<http2::ToTask>),
}

impl Links {
    pub(crate) fn in_memory(connect: impl Fn() -> Box<dyn Transport> + 'static) -> Self {
        Self { in_memory: Some(Box::new(connect)), ..Self::default() }
    }

    /// Closes the unused connections to all other tasks, which might wait for that before they end.
    pub(crate) fn keep_only(&self, known: impl Fn(IpAddr) -> bool) {
        self.idle.borrow_mut().retain(|task, _| known(task.address.ip()));
        self.shared.borrow_mut().retain(|task, _| known(task.address.ip()));
    }

    pub(super) fn reuse(&self, task: &Destination, h2c: bool, repeatable: bool) -> Option<Link> {
        let age = if repeatable { limits::TASK_KEEP_ALIVE } else { limits::TASK_KEEP_ALIVE_SAFE };
        if h2c {
            let shared = self.shared.borrow();
            let connection = shared.get(task)?.iter().find(|one| one.has_room() && one.idle_for() < age)?;
            return Some(Link::Http2(Box::new(http2::ToTask::new(connection))));
        }
        let mut idle = self.idle.borrow_mut();
        let idle = idle.get_mut(task)?;
        std::iter::from_fn(|| idle.pop_back_if(|(_, since)| since.elapsed() < age))
            .find(|(link, _)| link.is_quiet(!repeatable))
            .map(|(link, _)| Link::Http1(link))
    }

    pub(super) async fn connect(self: &Rc<Self>, task: &Destination, h2c: bool) -> io::Result<Link> {
        let transport: Box<dyn Transport> = match &self.in_memory {
            Some(connect) => connect(),
            None => {
                let stream =
                    tokio::time::timeout(limits::CONNECT_TIME, TcpStream::connect(task.address)).await??;
                stream.set_nodelay(true)?;
                socket2::SockRef::from(&stream).set_tcp_keepalive(&limits::PROBES)?;
                match &task.tls_name {
                    Some(name) => Box::new(
                        tokio::time::timeout(limits::HANDSHAKE_TIME, task_tls::connect(stream, name, h2c))
                            .await??,
                    ),
                    None => Box::new(stream),
                }
            }
        };
        if !h2c {
            return Ok(Link::Http1(http1::ToTask::new(transport)));
        }
        let connection = http2::TaskConnection::open(transport, task.tls_name.is_some())
            .await
            .map_err(io::Error::other)?;
        let link = Link::Http2(Box::new(http2::ToTask::new(&connection)));
        self.shared.borrow_mut().entry(task.clone()).or_default().push(connection);
        self.sweep_later();
        Ok(link)
    }

    /// Takes a link whose request and response are complete.
    pub(super) fn give_back(self: &Rc<Self>, task: Destination, link: Link) {
        if let Link::Http1(link) = link
            && link.is_reusable()
        {
            let mut idle = self.idle.borrow_mut();
            let idle = idle.entry(task).or_default();
            if idle.len() >= limits::TASK_IDLE_CONNECTIONS {
                idle.pop_front();
            }
            idle.push_back((link, Instant::now()));
            self.sweep_later();
        }
    }

    fn sweep_later(self: &Rc<Self>) {
        if self.sweeping.replace(true) {
            return;
        }
        let links = Rc::clone(self);
        tokio::task::spawn_local(async move {
            while links.sweeping.get() {
                tokio::time::sleep(SWEEP_EVERY).await;
                links.sweep();
            }
        });
    }

    fn sweep(&self) {
        let (mut idle, mut shared) = (self.idle.borrow_mut(), self.shared.borrow_mut());
        idle.retain(|_, links| {
            links.retain(|(link, since)| since.elapsed() < limits::TASK_KEEP_ALIVE && link.is_quiet(false));
            !links.is_empty()
        });
        shared.retain(|_, connections| {
            connections.retain(|connection| connection.idle_for() < limits::TASK_KEEP_ALIVE);
            !connections.is_empty()
        });
        self.sweeping.set(!idle.is_empty() || !shared.is_empty());
    }
}

impl Link {
    pub(super) fn send(&mut self, request: &Request) -> Result<(), Broken> {
        match self {
            Self::Http1(link) => {
                link.send(request);
                Ok(())
            }
            Self::Http2(link) => link.send(request),
        }
    }

    /// Also returns responses with 1xx.
    pub(super) fn poll_head(&mut self, context: &mut Context<'_>) -> Poll<Result<Response, Broken>> {
        match self {
            Self::Http1(link) => link.poll_head(context),
            Self::Http2(link) => link.poll_head(context),
        }
    }

    pub(super) fn side(&mut self) -> &mut dyn Side {
        match self {
            Self::Http1(link) => &mut link.wire,
            Self::Http2(link) => &mut link.stream,
        }
    }
}
