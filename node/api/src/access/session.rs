//! A connection on the managers' port. It belongs to the first user or token that proves itself on it, and ends with that.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, StatusCode, header};
use skep_api_base::context::api::Api;
use skep_api_base::context::majority::is_led;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_manager::access::Caller;
use skep_manager::controlapi::credential_for;
use skep_manager::{Binding, Proof, Throttle};
use skep_model::{Credential, Kind};
use skep_rest::rfc3339;
use skep_runtime::Latest;

use super::record;

/// How long a client may take to say who it is.
const PROOF_TIMEOUT: Duration = Duration::from_secs(10);
/// Time between two looks at a credential's expiry, if nothing changes.
const LOOK: Duration = Duration::from_secs(1);
/// A manager that has not heard from a leader for so long may have missed a removal.
const UNCONFIRMED_MAX: Duration = Duration::from_secs(10);
/// Time between two calls to the leader for unknown credentials, however many there are.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(crate) struct Session {
    address: IpAddr,
    binding: Binding,
    throttle: Throttle,
    proof: Latest<Option<Proof>>,
}

impl Session {
    pub(crate) fn new(address: IpAddr, binding: Binding, throttle: Throttle) -> Self {
        Self { address, binding, throttle, proof: Latest::new(None) }
    }

    pub(super) async fn caller(&self, api: &Api, headers: &HeaderMap) -> Result<Caller, Refusal> {
        let shown =
            headers.get(header::AUTHORIZATION).map(|value| Proof::read(value.to_str().ok()?, self.binding));
        let proof = match (self.proof.get(), shown) {
            (Some(known), None) => known,
            (known, Some(Some(shown))) if known.as_ref().is_none_or(|known| *known == shown) => shown,
            _ => {
                return Err(self
                    .refuse(api, None, "send an access token as Authorization: Bearer TOKEN")
                    .await);
            }
        };
        let mut found = find(api, &proof)?;
        if found.is_none() {
            if !catch_up(api).await {
                self.throttle.failed(self.address, api.env.uptime());
                return Err(unavailable(
                    "this manager does not reach a leader, so it cannot check the credential",
                ));
            }
            found = find(api, &proof)?;
        }
        let Some(credential) = found else {
            let reason = match proof {
                Proof { public_key: None, .. } => "the token is not valid: it may have been removed",
                Proof { secret_hash: None, .. } => "your key is not valid: the user may have been removed",
                _ => "the invitation is not valid: it has been used or removed",
            };
            return Err(self.refuse(api, None, &format!("{reason}. Ask an admin for a new one")).await);
        };
        let caller = Caller::of(&credential, self.address.to_string());
        if let Some(end) = credential.end().filter(|_| credential.has_expired(api.env.now())) {
            let what = if credential.is_invitation() { "the invitation of" } else { credential.kind.word() };
            let at = rfc3339(end);
            let reason = format!(
                "{what} {} expired at {}Z. Ask an admin for a new one",
                caller.name,
                at.get(..19).unwrap_or(&at)
            );
            return Err(self.refuse(api, Some(caller), &reason).await);
        }
        if credential.is_invitation() {
            let call = api.call_of(caller.clone(), "user login");
            api.managing()?.control.on_behalf_of(Some(Arc::new(call))).accept_invitation(&proof).await?;
        }
        if self.proof.read(Option::is_none) {
            self.proof.set(Some(proof));
        }
        if let Some(managing) = api.managing().ok().filter(|managing| managing.leader.is_some()) {
            // If this fails, the next request tries again.
            let _ = api.env.timeout(record::PATIENCE, managing.control.record_use(credential.id)).await;
        }
        Ok(caller)
    }

    async fn refuse(&self, api: &Api, caller: Option<Caller>, reason: &str) -> Refusal {
        self.throttle.failed(self.address, api.env.uptime());
        record::unknown(api, caller, self.address, reason).await;
        Refusal::new(StatusCode::UNAUTHORIZED, reason)
    }

    /// Returns when the connection must be closed, whatever it carries.
    pub(crate) async fn ended(&self, api: &Api) {
        let Ok(Some(proof)) = api.env.timeout(PROOF_TIMEOUT, self.proof.wait_for(Option::is_some)).await
        else {
            return self.throttle.failed(self.address, api.env.uptime());
        };
        tokio::select! {
            biased;
            () = revoked(api, &proof) => {}
            () = cut_off(api) => {}
        }
    }
}

fn find(api: &Api, proof: &Proof) -> Result<Option<Arc<Credential>>, Refusal> {
    Ok(credential_for(&api.managing()?.control.view(), proof).cloned())
}

async fn revoked(api: &Api, proof: &Proof) {
    // Only the store is kept: more of the manager would keep its log open.
    while let Ok(store) = api.managing().map(|managing| Arc::clone(managing.control.store())) {
        let (view, now) = (store.view(), api.env.now());
        let Some(end) = credential_for(&view, proof).filter(|it| !it.has_expired(now)).map(|it| it.end())
        else {
            return;
        };
        let seen = view.changed_at(Kind::Credential);
        drop(view);
        let changed = store.version().until(|_| store.view().changed_at(Kind::Credential) != seen);
        let _ = api.env.timeout(end.map_or(LOOK, |end| end.since(now).min(LOOK)), changed).await;
    }
}

async fn cut_off(api: &Api) {
    let mut confirmed = api.env.uptime();
    while api.env.uptime().saturating_sub(confirmed) < UNCONFIRMED_MAX {
        api.env.sleep(UNCONFIRMED_MAX / 4).await;
        if is_led(&*api.swarm, &api.env).await {
            confirmed = api.env.uptime();
        }
    }
}

/// Whether this manager now has all that was written before the call. Calls at the same time share one question.
async fn catch_up(api: &Api) -> bool {
    let asked = api.env.uptime();
    let mut last = api.catch_up.0.lock().await;
    if last.0 <= asked {
        api.env.sleep((last.0 + CATCH_UP_PAUSE).saturating_sub(api.env.uptime())).await;
        // Set first, because the client may hang up meanwhile.
        last.0 = api.env.uptime();
        last.1 = is_led(&*api.swarm, &api.env).await;
    }
    last.1
}
