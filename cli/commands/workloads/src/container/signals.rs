//! Signals that reach this program while it is attached to a container.

use std::task::Poll;

use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::output;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// What is done with a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnSignal {
    /// The first one stops the container, the next one kills it.
    Stops,
    /// The container's program gets it.
    Passes,
    /// It ends only this program, as without an own treatment.
    Ends,
}

/// The signals that this program receives instead of being ended by them.
pub(crate) struct Signals {
    listening: Vec<(Signal, &'static str)>,
    on: OnSignal,
    last: &'static str,
    count: u32,
}

impl Signals {
    pub(crate) fn listen(on: OnSignal) -> Result<Self, Failure> {
        let all = [
            (SignalKind::interrupt(), "INT"),
            (SignalKind::terminate(), "TERM"),
            (SignalKind::hangup(), "HUP"),
            (SignalKind::quit(), "QUIT"),
            (SignalKind::user_defined1(), "USR1"),
            (SignalKind::user_defined2(), "USR2"),
        ];
        let count = match on {
            OnSignal::Stops => 2,
            OnSignal::Passes => all.len(),
            OnSignal::Ends => 0,
        };
        let listen = |(kind, name)| signal(kind).map(|signal| (signal, name));
        let listening: std::io::Result<Vec<_>> = all.into_iter().take(count).map(listen).collect();
        let listening = listening.map_err(|error| Failure::operation("cannot listen for signals", error))?;
        Ok(Self { listening, on, last: "", count: 0 })
    }

    /// Waits for the next signal.
    pub(crate) async fn again(&mut self) {
        let next = std::future::poll_fn(|context| {
            let mut all = self.listening.iter_mut();
            let arrived =
                all.find_map(|(signal, name)| signal.poll_recv(context).is_ready().then_some(*name));
            arrived.map_or(Poll::Pending, Poll::Ready)
        });
        self.last = next.await;
        self.count += 1;
    }

    /// Stops, kills or signals the container, in a separate task so that its last output is still shown. Ignores a
    /// container that is already stopped or gone.
    pub(super) async fn pass(&self, client: &Client, path: &str) {
        let call = match self.on {
            OnSignal::Passes => Query::new(format!("{path}/kill")).with("signal", self.last),
            _ if self.count == 1 => Query::new(format!("{path}/stop")),
            _ => Query::new(format!("{path}/kill")),
        };
        let client = client.clone();
        tokio::spawn(async move {
            if let Err(failure) = client.post::<Nothing>(call.as_str(), &Nothing::Null).await
                && !matches!(failure, Failure::Daemon { status: 404 | 409, .. })
            {
                output::failure(&failure);
            }
        });
    }
}
