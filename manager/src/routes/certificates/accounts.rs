//! The swarm's ACME account. What stops it stops all names, so that one request meets a limit or an outage, not one each.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{ClusterSpec, Content, EarlierAccount, HttpKeys, Timestamp};
use skep_runtime::Env;
use skep_store::StoreWriter;

use super::keys::change_keys;
use super::{Acme, AcmeAccount, AcmeError};

/// How long a failure without `Retry-After` stands for all names. It is less than the first wait of each.
const HELD: Duration = Duration::from_secs(4);
/// After this time the server's directory is read again, since its URLs may change.
const OPEN_MAX: Duration = Duration::from_secs(86_400);
const EARLIER_MAX: usize = 4;

pub(super) struct Accounts<'a> {
    env: &'a Env,
    writer: &'a StoreWriter,
    acme: &'a dyn Acme,
    /// It is locked while an account is made, and while an order is placed.
    state: tokio::sync::Mutex<State>,
}

/// A new leader begins without it. The names that wait have their times in the store.
#[derive(Default)]
struct State {
    /// The fingerprint of the settings that the rest is for.
    settings: u64,
    opened: Option<(Timestamp, Arc<dyn AcmeAccount>)>,
    /// The last failure that concerns all names, and its time.
    hold: Option<(Timestamp, AcmeError)>,
}

impl<'a> Accounts<'a> {
    pub(super) fn new(env: &'a Env, writer: &'a StoreWriter, acme: &'a dyn Acme) -> Self {
        Self { env, writer, acme, state: tokio::sync::Mutex::default() }
    }

    /// The account for these settings. A failure of another name counts for at most `patience`.
    pub(super) async fn get(
        &self,
        spec: &ClusterSpec,
        patience: Duration,
    ) -> Result<Arc<dyn AcmeAccount>, AcmeError> {
        self.opened(&mut *self.state.lock().await, spec, patience).await
    }

    /// Places an order and returns its URL.
    pub(super) async fn order(
        &self,
        spec: &ClusterSpec,
        patience: Duration,
        name: &str,
        replaces: Option<&Content>,
    ) -> Result<String, AcmeError> {
        let mut state = self.state.lock().await;
        let account = self.opened(&mut state, spec, patience).await?;
        state.check_hold(patience, self.env.now())?;
        match account.order(name, replaces).await {
            Err(
                error @ (AcmeError::Unavailable(_)
                | AcmeError::NoAccount(_)
                | AcmeError::Limited { for_all: true, .. }),
            ) => Err(self.hold(&mut state, spec, error).await),
            placed => placed,
        }
    }

    async fn opened(
        &self,
        state: &mut State,
        spec: &ClusterSpec,
        patience: Duration,
    ) -> Result<Arc<dyn AcmeAccount>, AcmeError> {
        let (settings, now) = (spec.acme_fingerprint(), self.env.now());
        if state.settings != settings {
            *state = State { settings, ..State::default() };
        }
        if let Some((_, account)) = state.opened.as_ref().filter(|(at, _)| now.since(*at) < OPEN_MAX) {
            return Ok(Arc::clone(account));
        }
        state.check_hold(patience, now)?;
        match self.open(spec).await {
            Ok(account) => Ok(Arc::clone(&state.opened.insert((now, account)).1)),
            Err(error) => Err(self.hold(state, spec, error).await),
        }
    }

    /// Opens the stored account at the server and corrects its contact, or registers one.
    async fn open(&self, spec: &ClusterSpec) -> Result<Arc<dyn AcmeAccount>, AcmeError> {
        let keys = self.writer.view().cluster().and_then(|it| it.http_keys.clone()).unwrap_or_default();
        let binding = spec.acme_eab.as_ref().map(|it| it.key_id.as_str());
        // An account stays bound when its key is no longer set, but cannot be bound anew.
        let fits = |it: &EarlierAccount| {
            part(it, 0) == spec.acme_server() && binding.is_none_or(|id| id == part(it, 2))
        };
        let own = |account: Content, binding: &str| {
            let parts = [spec.acme_server(), &spec.acme_email]
                .into_iter()
                .chain(Some(binding).filter(|id| !id.is_empty()));
            EarlierAccount { account, account_of: parts.collect::<Vec<_>>().join(" ") }
        };
        let known = match all(&keys).into_iter().find(fits) {
            Some(known) => known,
            None => {
                let new = own(self.acme.register(spec).await?, binding.unwrap_or_default());
                self.store(spec, Some(&new)).await?;
                new
            }
        };
        let account = self.acme.open(spec, &known.account).await?;
        if part(&known, 1) != spec.acme_email {
            account.update_contact().await?;
        }
        self.store(spec, Some(&own(known.account.clone(), part(&known, 2)))).await?;
        Ok(account.into())
    }

    /// Notes a failure for all names, and forgets an account that the server no longer accepts.
    async fn hold(&self, state: &mut State, spec: &ClusterSpec, error: AcmeError) -> AcmeError {
        if matches!(error, AcmeError::NoAccount(_)) {
            state.opened = None;
            if let Err(unwritten) = self.store(spec, None).await {
                return unwritten;
            }
        }
        state.hold = Some((self.env.now(), error.clone()));
        error
    }

    /// Replaces the account at this server. Those at others are kept.
    async fn store(&self, spec: &ClusterSpec, account: Option<&EarlierAccount>) -> Result<(), AcmeError> {
        let replace = |keys: &mut HttpKeys| {
            let mut others = all(keys);
            others.retain(|it| part(it, 0) != spec.acme_server());
            keys.earlier_accounts = others.split_off(others.len().saturating_sub(EARLIER_MAX));
            EarlierAccount { account: keys.account, account_of: keys.account_of } =
                account.cloned().unwrap_or_default();
        };
        Ok(change_keys(self.writer, replace).await?)
    }
}

impl State {
    fn check_hold(&self, patience: Duration, now: Timestamp) -> Result<(), AcmeError> {
        let Some((at, error)) = &self.hold else { return Ok(()) };
        let (mut error, passed) = (error.clone(), now.since(*at));
        let mut length = HELD;
        if let AcmeError::Limited { wait, .. } = &mut error {
            (length, *wait) = (*wait, wait.saturating_sub(passed));
        }
        if passed < length.min(patience) { Err(error) } else { Ok(()) }
    }
}

fn all(keys: &HttpKeys) -> Vec<EarlierAccount> {
    let latest = EarlierAccount { account: keys.account.clone(), account_of: keys.account_of.clone() };
    keys.earlier_accounts.iter().cloned().chain([latest]).filter(|it| !it.account_of.is_empty()).collect()
}

/// See [`HttpKeys::account_of`].
fn part(account: &EarlierAccount, index: usize) -> &str {
    account.account_of.split(' ').nth(index).unwrap_or_default()
}
