//! Reaches a swarm through the port of one of its managers, with a token or a user's key.
//!
//! A connection is handed out after `GET /whoami` has succeeded on it. That proves who calls, shows that the manager has a
//! leader before anything is sent that cannot be sent again, and names the other managers. The client stays with one
//! manager as long as it answers, because builds and exec instances are kept there.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use http::{Request, StatusCode, header};
use http_body_util::{BodyExt, Empty};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use rustls::ClientConfig;
use rustls_pki_types::ServerName;
use skep_access::{Access, Binding};
use skep_model::deadlines;
use skep_model::protocol::SERVER_NAME;
use skep_rest::{ErrorMessage, WhoAmI};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::failure::Failure;
use crate::liveness::{Liveness, MonitoredStream};

/// The scheme of an address that lists managers.
pub const SCHEME: &str = "swarm://";
/// How long a manager may take to answer before the next one is tried as well.
const HEAD_START: Duration = Duration::from_secs(2);
/// After this time it counts as gone.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);
/// Time between two rounds over all managers.
const PAUSE: Duration = Duration::from_millis(300);
const NO_WAY_IN: &str = "\nIf the managers are up, a firewall may be in the way, or these addresses are private. The swarm's admin can let this \
                         computer in with \"skep node add --allow-clients ADDRESS\", or make a token or invitation with --address.";

type Stream = TlsStream<TcpStream>;

pub(crate) struct Managers {
    access: Access,
    invitation: Option<Access>,
    config: Arc<ClientConfig>,
    state: Mutex<ManagerList>,
}

#[derive(Default)]
struct ManagerList {
    /// The one in use comes first.
    addresses: Vec<String>,
    /// How often the client has left a manager.
    moves: u64,
    me: Option<WhoAmI>,
    /// Of the managers to which there are connections.
    liveness: BTreeMap<String, Weak<Liveness>>,
}

impl ManagerList {
    fn add(&mut self, addresses: &[String]) {
        for address in addresses {
            if !self.addresses.contains(address) {
                self.addresses.push(address.clone());
            }
        }
    }
}

/// Why a manager was of no use.
enum ConnectFailure {
    /// The swarm does not accept the credential.
    Refused(String),
    /// It may answer in a moment.
    Busy(String),
    /// It took the connection but gave no answer in time, as during a slow election.
    Slow,
    Absent(String),
}

impl Managers {
    /// A key that is new comes with its invitation.
    pub(crate) fn new(access: Access, invitation: Option<Access>) -> Result<Self, Failure> {
        let config = access.tls().map_err(|error| Failure::operation("cannot set up TLS", error))?;
        let state = Mutex::new(ManagerList { addresses: access.managers.clone(), ..ManagerList::default() });
        Ok(Self { access, invitation, config, state })
    }

    /// Adds addresses that are tried last.
    pub(crate) fn add(&self, addresses: &[String]) {
        self.state.lock().add(addresses);
    }

    /// The address of the manager in use.
    pub(crate) fn current(&self) -> String {
        self.state.lock().addresses.first().cloned().unwrap_or_default()
    }

    pub(crate) fn moves(&self) -> u64 {
        self.state.lock().moves
    }

    /// None before the first connection.
    pub(crate) fn me(&self) -> Option<WhoAmI> {
        self.state.lock().me.clone()
    }

    /// A refused credential is an error of the kind `PermissionDenied`.
    pub(crate) async fn connect(self: &Arc<Self>) -> io::Result<MonitoredStream<Stream>> {
        let deadline = Instant::now() + deadlines::CLIENT_PATIENCE;
        loop {
            let misses = match self.round().await {
                Ok(stream) => return Ok(stream),
                Err(misses) => misses,
            };
            let mut may_pass = self.me().is_some();
            let mut reasons = Vec::new();
            for (address, miss) in misses {
                may_pass |= matches!(miss, ConnectFailure::Busy(_) | ConnectFailure::Slow);
                match miss {
                    ConnectFailure::Refused(reason) => {
                        return Err(io::Error::new(io::ErrorKind::PermissionDenied, reason));
                    }
                    ConnectFailure::Slow => {
                        reasons.push(format!("\n  {address}: it does not answer, or has no quorum"))
                    }
                    ConnectFailure::Busy(reason) | ConnectFailure::Absent(reason) => {
                        reasons.push(format!("\n  {address}: {reason}"))
                    }
                }
            }
            if !may_pass || Instant::now() >= deadline {
                let advice = if may_pass { "" } else { NO_WAY_IN };
                return Err(io::Error::new(
                    io::ErrorKind::NotConnected,
                    format!("no manager can be used:{}{advice}", reasons.concat()),
                ));
            }
            sleep(PAUSE).await;
        }
    }

