//! Reaches a swarm through another manager when the host of its context does not answer.
//!
//! A manager shows the id of its swarm, and that it has a quorum, before anything else is sent. ssh asks no questions for a stand-in, so
//! it accepts no unknown host key.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use http::{Method, StatusCode, header};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use skep_rest::{Info, Node, SwarmInfo};
use tokio::time::{Instant, sleep, timeout_at};

use crate::body::Body;
use crate::connection::request_to_daemon;
use crate::connections::{Connections, SendError};
use crate::contexts::Context;
use crate::endpoint::Endpoint;
use crate::{Failure, TlsMaterial};

/// How long a host may take to answer before the others are tried as well.
const HEAD_START: Duration = Duration::from_secs(2);
/// How long a better host is awaited once a daemon has answered that cannot speak for the swarm.
const BETTER_HOST_WAIT: Duration = Duration::from_secs(4);
/// How long a command about the context's host waits for it, before it asks the managers whether it is gone.
const OWN_HOST_WAIT: Duration = Duration::from_secs(8);
/// Time between two such questions.
const POLL_PERIOD: Duration = Duration::from_millis(500);
/// The least time between two logins to a stand-in that has failed. Firewalls ban those who try too often.
const LOGIN_PAUSE: Duration = Duration::from_secs(10);
/// The most stand-ins that are tried: no swarm should have more managers.
const STAND_INS_MAX: usize = 7;
/// The position of the context's own host.
const OWN: usize = 0;

/// What a command is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The context's own host. No other one may stand in for it.
    Host,
    Swarm,
}

#[derive(Debug)]
pub(crate) struct SshManagers {
    context: String,
    /// Empty in a context that version 0.5.0 has written, and after a change of its host.
    swarm_id: String,
    pub(crate) scope: Scope,
    hosts: Vec<SshHost>,
    warn: fn(&str),
    state: Mutex<Choice>,
    /// Calls that run side by side share one search.
    searching: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
struct SshHost {
    node_id: String,
    address: String,
    connections: Connections,
    last_failure: Mutex<Option<(Instant, String)>>,
}

enum Verdict {
    Usable(Box<SwarmInfo>),
    /// A node that cannot speak for the swarm. It still runs `doctor`, and explains its own state best.
    LastResort(String),
    Useless(String),
}

#[derive(Debug, Default)]
struct Choice {
    /// The position of the host in use, or of the one to try first.
    current: usize,
    /// Whether the last search has found one.
    is_found: bool,
    /// Whether a call has failed since then.
    is_in_doubt: bool,
    /// How often the client has left a manager.
    moves: u64,
    /// What the manager in use has said.
    swarm: Option<SwarmInfo>,
    /// Whether the command has begun a swarm on the context's host.
    has_begun_swarm: bool,
    /// Whether that host answers for its containers while another stands in; none until it is asked.
    has_own_containers: Option<bool>,
    /// Whether the last exec instance was made in one of those.
    is_exec_on_own_host: bool,
}

impl SshManagers {
    /// None unless the context's host is one of the nodes that it knows: a user may have pointed it to another swarm.
    pub(crate) fn of(
        name: &str,
        context: &Context,
        own: &Connections,
        scope: Scope,
        warn: fn(&str),
    ) -> Option<Self> {
        let destination = context.host.strip_prefix("ssh://")?;
        let mut nodes = Vec::from_iter(&context.nodes);
        nodes.sort_by_key(|(id, place)| (!context.managers.contains(id), *place));
        let (own_id, _) = nodes.iter().find(|(_, place)| *place == destination)?;
        let host = |id: &str, address, connections| SshHost {
            node_id: id.to_owned(),
            address,
            connections,
            last_failure: Mutex::default(),
        };
        let mut hosts = vec![host(own_id, context.host.clone(), own.clone())];
        let stand_ins = if context.is_unverified { 0 } else { STAND_INS_MAX };
        for (id, place) in nodes.iter().filter(|(_, place)| *place != destination).take(stand_ins) {
            let address = format!("ssh://{place}");
            let endpoint = Endpoint::parse(&address, &TlsMaterial::default()).ok()?.without_questions();
            hosts.push(host(id, address, Connections::new(endpoint)));
        }
        let current = match scope {
            Scope::Host => OWN,
            Scope::Swarm => {
                hosts.iter().position(|host| context.managers.contains(&host.node_id)).unwrap_or(OWN)
            }
        };
        Some(Self {
            context: name.to_owned(),
            swarm_id: context.swarm_id.clone(),
            scope,
            hosts,
            warn,
            state: Mutex::new(Choice { current, ..Choice::default() }),
            searching: tokio::sync::Mutex::default(),
        })
    }

