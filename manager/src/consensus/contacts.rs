//! The way to the leader: a member knows several managers and asks one after the other until one can answer.

use std::fmt;
use std::io;
use std::time::Duration;

use skep_identity::{LiveIdentity, client_channel};
use skep_wire::WireError;
use thiserror::Error;
use tokio::net::TcpStream;
use tonic::Status;
use tonic::transport::Channel;

/// Time limit for connecting to a manager.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The managers that a member can ask, and the certificate that it shows them.
#[derive(Clone, Debug)]
pub struct Contacts {
    identity: LiveIdentity,
    managers: Vec<String>,
}

/// Why a manager did not help.
#[derive(Debug, Error)]
pub enum ContactError {
    /// It did not accept a connection in time.
    #[error("no answer")]
    Silent,
    /// It cannot be reached.
    #[error(transparent)]
    Unreachable(#[from] io::Error),
    /// It does not lead, or the call failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
    /// The connection to it failed during the call.
    #[error("{}", innermost(.0))]
    Lost(#[source] Status),
    /// Its answer lacks what was asked for.
    #[error("its answer is empty")]
    Empty,
    /// Its answer is not valid.
    #[error("its answer cannot be read: {0}")]
    Unreadable(#[from] WireError),
}

/// No manager leads or answers. Contains the reason for each of them, with its address.
#[derive(Debug, Error)]
pub struct NoLeader(Vec<(String, ContactError)>);

impl NoLeader {
    /// Whether managers answer but none leads, and none can have begun the call.
    pub(crate) fn is_election(&self) -> bool {
        let mut reached = self
            .0
            .iter()
            .filter(|(_, reason)| !matches!(reason, ContactError::Silent | ContactError::Unreachable(_)))
            .peekable();
        let refusal = super::status::not_leading();
        reached.peek().is_some()
            && reached.all(|(_, reason)| matches!(reason, ContactError::Refused(status) if status.message() == refusal.message()))
    }
}

impl fmt::Display for NoLeader {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return out.write_str("no manager is known");
        }
        let reasons: Vec<_> = self.0.iter().map(|(address, reason)| format!("{address}: {reason}")).collect();
        out.write_str(&reasons.join("; "))
    }
}

impl Contacts {
    /// The managers at these addresses (`host:port`), in the order in which they are asked.
    pub fn new(identity: LiveIdentity, managers: Vec<String>) -> Self {
        Self { identity, managers }
    }

    /// The same managers in reverse order. A node knows its own manager as the first one, and asks it last if
    /// it may be about to stop.
    #[must_use]
    pub fn own_last(mut self) -> Self {
        self.managers.reverse();
        self
    }

    /// The identity that the managers see.
    pub fn identity(&self) -> &LiveIdentity {
        &self.identity
    }

    /// Asks one manager after the other, by address, until one has an answer.
    ///
    /// # Errors
    /// What each manager said instead, in the same order.
    pub async fn ask<T, E, F>(&self, mut ask: impl FnMut(String) -> F) -> Result<T, Vec<E>>
    where
        F: Future<Output = Result<T, E>>,
    {
        let mut reasons = Vec::new();
        for address in &self.managers {
            match ask(address.clone()).await {
                Ok(answer) => return Ok(answer),
                Err(reason) => reasons.push(reason),
            }
        }
        Err(reasons)
    }

    /// Makes a call that only the leader answers.
    ///
    /// # Errors
    /// If no manager leads or answers.
    pub(crate) async fn ask_leader<T, F>(&self, mut call: impl FnMut(Channel) -> F) -> Result<T, NoLeader>
    where
        F: Future<Output = Result<T, ContactError>>,
    {
        let asked = self.ask(|address| {
            let answer = call(client_channel(&self.identity, address.clone()));
            async move {
                let answer = match reach(&address).await {
                    Ok(()) => answer.await,
                    Err(error) => Err(error),
                };
                answer.map_err(|reason| (address, reason))
            }
        });
        asked.await.map_err(NoLeader)
    }
}

/// The innermost message of an error, because `tcp connect error` alone does not help.
fn innermost(status: &Status) -> String {
    let mut text = status.message().to_owned();
    let mut cause = std::error::Error::source(status);
    while let Some(error) = cause {
        text = error.to_string();
        cause = error.source();
    }
    text
}

/// Checks that something listens there. A channel would try for longer and say less about the reason.
async fn reach(address: &str) -> Result<(), ContactError> {
    let connecting = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(address));
    connecting.await.map_err(|_| ContactError::Silent)??;
    Ok(())
}

#[cfg(test)]
mod tests {
    use skep_identity::{Authority, NodeIdentity, new_root};
    use skep_model::{ClusterId, NodeId, NodeRole};
    use skep_runtime::Env;

    use super::*;

    fn contacts(managers: &[&str]) -> Contacts {
        let now = Env::real().now();
        let root = new_root(now).unwrap();
        let (key_pem, request) = NodeIdentity::request().unwrap();
        let who = skep_identity::Subject {
            cluster: ClusterId::new(1),
            node: NodeId::new(2),
            role: NodeRole::Worker,
        };
        let signed = Authority::open(&root).unwrap().sign(&request, who, now, Duration::from_secs(3600));
        let identity = NodeIdentity {
            certificate_pem: signed.unwrap(),
            key_pem,
            root_pem: root.certificate_pem.clone(),
        };
        let managers = managers.iter().map(|address| (*address).to_owned()).collect();
        Contacts::new(LiveIdentity::new(identity).unwrap(), managers)
    }

    #[tokio::test]
    async fn managers_are_asked_until_one_answers() {
        let all = contacts(&["a", "b", "c"]);
        let b_or = |address: String| async move { if address == "b" { Ok(()) } else { Err(address) } };
        assert_eq!(all.ask(b_or).await, Ok(()));
        let nobody = |address: String| async move { Err::<(), _>(address) };
        assert_eq!(all.ask(nobody).await.unwrap_err(), ["a", "b", "c"]);
        assert_eq!(all.own_last().ask(nobody).await.unwrap_err(), ["c", "b", "a"]);
    }

    #[tokio::test]
    async fn each_manager_that_does_not_lead_is_named_with_its_reason() {
        let nobody = contacts(&[]).ask_leader(|_| async { Ok(()) }).await.unwrap_err();
        assert_eq!(nobody.to_string(), "no manager is known");
        let there = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = there.local_addr().unwrap().to_string();
        let follower = || async { Err::<(), _>(crate::consensus::status::not_leading().into()) };
        let refused = contacts(&[&address]).ask_leader(|_| follower()).await.unwrap_err();
        assert_eq!(refused.to_string(), format!("{address}: this manager does not lead the swarm"));
        let broken = || async { Err::<(), _>(Status::unavailable("transport error").into()) };
        let lost = contacts(&[&address]).ask_leader(|_| broken()).await.unwrap_err();
        assert_eq!([nobody, refused, lost].map(|error| error.is_election()), [false, true, false]);
    }
}
