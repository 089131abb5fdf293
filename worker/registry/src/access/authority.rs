//! Finds the `Authorization` header that a registry wants, and caches its tokens.

use std::collections::BTreeMap;
use std::time::Instant;

use reqwest::header::HeaderValue;
use tokio::sync::Mutex;

use super::{Challenge, Login, Token, fetch};
use crate::server::{FailedAttempt, RegistryRequest, Transport};

/// The challenge of one registry, and the tokens received for it.
#[derive(Debug, Default)]
pub(crate) struct Authority {
    // Locked while a token is fetched, so that layers pulled at the same time share one token.
    state: Mutex<AuthorityState>,
}

#[derive(Debug, Default)]
struct AuthorityState {
    challenge: Option<Challenge>,
    tokens: BTreeMap<(Vec<u8>, Vec<String>), Token>,
}

impl Authority {
    /// The header for a new request. None if the registry is not yet known to want one.
    pub(crate) async fn header(
        &self,
        transport: &Transport,
        ask: &RegistryRequest,
    ) -> Result<Option<HeaderValue>, FailedAttempt> {
        if let Some(header) = registry_token(&ask.login) {
            return Ok(Some(header));
        }
        let mut state = self.state.lock().await;
        match state.challenge.clone() {
            None => Ok(None),
            Some(Challenge::Basic) => Ok(ask.login.basic()),
            Some(Challenge::Bearer { realm, service, .. }) => {
                state.token(transport, (&realm, &service), ask, &[], None).await.map(Some)
            }
        }
    }

    /// The header for repeating a request that was refused with this challenge. None if there are no other
    /// credentials to send.
    pub(crate) async fn answer(
        &self,
        transport: &Transport,
        ask: &RegistryRequest,
        challenge: Challenge,
        refused: Option<&HeaderValue>,
    ) -> Result<Option<HeaderValue>, FailedAttempt> {
        if registry_token(&ask.login).is_some() {
            return Ok(None);
        }
        let mut state = self.state.lock().await;
        state.challenge = Some(challenge.clone());
        match challenge {
            Challenge::Basic => Ok(ask.login.basic().filter(|header| Some(header) != refused)),
            Challenge::Bearer { realm, service, scopes: more } => {
                state.token(transport, (&realm, &service), ask, &more, refused).await.map(Some)
            }
        }
    }
}

impl AuthorityState {
    /// A cached token that is still valid and is not the refused one, or else a new token. `more` contains
    /// scopes that the registry requests in addition.
    async fn token(
        &mut self,
        transport: &Transport,
        server: (&str, &str),
        ask: &RegistryRequest,
        more: &[String],
        refused: Option<&HeaderValue>,
    ) -> Result<HeaderValue, FailedAttempt> {
        let (now, scopes) = (Instant::now(), &ask.scopes);
        self.tokens.retain(|_, token| token.renew > now && Some(&token.header) != refused);
        let key = (ask.login.mark().to_vec(), scopes.clone());
        if let Some(token) = self.tokens.get(&key) {
            return Ok(token.header.clone());
        }
        let others = more.iter().filter(|more| !scopes.iter().any(|scope| covers(scope, more)));
        let all: Vec<String> = scopes.iter().chain(others).cloned().collect();
        let token = fetch(transport, server, ask, &all, false).await?;
        let header = token.header.clone();
        self.tokens.insert(key, token);
        Ok(header)
    }
}

/// Whether two scopes, such as `repository:a:pull,push`, are for the same resource.
fn covers(scope: &str, other: &str) -> bool {
    let named = |scope: &str| scope.rsplit_once(':').map(|(named, _)| named.to_owned());
    named(scope) == named(other)
}

fn registry_token(login: &Login) -> Option<HeaderValue> {
    let token = &login.credentials().registry_token;
    if token.is_empty() { None } else { super::login::secret(&format!("Bearer {token}")) }
}