    /// The address of the manager in use, unless that is the context's own host.
    pub(crate) fn stand_in(&self) -> Option<&str> {
        let current = self.state.lock().current;
        (current != OWN).then(|| self.hosts[current].address.as_str())
    }

    pub(crate) fn moves(&self) -> u64 {
        self.state.lock().moves
    }

    pub(crate) fn own_node_id(&self) -> &str {
        &self.hosts[OWN].node_id
    }

    /// Notes in the context what this command has learned of its swarm.
    pub(crate) fn update(&self, context: &mut Context) {
        let state = self.state.lock();
        if state.has_begun_swarm {
            context.forget_swarm();
        } else if let Some(swarm) = state.swarm.clone() {
            (context.swarm_id, context.is_unverified) = (swarm.cluster.unwrap_or_default().id, false);
            context.managers =
                swarm.remote_managers.into_iter().flatten().map(|manager| manager.node_id).collect();
        }
    }

    /// Whether the last search has found a host, so that another search may be worth its time.
    pub(crate) fn is_found(&self) -> bool {
        self.state.lock().is_found
    }

    pub(crate) fn note_failed_call(&self) {
        self.state.lock().is_in_doubt = true;
    }

    pub(crate) fn note_success(&self, method: &Method, path: &str) {
        self.state.lock().has_begun_swarm |= Subject::of(method, path) == Subject::NewSwarm;
    }

    /// Where this call is to be sent.
    pub(crate) async fn route(&self, method: &Method, path: &str) -> Result<&Connections, Failure> {
        let _turn = self.searching.lock().await;
        if !self.is_connected() {
            let found = match self.scope {
                Scope::Host => self.reach_own_host(OWN_HOST_WAIT).await,
                Scope::Swarm => self.find_manager().await,
            };
            let mut state = self.state.lock();
            (state.is_found, state.is_in_doubt) = (found.is_ok(), false);
            found.map_err(|reason| Failure::Unreachable { host: self.hosts[OWN].address.clone(), reason })?;
        }
        let (current, subject) = (self.state.lock().current, Subject::of(method, path));
        let position = match subject {
            _ if current == OWN => OWN,
            Subject::Exec if self.state.lock().is_exec_on_own_host => OWN,
            Subject::Exec | Subject::Swarm => current,
            Subject::Host | Subject::NewSwarm => self.own_host_beside_stand_in().await?,
        };
        if path.ends_with("/exec") {
            self.state.lock().is_exec_on_own_host = position == OWN;
        }
        Ok(&self.hosts[position].connections)
    }

    /// A name means a container before it means a service, so the host is asked as long as it lives.
    async fn own_host_beside_stand_in(&self) -> Result<usize, Failure> {
        if self.state.lock().has_own_containers.is_none() {
            let answers = self.reach_own_host(HEAD_START).await.is_ok();
            self.state.lock().has_own_containers = Some(answers);
        }
        if self.state.lock().has_own_containers == Some(true) {
            return Ok(OWN);
        }
        let own = &self.hosts[OWN].address;
        Err(Failure::daemon(
            404,
            format!("nothing of that name is in the swarm, and {own} cannot be asked for its containers"),
        ))
    }

    fn is_connected(&self) -> bool {
        let state = self.state.lock();
        state.is_found && !state.is_in_doubt && self.hosts[state.current].connections.has_open()
    }

