//! The entry point of the client: all registries, with their connections and settings.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use reqwest::Method;
use reqwest::header::{AUTHORIZATION, HeaderMap};

use crate::access::{Challenge, Login, fetch};
use crate::remote_repository::RemoteRepository;
use crate::server::{
    Address, DOCKER_HUB, FailedAttempt, Insecure, LONGEST_ABSENCE, Payload, RegistryRequest, Remote, Target,
    Transport, refusal,
};
use crate::{Credentials, Error, Repository, Settings};

/// Other names of Docker Hub, which appear in Docker's configuration and in old image names.
const DOCKER_HUB_NAMES: &[&str] = &["", "docker.io", "index.docker.io", "registry-1.docker.io"];

/// All registries, with their connections and tokens. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Registries {
    /// Replaced as a whole when the settings change. Transfers that run keep what they began with.
    inner: Arc<Mutex<Arc<Inner>>>,
}

#[derive(Debug)]
struct Inner {
    mirrors: Vec<Arc<Remote>>,
    insecure: Insecure,
    certificates: Vec<PathBuf>,
    /// The address of Docker Hub, and how long a registry may be unreachable. Tests change both.
    docker_hub: Address,
    absence: Duration,
    remotes: Mutex<BTreeMap<String, Arc<Remote>>>,
}

impl Registries {
    /// Creates a client. This does not contact any registry.
    ///
    /// # Errors
    /// When a setting is malformed. The error names it.
    pub fn new(settings: Settings) -> Result<Self, Error> {
        let insecure = Insecure::new(&settings.insecure)?;
        Self::with(settings, insecure, Address::of_domain(DOCKER_HUB), LONGEST_ABSENCE)
    }

    pub(crate) fn with(
        settings: Settings,
        insecure: Insecure,
        docker_hub: Address,
        absence: Duration,
    ) -> Result<Self, Error> {
        let inner = Inner::new(settings, insecure, docker_hub, absence)?;
        Ok(Self { inner: Arc::new(Mutex::new(Arc::new(inner))) })
    }

    /// Uses other settings from now on, for all clones.
    ///
    /// # Errors
    /// When a setting is malformed. The error names it, and nothing has changed.
    pub fn change(&self, settings: Settings) -> Result<(), Error> {
        let insecure = Insecure::new(&settings.insecure)?;
        let before = self.inner();
        let inner = Inner::new(settings, insecure, before.docker_hub.clone(), before.absence)?;
        *self.inner.lock() = Arc::new(inner);
        Ok(())
    }

    fn inner(&self) -> Arc<Inner> {
        Arc::clone(&self.inner.lock())
    }

    /// Checks credentials with a registry. Some registries return an identity token, which then replaces the
    /// password.
    ///
    /// # Errors
    /// When the registry does not accept the credentials or cannot be reached.
    pub async fn log_in(&self, domain: &str, credentials: &Credentials) -> Result<Option<String>, Error> {
        let remote = self.inner().remote(domain);
        let mut retry_policy = remote.retry_policy();
        loop {
            let failed = match log_in(&remote, credentials).await {
                Ok(token) => return Ok(token),
                Err(failed) => failed,
            };
            remote.forget_after(&failed.error).await;
            match retry_policy.wait(&failed) {
                Some(wait) => tokio::time::sleep(wait).await,
                None => return Err(failed.error),
            }
        }
    }

    /// Connections to a server that is no registry, with the settings that registries on its host have.
    pub(crate) async fn transport(&self, address: Address) -> Result<Transport, FailedAttempt> {
        let inner = self.inner();
        Transport::open(&address, &inner.insecure, &inner.certificates).await
    }

    /// A repository, such as `library/nginx` of `docker.io`. This does not contact the registry.
    pub fn repository(&self, domain: &str, path: &str, credentials: Option<Credentials>) -> Repository {
        let is_hub = DOCKER_HUB_NAMES.contains(&domain);
        let name = format!("{}/{path}", if is_hub { DOCKER_HUB } else { domain });
        let remote_repository = |remote: Arc<Remote>, login| RemoteRepository {
            remote,
            name: name.clone(),
            path: path.to_owned(),
            login,
        };
        let inner = self.inner();
        let mirrors = if is_hub { inner.mirrors.as_slice() } else { &[] };
        // Credentials for Docker Hub must not be sent to mirrors.
        let mirrors =
            mirrors.iter().map(|mirror| remote_repository(Arc::clone(mirror), Login::anonymous())).collect();
        let login = Login::new(credentials.unwrap_or_default());
        Repository::new(mirrors, remote_repository(inner.remote(domain), login))
    }
}

impl Inner {
    fn new(
        settings: Settings,
        insecure: Insecure,
        docker_hub: Address,
        absence: Duration,
    ) -> Result<Self, Error> {
        let Settings { mirrors, certificates, .. } = settings;
        let mirror = |url: &String| {
            let address = Address::of_mirror(url)?;
            Ok(Arc::new(Remote::new(address, insecure.clone(), certificates.clone(), absence)))
        };
        let mirrors = mirrors.iter().map(mirror).collect::<Result<_, Error>>()?;
        Ok(Self { mirrors, insecure, certificates, docker_hub, absence, remotes: Mutex::default() })
    }

    fn remote(&self, domain: &str) -> Arc<Remote> {
        let is_hub = DOCKER_HUB_NAMES.contains(&domain);
        let address = if is_hub { self.docker_hub.clone() } else { Address::of_domain(domain) };
        let mut remotes = self.remotes.lock();
        let make = || {
            Arc::new(Remote::new(
                address.clone(),
                self.insecure.clone(),
                self.certificates.clone(),
                self.absence,
            ))
        };
        Arc::clone(remotes.entry(address.name.clone()).or_insert_with(make))
    }
}

/// Requests the API version, which needs a login but no other permission.
async fn log_in(remote: &Remote, credentials: &Credentials) -> Result<Option<String>, FailedAttempt> {
    let transport = remote.transport().await?;
    let ask = RegistryRequest {
        what: format!("user {}", credentials.username),
        method: Method::GET,
        target: Target::Path(String::new()),
        headers: HeaderMap::new(),
        payload: Payload::Nothing,
        login: Login::new(credentials.clone()),
        scopes: Vec::new(),
    };
    let first = transport.send(transport.client.get(transport.base.clone())).await?;
    let (header, token) = match Challenge::of(first.headers()).filter(|_| transport.is_own(first.url())) {
        _ if first.status().is_success() => return Ok(None),
        Some(Challenge::Basic) => (ask.login.basic(), None),
        Some(Challenge::Bearer { realm, service, .. }) => {
            let token = fetch(&transport, (&realm, &service), &ask, &[], true).await?;
            (Some(token.header), token.identity_token)
        }
        None => return Err(refusal(&transport.name, &ask.what, first).await),
    };
    let mut request = transport.client.get(transport.base.clone());
    if let Some(header) = header {
        request = request.header(AUTHORIZATION, header);
    }
    let second = transport.send(request).await?;
    if second.status().is_success() {
        return Ok(token);
    }
    Err(refusal(&transport.name, &ask.what, second).await)
}
