//! The steps for one name: check it, get its certificate, or remove that.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_identity::web;
use skep_model::{
    AcmeOrder, Certificate, CertificateRequest, ChallengeRecord, Change, Cluster, ClusterSpec, Content,
    ObjectKey, Timestamp, Transaction, host_matches,
};
use skep_runtime::Env;
use skep_store::{StoreWriter, View, WriteError};

use super::accounts::Accounts;
use super::schedule::{due_at, failed, patience, renew_at, request_at, stale_records, within};
use super::source::{Rank, issuer_for, kept_until, own_secret, serving};
use super::{Acme, AcmeError, Challenge, web_root};
use crate::routes::Proxies;
use crate::routes::table::content;

/// The shortest and the longest time between two checks of a name.
const CHECK_SOON: Duration = Duration::from_secs(60);
const CHECK_LATE: Duration = Duration::from_secs(3_600);
/// The longest time between two questions about the time of renewal.
const WINDOW_LATE: Duration = Duration::from_secs(86_400);
/// The pause after a TXT record could not be removed, and how many such records a name remembers.
const CLEAN_AGAIN: Duration = Duration::from_secs(300);
/// Let's Encrypt allows five failed validations of a name in an hour.
const EARLY_RETRY_PAUSE: Duration = Duration::from_secs(900);
const RECORDS_MAX: usize = 16;
/// How long a challenge waits for nodes that do not confirm it.
const CONFIRMATION_WAIT: Duration = Duration::from_secs(15);
/// The pause after the store could not be written.
const WRITE_PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Issuing<'a> {
    env: &'a Env,
    writer: &'a StoreWriter,
    proxies: &'a Proxies,
    acme: &'a dyn Acme,
    accounts: Accounts<'a>,
    /// When the server may next be asked about the renewal of each name.
    windows: Mutex<BTreeMap<String, Timestamp>>,
    /// The last attempt for each name that a change of its addresses has brought forward.
    early_retries: Mutex<BTreeMap<String, Timestamp>>,
}

impl<'a> Issuing<'a> {
    pub(super) fn new(
        env: &'a Env,
        writer: &'a StoreWriter,
        proxies: &'a Proxies,
        acme: &'a dyn Acme,
    ) -> Self {
        Self {
            env,
            writer,
            proxies,
            acme,
            accounts: Accounts::new(env, writer, acme),
            windows: Mutex::default(),
            early_retries: Mutex::default(),
        }
    }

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

    /// Copies a host's own certificate, if that is due. If it fails, [`Self::keep_valid`] does it.
    pub(super) async fn keep_copy(&self, host: &str) {
        let (cluster, issuer) = self.settings(host);
        if let Some((cluster, issuer)) = cluster.zip(issuer).filter(|it| Rank::of_issuer(&it.1) == Rank::Copy)
        {
            drop(self.renew_if_due(&cluster.spec, host, &issuer).await);
        }
    }

    fn settings(&self, name: &str) -> (Option<Arc<Cluster>>, Option<String>) {
        let view = self.writer.view();
        (view.cluster().cloned(), issuer_for(&view, name))
    }

    async fn renew_if_due(&self, spec: &ClusterSpec, name: &str, issuer: &str) -> Result<bool, WriteError> {
        let known = self.stored(name);
        let is_due = due_at(&self.writer.view(), &known, issuer).is_some_and(|at| at <= self.env.now());
        if is_due {
            self.renew(spec, known, issuer).await?;
        }
        Ok(is_due)
    }

    async fn steps(&self, name: &str, is_checked: bool) -> Result<Option<Duration>, WriteError> {
        // All steps use these settings, so that a certificate never counts as one of another server.
        let (cluster, issuer) = self.settings(name);
        let Some(Cluster { spec, .. }) = cluster.as_deref() else { return Ok(Some(CHECK_SOON)) };
        let mut again = None;
        if let Some(issuer) = &issuer {
            if !is_checked && Rank::of_issuer(issuer).is_ordered() {
                again = Some(self.check(spec, name).await?);
            }
            if self.renew_if_due(spec, name, issuer).await? {
                again = Some(CHECK_SOON);
            }
        }
        if !self.clean_up(spec, name, issuer.as_deref()).await? {
            return Ok(Some(CLEAN_AGAIN));
        }
        if issuer.is_none() {
            self.windows.lock().remove(name);
            self.writer.change(|view| Ok::<_, WriteError>((removed(view, name, self.env.now()), ()))).await?;
        }
        Ok(again)
    }