    /// Waits for the context's host as long as ssh does, unless the managers know that it is gone.
    async fn reach_own_host(&self, patience: Duration) -> Result<(), String> {
        let (own, name) = (&self.hosts[OWN], &self.context);
        let ask = |position: usize| async move {
            sleep(patience).await;
            self.greet(position, "/info")
                .await
                .ok()
                .filter(|swarm| self.objection(position, swarm).is_none())?;
            let path = format!("/nodes/{}", own.node_id);
            while self.hosts[position]
                .get::<Node>(&path)
                .await
                .ok()?
                .is_some_and(|node| node.status.state != "down")
            {
                sleep(POLL_PERIOD).await;
            }
            Some(position)
        };
        let asked = FuturesUnordered::from_iter((OWN + 1..self.hosts.len()).map(ask));
        let mut witnesses = asked.filter_map(std::future::ready);
        let (reason, other) = tokio::select! {
            greeted = self.greet(OWN, "/info") => match greeted {
                Ok(swarm) if self.is_in_other_swarm(&swarm) => ("it is no longer the node that this context knows, and may be in another swarm".to_owned(), OWN + 1),
                Ok(_) => return Ok(()),
                Err(reason) if self.hosts.len() == 1 => return Err(reason),
                Err(reason) => (reason, OWN + 1),
            },
            Some(witness) = witnesses.next() => ("it does not answer, and its node is down or removed".to_owned(), witness),
        };
        Err(format!(
            "{reason}\nThis command is about that host alone. Name it or another with --host, or change that of the context:\n  \
             skep context update {name} --docker host={}",
            self.hosts.get(other).unwrap_or(own).address
        ))
    }

    /// Tries the host in use, and all others as soon as that has failed or takes long.
    async fn find_manager(&self) -> Result<(), String> {
        let first = self.state.lock().current;
        let examine = |position: usize| async move { (position, self.examine(position).await) };
        let mut others = (0..self.hosts.len()).filter(|position| *position != first).map(examine);
        let mut trials = FuturesUnordered::from_iter([examine(first)]);
        let mut reasons = vec!["it does not answer".to_owned(); self.hosts.len()];
        let (mut deadline, mut last_resorts) = (Instant::now() + HEAD_START, Vec::new());
        loop {
            match timeout_at(deadline, trials.next()).await {
                Ok(Some((position, Verdict::Usable(swarm)))) => {
                    self.choose(position, Some(*swarm), &reasons[first]);
                    return Ok(());
                }
                Ok(Some((position, Verdict::LastResort(reason)))) => {
                    reasons[position] = reason;
                    last_resorts.push(position);
                }
                Ok(Some((position, Verdict::Useless(reason)))) => reasons[position] = reason,
                Err(_) if last_resorts.is_empty() => {}
                Ok(None) | Err(_) => break,
            }
            trials.extend(&mut others);
            deadline = Instant::now() + BETTER_HOST_WAIT;
        }
        if let Some(position) = last_resorts.into_iter().min() {
            self.choose(position, None, &reasons[first]);
            return Ok(());
        }
        let advice = format!(
            "\nTo use another host or swarm: skep context update {} --docker host=ssh://HOST",
            self.context
        );
        if self.hosts.len() == 1 {
            return Err(reasons.concat() + &advice);
        }
        let lines = self
            .hosts
            .iter()
            .zip(&reasons)
            .skip(1)
            .map(|(host, reason)| format!("\n  {}: {reason}", host.address));
        Err(format!("{}\nNo other manager can be used:{}{advice}", reasons[OWN], String::from_iter(lines)))
    }

    async fn examine(&self, position: usize) -> Verdict {
        let swarm = match self.greet(position, "/info?quorum=1").await {
            Ok(swarm) => swarm,
            Err(reason) => return Verdict::Useless(reason),
        };
        if let Some(objection) = self.objection(position, &swarm) {
            // A host that has left the swarm must not get its deployments, nor begin a new one for them.
            let is_own_node = position == OWN
                && (swarm.node_id == self.hosts[OWN].node_id || swarm.local_node_state == "locked");
            let is_only_host = self.hosts.len() == 1 && !self.is_in_other_swarm(&swarm);
            return if is_own_node || is_only_host {
                Verdict::LastResort(objection)
            } else {
                Verdict::Useless(objection)
            };
        }
        let has_quorum = match swarm.has_quorum {
            Some(answer) => answer,
            // A daemon of 0.6.0 does not say.
            None => {
                swarm.managers <= 1
                    || self.hosts[position].get::<Node>(&format!("/nodes/{}", swarm.node_id)).await.is_ok()
            }
        };
        if !has_quorum {
            return Verdict::LastResort("it has no quorum".into());
        }
        Verdict::Usable(Box::new(swarm))
    }

