//! What a client does differently when it talks to any manager of a swarm: with a token, a user's key, or over ssh.

use std::sync::Arc;
use std::time::Duration;

use skep_access::Access;
use skep_model::deadlines;
use skep_model::limits::CLUSTER_PORT_DEFAULT;
use tokio::time::Instant;

use crate::address::host_and_port;
use crate::endpoint::Endpoint;
use crate::failure::Failure;
use crate::managers::{Managers, SCHEME};
use crate::{Client, Scope};

/// Time before a request is sent again.
const PAUSE: Duration = Duration::from_millis(200);
/// How often a command that only listens asks whether its credential still works.
const REFUSAL_LOOK: Duration = Duration::from_secs(2);

/// A manager's address, with the default port if it has none.
pub fn with_port(address: &str) -> String {
    match address.parse() {
        Ok(address) => std::net::SocketAddr::new(address, CLUSTER_PORT_DEFAULT).to_string(),
        Err(_) if !address.contains(':') || address.ends_with(']') => {
            format!("{address}:{CLUSTER_PORT_DEFAULT}")
        }
        Err(_) => address.to_owned(),
    }
}

impl Client {
    /// `host` replaces the addresses of the managers, as `swarm://host:port,host:port`.
    pub fn for_swarm(
        mut access: Access,
        invitation: Option<Access>,
        host: Option<&str>,
        debug: bool,
    ) -> Result<Self, Failure> {
        if let Some(host) = host {
            access.managers =
                host.strip_prefix(SCHEME).unwrap_or_default().split(',').map(with_port).collect();
            if access.managers.iter().any(|address| host_and_port(address).is_none()) {
                return Err(Failure::Invalid(format!(
                    "'{host}' is not a list of managers: use {SCHEME}host[:port][,host[:port]]"
                )));
            }
        }
        let host = format!("{SCHEME}{}", access.managers.join(","));
        Ok(Self::of(host, Endpoint::Swarm(Arc::new(Managers::new(access, invitation)?)), debug))
    }

    pub fn is_swarm(&self) -> bool {
        self.connections.endpoint.managers().is_some()
    }

    /// The address of the manager in use; empty if the client talks to one daemon.
    pub fn manager(&self) -> String {
        self.connections.endpoint.managers().map(|managers| managers.current()).unwrap_or_default()
    }

    /// Whether it goes on with another manager when one is lost.
    pub fn can_fail_over(&self) -> bool {
        self.is_swarm() || self.ssh_managers.as_ref().is_some_and(|managers| managers.scope == Scope::Swarm)
    }

    /// [`Self::host`], or the address of the manager that stands in for that.
    pub fn host_in_use(&self) -> &str {
        self.ssh_managers.as_ref().and_then(|managers| managers.stand_in()).unwrap_or(self.host())
    }

    /// The node of the context's host, if another manager stands in for that.
    pub fn replaced_node_id(&self) -> Option<&str> {
        let managers = self.ssh_managers.as_ref()?;
        managers.stand_in().and(Some(managers.own_node_id()))
    }

    /// How often it has left a manager for another.
    pub fn moves(&self) -> u64 {
        self.ssh_managers.as_ref().map_or_else(|| self.connections.moves(), |managers| managers.moves())
    }

    /// Whether the caller has less than all rights. Commands then leave out their extras that look at the host, which
    /// would only be refused and recorded.
    pub async fn is_confined(&self) -> bool {
        let Some(managers) = self.connections.endpoint.managers() else { return false };
        if managers.me().is_none() && Box::pin(managers.connect()).await.is_err() {
            return true;
        }
        managers.me().is_none_or(|me| me.role != skep_model::Role::Admin.word() || !me.stacks.is_empty())
    }

    /// The caller's role. Without a token or a user's key, that is admin.
    pub async fn role(&self) -> Result<skep_model::Role, Failure> {
        let Some(managers) = self.connections.endpoint.managers() else { return Ok(skep_model::Role::Admin) };
        self.ping().await?;
        Ok(managers.me().and_then(|me| me.role.parse().ok()).unwrap_or_default())
    }

    /// Returns when the swarm no longer accepts the credential.
    pub async fn refused(&self) -> Failure {
        while self.is_swarm() {
            tokio::time::sleep(REFUSAL_LOOK).await;
            if let Err(failure @ Failure::Daemon { status: 401, .. }) = self.ping().await {
                return failure;
            }
        }
        std::future::pending().await
    }

    /// A stream that breaks does not say why. If the credential has ended or the manager is gone, that is the reason.
    pub async fn explained(&self, failure: Failure) -> Failure {
        if !self.is_swarm() || !matches!(failure, Failure::Operation { .. }) {
            return failure;
        }
        match tokio::time::timeout(REFUSAL_LOOK, self.ping()).await {
            Ok(Err(refused @ Failure::Daemon { status: 401, .. })) => refused,
            Ok(Ok(())) if self.moves() > 0 => Failure::operation(
                failure.to_string(),
                "the manager in use was lost. Another one answers, so run the command again",
            ),
            _ => failure,
        }
    }

    /// Many commands try a name on a node's own objects first. A role sees none of those, so they are not asked for.
    pub(crate) async fn hides(&self, method: &http::Method, path: &str) -> Option<Failure> {
        let path = path.split('?').next()?;
        let mut parts = path.split('/').skip(2);
        let (kind, name, call) = (parts.next()?, parts.next()?, parts.next());
        let is_of_node = match kind {
            "containers" => call.is_some(),
            // The name of an image may have slashes.
            "images" => call.is_some() && path.ends_with("/json"),
            "volumes" => method == http::Method::GET,
            _ => false,
        };
        (is_of_node && self.is_confined().await).then(|| {
            Failure::daemon(
                404,
                format!("no such object: {name}. Only an admin for all stacks sees a node's own {kind}"),
            )
        })
    }

    /// Whether another manager may do what has failed like this.
    pub fn may_go_on(&self, failure: &Failure) -> bool {
        // Over ssh, a manager without a quorum is believed at once.
        if let Some(managers) = &self.ssh_managers {
            return self.can_fail_over()
                && managers.is_found()
                && matches!(failure, Failure::Unreachable { .. });
        }
        self.is_swarm()
            && matches!(failure, Failure::Unreachable { .. } | Failure::Daemon { status: 503, .. })
    }

    /// Repeats a request that can be repeated, while a manager is lost or the swarm elects a leader.
    pub async fn again<T, F: Future<Output = Result<T, Failure>>>(
        &self,
        request: impl Fn() -> F,
    ) -> Result<T, Failure> {
        let deadline = Instant::now() + deadlines::CLIENT_PATIENCE;
        loop {
            match request().await {
                Err(failure) if self.may_go_on(&failure) && Instant::now() < deadline => {}
                outcome => return outcome,
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}
