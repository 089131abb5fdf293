//! The steps for one name: check it, order its certificate, or remove that.

use std::sync::Arc;
use std::time::Duration;

use skep_identity::web;
use skep_model::{
    AcmeOrder, Certificate, CertificateRequest, Change, Cluster, Content, HttpKeys, ObjectKey, Timestamp,
    Transaction,
};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::schedule::{due_at, failed, renew_at, server_for, within};
use super::{Acme, AcmeAccount, AcmeError};
use crate::routes::Proxies;

/// The shortest and the longest time between two checks of a name.
const CHECK_SOON: Duration = Duration::from_secs(60);
const CHECK_LATE: Duration = Duration::from_secs(3_600);
/// How long a challenge waits for nodes that do not confirm it.
const CONFIRMATION_WAIT: Duration = Duration::from_secs(15);
/// The pause after the store could not be written.
const WRITE_PAUSE: Duration = Duration::from_secs(1);

/// An open account, with the settings that it was opened for.
type Opened = (String, Arc<dyn AcmeAccount>);

pub(super) struct Issuing<'a> {
    pub(super) env: &'a Env,
    pub(super) writer: &'a StoreWriter,
    pub(super) proxies: &'a Proxies,
    pub(super) acme: &'a dyn Acme,
    /// It is locked while one is made, so that there is only one.
    pub(super) account: tokio::sync::Mutex<Option<Opened>>,
}