    /// Looks the name up, and asks the server when to renew. Returns the time until the next check.
    async fn check(&self, spec: &ClusterSpec, name: &str) -> Result<Duration, WriteError> {
        let by_http = spec.dns_provider(name).is_none() && !name.starts_with('*');
        let found = if by_http { self.acme.look_up(name).await } else { Vec::new() };
        let mut addresses: Vec<String> = found.iter().map(ToString::to_string).collect();
        addresses.sort();
        addresses.dedup();
        let (known, now) = (self.stored(name), self.env.now());
        let (mut window, mut refusal) = (None, String::new());
        if known.issuer == spec.acme_server() && known.expires_at > now {
            let is_due = self.windows.lock().get(name).is_none_or(|at| *at <= now);
            match self.accounts.get(spec, Duration::MAX).await {
                Ok(account) if is_due => {
                    window = account.renewal_window(&known.bundle).await.ok().flatten();
                    let again = window.map_or(CHECK_LATE, |it| it.again.clamp(CHECK_SOON, WINDOW_LATE));
                    self.windows.lock().insert(name.to_owned(), now.plus(again));
                }
                // Such as that of a new contact, which would otherwise show only at the renewal.
                Err(AcmeError::Refused(reason)) => refusal = reason,
                _ => {}
            }
        }
        let lot = self.env.random().fraction();
        let is_changed = known.looked_up && !addresses.is_empty() && addresses != known.addresses;
        let retry_at = (is_changed && known.request.failures > 0).then(|| self.early_retry(name, now));
        self.change(name, |it| {
            if let Some(at) = retry_at.filter(|_| !it.request.is_limited) {
                it.request.retry_at = it.request.retry_at.min(at);
            }
            // An order that was given up at another server must not go on when the swarm returns there.
            if it.request.server != spec.acme_server() {
                it.request = CertificateRequest::default();
            }
            if it.request.failures == 0 {
                it.request.error.clone_from(&refusal);
            }
            (it.looked_up, it.addresses) = (by_http, addresses.clone());
            if let Some(window) = window.filter(|window| window.end <= it.expires_at) {
                it.renew_at = within(&window, it.renew_at, lot);
            }
        })
        .await?;
        let is_well = known.request.failures == 0 && !(by_http && addresses.is_empty());
        Ok(if is_well {
            window.map_or(CHECK_LATE, |it| it.again.clamp(CHECK_SOON, CHECK_LATE))
        } else {
            CHECK_SOON
        })
    }

    /// When to order again now that the name has other addresses. A corrected record need not wait for the back-off, but one that
    /// changes all the time must stay below the authority's limit of failures.
    fn early_retry(&self, name: &str, now: Timestamp) -> Timestamp {
        let mut retries = self.early_retries.lock();
        retries.retain(|_, at| now.since(*at) < EARLY_RETRY_PAUSE);
        let at = match retries.get(name) {
            Some(&planned) if planned > now => planned,
            Some(last) => last.plus(EARLY_RETRY_PAUSE),
            None => now,
        };
        retries.insert(name.to_owned(), at);
        at
    }

    /// Stores the next certificate, or why there is none.
    async fn renew(&self, spec: &ClusterSpec, known: Certificate, issuer: &str) -> Result<(), WriteError> {
        let name = &known.name;
        let expires_at = serving(&self.writer.view(), name).map_or(Timestamp::NEVER, |it| it.expires_at);
        let issued = match Rank::of_issuer(issuer) {
            Rank::Swarm => self.sign(name).await,
            Rank::Copy => {
                let view = self.writer.view();
                Ok(content(&view, own_secret(&view, name)))
            }
            _ => self.order(spec, &known, patience(expires_at, self.env.now())).await,
        };
        let read = issued.and_then(|bundle| match web::read(&bundle.0).map_err(AcmeError::Refused)? {
            leaf if leaf.names.iter().any(|it| host_matches(it, name)) => Ok((leaf, bundle)),
            leaf => {
                Err(AcmeError::Refused(format!("the new certificate is for [{}]", leaf.names.join(", "))))
            }
        });
        let now = self.env.now();
        match &read {
            Ok(_) => tracing::info!(name, issuer, "got a certificate"),
            Err(error) => tracing::warn!(name, issuer, %error, "cannot get a certificate"),
        }
        self.windows.lock().remove(name);
        self.change(name, |it| match &read {
            // A copy has come meanwhile.
            Ok(_) if Rank::of_issuer(issuer) == Rank::Staging && it.bundle != known.bundle => {
                it.request = CertificateRequest::default()
            }
            Ok((leaf, bundle)) => {
                (it.bundle, it.issuer) = (bundle.clone(), issuer.to_owned());
                (it.expires_at, it.renew_at, it.request) =
                    (leaf.expires_at, renew_at(leaf, now), CertificateRequest::default());
            }
            Err(error) => {
                let request =
                    CertificateRequest { settings: spec.acme_fingerprint(), ..request_at(it, issuer) };
                it.request = failed(request, error, expires_at, now);
            }
        })
        .await
    }