    /// Tries each manager once, the next as soon as one has failed or takes long.
    async fn round(self: &Arc<Self>) -> Result<MonitoredStream<Stream>, Vec<(String, ConnectFailure)>> {
        let mut waiting = self.state.lock().addresses.clone().into_iter();
        let (mut tried, mut misses) = (FuturesUnordered::new(), Vec::new());
        // The one in use is not left just because it is slow.
        let mut patience = if self.me().is_some() { ANSWER_TIMEOUT } else { HEAD_START };
        loop {
            tried.extend(waiting.next().map(|address| async move { (self.greet(&address).await, address) }));
            match timeout(std::mem::replace(&mut patience, HEAD_START), tried.next()).await {
                Ok(Some((Ok((stream, me)), address))) => {
                    let liveness = self.liveness(&address);
                    self.chose(address, me);
                    return Ok(MonitoredStream::new(stream, liveness));
                }
                Ok(Some((Err(miss @ ConnectFailure::Refused(_)), address))) => {
                    return Err(vec![(address, miss)]);
                }
                Ok(Some((Err(miss), address))) => misses.push((address, miss)),
                Ok(None) => return Err(misses),
                Err(_) => {}
            }
        }
    }

    fn chose(&self, address: String, me: WhoAmI) {
        let mut state = self.state.lock();
        state.moves += u64::from(state.me.is_some() && state.addresses.first() != Some(&address));
        state.addresses.retain(|other| *other != address);
        state.addresses.insert(0, address);
        state.add(&me.managers);
        state.me = Some(me);
    }

    fn liveness(self: &Arc<Self>, address: &str) -> Arc<Liveness> {
        let mut state = self.state.lock();
        if let Some(known) = state.liveness.get(address).and_then(Weak::upgrade).filter(|it| !it.is_gone()) {
            return known;
        }
        let (probed, left) = ((Arc::clone(self), address.to_owned()), (Arc::clone(self), address.to_owned()));
        let answers = move || {
            let (own, address) = probed.clone();
            async move {
                !matches!(own.greet(&address).await, Err(ConnectFailure::Absent(_) | ConnectFailure::Slow))
            }
        };
        let new =
            Liveness::start("the manager has stopped answering", answers, move || left.0.leave(&left.1));
        state.liveness.insert(address.to_owned(), Arc::downgrade(&new));
        new
    }

    /// Makes this manager the last to be tried, if it is the one in use.
    fn leave(&self, address: &str) {
        let mut state = self.state.lock();
        if state.addresses.first().is_some_and(|first| first == address) {
            state.moves += 1;
            state.addresses.rotate_left(1);
        }
    }

    async fn greet(&self, address: &str) -> Result<(Stream, WhoAmI), ConnectFailure> {
        let began = Instant::now();
        let opened = timeout(ANSWER_TIMEOUT, self.open(address)).await;
        let stream = opened.map_err(|_| ConnectFailure::Absent("it does not answer".into()))??;
        timeout(ANSWER_TIMEOUT.saturating_sub(began.elapsed()), self.ask(stream))
            .await
            .unwrap_or(Err(ConnectFailure::Slow))
    }

    async fn open(&self, address: &str) -> Result<Stream, ConnectFailure> {
        let absent = |error: io::Error| ConnectFailure::Absent(error.to_string());
        let stream = TcpStream::connect(address).await.map_err(absent)?;
        stream.set_nodelay(true).map_err(absent)?;
        let name =
            ServerName::try_from(SERVER_NAME).map_err(|error| ConnectFailure::Absent(error.to_string()))?;
        TlsConnector::from(Arc::clone(&self.config)).connect(name, stream).await.map_err(|error| match error
            .get_ref()
            .and_then(|cause| cause.downcast_ref::<rustls::Error>())
        {
            Some(cause) => ConnectFailure::Absent(format!("it is not a manager of this swarm ({cause})")),
            None => ConnectFailure::Busy(format!("it closed the connection ({error})")),
        })
    }

    async fn ask(&self, stream: Stream) -> Result<(Stream, WhoAmI), ConnectFailure> {
        let busy = |error: &dyn std::fmt::Display| ConnectFailure::Busy(error.to_string());
        let binding =
            Binding::of(stream.get_ref().1).ok_or_else(|| busy(&"the TLS handshake is incomplete"))?;
        let proof = self.access.authorization(binding, self.invitation.as_ref());
        let request =
            Request::get("/whoami").header(header::HOST, SERVER_NAME).header(header::AUTHORIZATION, proof);
        let request = request.body(Empty::<Bytes>::new()).map_err(|error| busy(&error))?;
        let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream))
            .await
            .map_err(|error| busy(&error))?;
        // Without its sender, the connection gives the stream back.
        let asking = async move {
            let (head, body) = sender.send_request(request).await?.into_parts();
            Ok::<_, hyper::Error>((head.status, body.collect().await?.to_bytes()))
        };
        let (answer, parts) = tokio::join!(asking, connection.without_shutdown());
        let (status, body) = answer.map_err(|error| busy(&error))?;
        if !status.is_success() {
            let message = serde_json::from_slice::<ErrorMessage>(&body)
                .map_or_else(|_| status.to_string(), |it| it.message);
            return Err(if status == StatusCode::SERVICE_UNAVAILABLE {
                ConnectFailure::Busy(message)
            } else {
                ConnectFailure::Refused(message)
            });
        }
        let me = serde_json::from_slice(&body).map_err(|error| busy(&error))?;
        Ok((parts.map_err(|error| busy(&error))?.io.into_inner(), me))
    }
}

impl std::fmt::Debug for Managers {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "Managers({:?})", self.access)
    }
}