    fn choose(&self, position: usize, swarm: Option<SwarmInfo>, reason: &str) {
        let mut state = self.state.lock();
        if state.current != position {
            let (left, next) = (&self.hosts[state.current].address, &self.hosts[position].address);
            (self.warn)(&format!("Warning: using {next} in place of {left}: {reason}"));
            state.moves += u64::from(state.swarm.is_some());
        }
        (state.current, state.swarm) = (position, swarm);
    }

    async fn greet(&self, position: usize, path: &str) -> Result<SwarmInfo, String> {
        let host = &self.hosts[position];
        let last_failure = host.last_failure.lock().clone();
        if let Some((_, reason)) =
            last_failure.filter(|(at, _)| position != OWN && at.elapsed() < LOGIN_PAUSE)
        {
            return Err(reason);
        }
        match host.get::<Info>(path).await {
            Ok(info) => Ok(info.unwrap_or_default().swarm),
            Err(reason) => {
                *host.last_failure.lock() = Some((Instant::now(), reason.clone()));
                Err(reason)
            }
        }
    }

    /// Of the context's own host. A worker does not name its swarm, but it has a new node id there.
    fn is_in_other_swarm(&self, swarm: &SwarmInfo) -> bool {
        let is_other = match &swarm.cluster {
            Some(cluster) => cluster.id != self.swarm_id,
            None => !swarm.node_id.is_empty() && swarm.node_id != self.hosts[OWN].node_id,
        };
        is_other && !self.swarm_id.is_empty()
    }

    /// Why the daemon cannot speak for the context's swarm.
    fn objection(&self, position: usize, swarm: &SwarmInfo) -> Option<String> {
        let Some(cluster) = &swarm.cluster else {
            return Some(match swarm.local_node_state.as_str() {
                "active" => "it is a worker".to_owned(),
                state => format!("its state in the swarm is {state}"),
            });
        };
        // Without the swarm's id, the context's own host says which swarm is meant. A node keeps its id only while it stays in a swarm.
        let is_same_swarm = match self.swarm_id.as_str() {
            "" => position == OWN || swarm.node_id == self.hosts[position].node_id,
            id => cluster.id == id,
        };
        (!is_same_swarm).then(|| "it belongs to another swarm".to_owned())
    }
}

impl SshHost {
    /// None if there is no such object.
    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<Option<T>, String> {
        let request = request_to_daemon(&Method::GET, path).header(header::CACHE_CONTROL, "no-cache");
        let request = request.body(Body::default());
        let response = match self.connections.send(request.map_err(|error| error.to_string())?).await {
            Ok(response) => response,
            Err(SendError::Unreachable(error)) => return Err(error.to_string()),
            Err(SendError::Broken(reason) | SendError::TlsAlert(reason)) => return Err(reason),
        };
        let status = response.status();
        let body = response.into_body().collect().await.map_err(|error| error.to_string())?.to_bytes();
        match status {
            StatusCode::OK => serde_json::from_slice(&body).map_err(|error| error.to_string()),
            StatusCode::NOT_FOUND => Ok(None),
            _ => Err(String::from_utf8_lossy(&body).into_owned()),
        }
    }
}

/// What a call is about.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Swarm,
    /// It names a container, or changes something else that each host has for itself.
    Host,
    /// It begins a swarm on the host.
    NewSwarm,
    /// An exec instance, which only the daemon that has made it knows.
    Exec,
}

impl Subject {
    /// The path begins with the API's version.
    fn of(method: &Method, path: &str) -> Self {
        let mut parts = path.split(['/', '?']).skip(2);
        match (parts.next().unwrap_or_default(), parts.next().unwrap_or_default()) {
            ("swarm", "init" | "restore") => Self::NewSwarm,
            ("exec", _) => Self::Exec,
            ("containers", _) | ("swarm", "join" | "leave" | "unlock") | ("build", "prune") => Self::Host,
            // A deployment pulls images.
            ("images", "create") => Self::Swarm,
            ("volumes" | "images" | "networks" | "system" | "commit", _) if !method.is_safe() => Self::Host,
            _ => Self::Swarm,
        }
    }
}

#[cfg(test)]
#[path = "ssh_managers_test.rs"]
mod tests;