    async fn sign(&self, name: &str) -> Result<Content, AcmeError> {
        let (cluster, root) = web_root(self.env, self.writer, name).await.map_err(AcmeError::Unavailable)?;
        let bundle = web::issue(cluster, &root, name, self.env.now());
        bundle.map(|it| Content(it.into_bytes())).map_err(|error| AcmeError::Refused(error.to_string()))
    }

    /// Places an order, or goes on with the stored one. Returns the bundle.
    async fn order(
        &self,
        spec: &ClusterSpec,
        known: &Certificate,
        patience: Duration,
    ) -> Result<Content, AcmeError> {
        let (name, server, provider) = (&known.name, spec.acme_server(), spec.dns_provider(&known.name));
        if !spec.can_certify(name) {
            return Err(AcmeError::Refused(
                "a wildcard needs DNS-01, and no --acme-dns has its domain".into(),
            ));
        }
        let store = |order: AcmeOrder, record: Option<ChallengeRecord>| {
            self.change(name, move |it| {
                it.request = CertificateRequest { order: Some(order.clone()), ..request_at(it, server) };
                let new = record.clone().filter(|record| !it.records.contains(record));
                it.records.extend(new);
                it.records.drain(..it.records.len().saturating_sub(RECORDS_MAX));
            })
        };
        let stored = request_at(known, server).order;
        // A user asks for an order at once by storing an empty one.
        let patience =
            if stored.as_ref().is_some_and(|order| order.url.is_empty()) { Duration::ZERO } else { patience };
        let mut order = stored.unwrap_or_default();
        if order.url.is_empty() {
            let key = web::new_key().map_err(|error| AcmeError::Unavailable(error.to_string()))?;
            let replaces = Some(&known.bundle).filter(|_| known.issuer == server);
            let url = self.accounts.order(spec, patience, name, replaces).await?;
            order = AcmeOrder { url, key: Content(key.into_bytes()), ..order };
            store(order.clone(), None).await?;
        }
        let account = self.accounts.get(spec, patience).await?;
        if let Some(Challenge { token, answer }) = account.challenge(&order.url, provider.is_some()).await? {
            (order.token, order.answer) = (token, answer);
            if let Some(provider) = provider {
                let own = format!("_acme-challenge.{}", name.trim_start_matches("*."));
                let record = ChallengeRecord {
                    name: self.acme.follow_aliases(provider, &own).await?,
                    value: order.answer.clone(),
                };
                store(order.clone(), Some(record.clone())).await?;
                self.acme.publish(spec, provider, &record).await?;
            } else {
                store(order.clone(), None).await?;
                self.until_all_answer().await;
            }
        }
        let chain = account.complete(name, &order).await?;
        Ok(Content([chain.trim_end().as_bytes(), b"\n", &order.key.0].concat()))
    }

    /// Removes the TXT records that no order needs. Returns whether all are gone.
    async fn clean_up(
        &self,
        spec: &ClusterSpec,
        name: &str,
        issuer: Option<&str>,
    ) -> Result<bool, WriteError> {
        let (known, mut is_clean) = (self.stored(name), true);
        for record in stale_records(&known, issuer) {
            if let Some(provider) = spec.dns_provider(name) {
                if let Err(error) = self.acme.withdraw(spec, provider, record).await {
                    tracing::warn!(record = record.name, %error, "cannot remove a TXT record");
                    is_clean = false;
                    continue;
                }
            } else {
                tracing::warn!(
                    record = record.name,
                    "a TXT record stays, because its DNS provider is no longer set"
                );
            }
            self.change(name, |it| it.records.retain(|other| other != record)).await?;
        }
        Ok(is_clean)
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

fn removed(view: &View, name: &str, now: Timestamp) -> Transaction {
    let unused =
        view.certificate(name).filter(|it| issuer_for(view, name).is_none() && kept_until(view, it) <= now);
    let change =
        unused.map(|it| Change::Remove { key: ObjectKey::Certificate(it.id), version: it.meta.version });
    Transaction { changes: change.into_iter().collect() }
}