impl From<WriteError> for AcmeError {
    fn from(error: WriteError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

impl Issuing<'_> {
    /// Does what is due for a name. If it was checked, returns the time until the next check.
    pub(super) async fn keep_valid(&self, name: &str, is_checked: bool) -> Option<Duration> {
        match self.steps(name, is_checked).await {
            Ok(again) => again,
            Err(error) => {
                tracing::warn!(name, %error, "cannot store the state of a certificate");
                self.env.sleep(WRITE_PAUSE).await;
                None
            }
        }
    }

    async fn steps(&self, name: &str, is_checked: bool) -> Result<Option<Duration>, WriteError> {
        let (is_needed, server) = {
            let view = self.writer.view();
            (view.needs_certificate(name), server_for(&view, name).to_owned())
        };
        if !is_needed {
            return self.writer.change(|view| Ok((removed(view, name), None))).await;
        }
        let again =
            if is_checked || server.is_empty() { None } else { Some(self.check(name, &server).await?) };
        let known = self.stored(name);
        if due_at(&known, &server) > self.env.now() {
            return Ok(again);
        }
        let issued = if server.is_empty() { self.sign(name).await } else { self.order(known, &server).await };
        let read =
            issued.and_then(|bundle| Ok((web::read(bundle.as_bytes()).map_err(AcmeError::Refused)?, bundle)));
        let now = self.env.now();
        match &read {
            Ok(_) => tracing::info!(name, server, "got a certificate"),
            Err(error) => tracing::warn!(name, server, %error, "cannot get a certificate"),
        }
        if matches!(read, Err(AcmeError::NoAccount(_))) {
            *self.account.lock().await = None;
            change_keys(self.writer, |keys| keys.account_of.clear()).await?;
        }
        self.change(name, |it| match &read {
            Ok((leaf, bundle)) => {
                (it.bundle, it.issuer) = (Content(bundle.clone().into_bytes()), server.clone());
                (it.expires_at, it.renew_at, it.request) =
                    (leaf.expires_at, renew_at(leaf, now), CertificateRequest::default());
            }
            Err(error) => it.request = failed(request_at(it, &server), error, now),
        })
        .await?;
        Ok(Some(CHECK_SOON))
    }

    /// Looks the name up, and asks the server when to renew. Returns the time until the next check.
    async fn check(&self, name: &str, server: &str) -> Result<Duration, WriteError> {
        let mut addresses: Vec<String> =
            self.acme.look_up(name).await.iter().map(ToString::to_string).collect();
        addresses.sort();
        addresses.dedup();
        let known = self.stored(name);
        let asking = async { self.account().await?.renewal_window(&known.bundle).await };
        let window = if known.issuer == server { asking.await.ok().flatten() } else { None };
        let lot = self.env.random().fraction();
        self.change(name, |it| {
            // A corrected record need not wait for the back-off. One that changes all the time must.
            let is_corrected = it.looked_up
                && !addresses.is_empty()
                && !addresses.iter().any(|new| it.addresses.contains(new));
            if is_corrected && !it.request.is_limited && it.request.failures < 5 {
                it.request.retry_at = Timestamp::NEVER;
            }
            (it.looked_up, it.addresses) = (true, addresses.clone());
            it.renew_at = window.as_ref().map_or(it.renew_at, |window| within(window, it.renew_at, lot));
        })
        .await?;
        let is_well = known.request.failures == 0 && !addresses.is_empty();
        Ok(if is_well {
            window.map_or(CHECK_LATE, |window| window.again.clamp(CHECK_SOON, CHECK_LATE))
        } else {
            CHECK_SOON
        })
    }

    async fn sign(&self, name: &str) -> Result<String, AcmeError> {
        let (cluster, root) = web_root(self.env, self.writer).await.map_err(AcmeError::Unavailable)?;
        web::issue(cluster, &root, name, self.env.now())
            .map_err(|error| AcmeError::Refused(error.to_string()))
    }

    /// Places an order, or goes on with the stored one. Returns the bundle.
    async fn order(&self, known: Certificate, server: &str) -> Result<String, AcmeError> {
        let (name, account) = (&known.name, self.account().await?);
        let store = |order: AcmeOrder| {
            self.change(name, move |it| {
                it.request = CertificateRequest { order: Some(order.clone()), ..request_at(it, server) }
            })
        };
        let mut order = request_at(&known, server).order.unwrap_or_default();
        if order.url.is_empty() {
            let key = web::new_key().map_err(|error| AcmeError::Unavailable(error.to_string()))?;
            let url = account.order(name, Some(&known.bundle).filter(|_| known.issuer == server)).await?;
            order = AcmeOrder { url, key: Content(key.into_bytes()), ..order };
            store(order.clone()).await?;
        }
        if let Some(challenge) = account.challenge(&order.url).await? {
            (order.token, order.answer) = challenge;
            store(order.clone()).await?;
            self.until_all_answer().await;
        }
        let chain = account.complete(name, &order).await?;
        Ok(format!("{}\n{}", chain.trim_end(), String::from_utf8_lossy(&order.key.0)))
    }

    /// The authority may ask any node, and from several places.
    async fn until_all_answer(&self) {
        self.proxies.refresh(&self.writer.view());
        let version = self.proxies.table.read(|table| table.version);
        let confirmed = async {
            let mut seen = self.proxies.confirmed.get_versioned().0;
            while !self.proxies.all_serve(&self.writer.view(), version) {
                seen = self.proxies.confirmed.changed(seen).await.0;
            }
        };
        if self.env.timeout(CONFIRMATION_WAIT, confirmed).await.is_err() {
            tracing::warn!("not all nodes have confirmed an ACME challenge; it is tried anyway");
        }
    }

    async fn account(&self) -> Result<Arc<dyn AcmeAccount>, AcmeError> {
        let mut opened = self.account.lock().await;
        let cluster =
            self.writer.view().cluster().cloned().ok_or_else(|| AcmeError::Unavailable(NO_SWARM.into()))?;
        let (spec, mut keys) = (&cluster.spec, cluster.http_keys.clone().unwrap_or_default());
        let wanted = format!("{} {}", spec.acme_server(), spec.acme_email);
        let settings = format!("{wanted} {}", spec.acme_roots);
        if let Some((_, account)) = opened.as_ref().filter(|opened| opened.0 == settings) {
            return Ok(Arc::clone(account));
        }
        if keys.account_of != wanted {
            keys.account = self.acme.register(spec).await?;
            change_keys(self.writer, |new| {
                (new.account, new.account_of) = (keys.account.clone(), wanted.clone())
            })
            .await?;
        }
        let account = Arc::from(self.acme.open(spec, &keys.account).await?);
        Ok(Arc::clone(&opened.insert((settings, account)).1))
    }

    fn stored(&self, name: &str) -> Certificate {
        self.writer
            .view()
            .certificate(name)
            .map_or_else(|| Certificate::new(name), |known| Certificate::clone(known))
    }

    async fn change(&self, name: &str, change: impl Fn(&mut Certificate) + Sync) -> Result<(), WriteError> {
        let decide = |view: &View| {
            let known = view.certificate(name);
            let mut next = known.map_or_else(|| Certificate::new(name), |known| Certificate::clone(known));
            change(&mut next);
            let changes = match known {
                Some(known) if **known == next => Vec::new(),
                Some(_) => vec![Change::Update(next.into())],
                None => vec![Change::Create(next.into())],
            };
            Ok((Transaction { changes }, ()))
        };
        self.writer.change(decide).await
    }
}

const NO_SWARM: &str = "this manager has not read the swarm's state yet";

/// The swarm's id, and the bundle of its authority for private names. That is made if there is none.
pub(crate) async fn web_root(
    env: &Env,
    writer: &StoreWriter,
) -> Result<(skep_model::ClusterId, String), String> {
    loop {
        let cluster = writer.view().cluster().cloned().ok_or(NO_SWARM)?;
        if let Some(keys) = cluster.http_keys.as_ref().filter(|keys| !keys.root.0.is_empty()) {
            return Ok((cluster.id, String::from_utf8_lossy(&keys.root.0).into_owned()));
        }
        let root = web::new_root(cluster.id, env.now()).map_err(|error| error.to_string())?;
        let first = |keys: &mut HttpKeys| {
            if keys.root.0.is_empty() {
                keys.root = Content(root.clone().into_bytes());
            }
        };
        change_keys(writer, first).await.map_err(|error| error.to_string())?;
    }
}

async fn change_keys(writer: &StoreWriter, change: impl Fn(&mut HttpKeys) + Sync) -> Result<(), WriteError> {
    let changed = |known: &Arc<Cluster>| {
        let mut next = Cluster::clone(known);
        change(next.http_keys.get_or_insert_default());
        (next != **known).then(|| Change::Update(next.into()))
    };
    writer
        .change(|view| {
            Ok((Transaction { changes: view.cluster().and_then(changed).into_iter().collect() }, ()))
        })
        .await
}

/// The attempts at this server. Those at another one do not count.
fn request_at(certificate: &Certificate, server: &str) -> CertificateRequest {
    let own = Some(&certificate.request).filter(|request| request.server == server).cloned();
    own.unwrap_or_else(|| CertificateRequest { server: server.to_owned(), ..CertificateRequest::default() })
}

fn removed(view: &View, name: &str) -> Transaction {
    let unused = view.certificate(name).filter(|_| !view.needs_certificate(name));
    let change =
        unused.map(|it| Change::Remove { key: ObjectKey::Certificate(it.id), version: it.meta.version });
    Transaction { changes: change.into_iter().collect() }
}
