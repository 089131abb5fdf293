//! Logins and tokens of the test registry.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::Url;
use serde_json::json;

use super::reply::{Reply, refused};

/// Who may use the test registry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Login {
    /// Everybody, without a login.
    #[default]
    Open,
    /// Users with this name and password.
    Basic(String, String),
    /// Clients with a token. Everybody gets a token for reading. With this name and password, or the identity
    /// token `identity-of-NAME`, a client also gets one for writing.
    Tokens(String, String),
}

/// The tokens that the test registry has issued.
#[derive(Debug, Default)]
pub(super) struct Tokens {
    issued: BTreeMap<String, IssuedToken>,
    count: u32,
}

#[derive(Debug)]
struct IssuedToken {
    scopes: Vec<String>,
    requests_left: Option<u32>,
}

impl Tokens {
    /// Whether a request with this header is permitted. `wanted` is a path and an action, such as
    /// (`library/app`, `push`).
    pub(super) fn allow(&mut self, authorization: Option<&str>, wanted: Option<(&str, &str)>) -> bool {
        let token = authorization.and_then(|text| text.strip_prefix("Bearer "));
        let Some(issued) = token.and_then(|token| self.issued.get_mut(token)) else { return false };
        if let Some(left) = &mut issued.requests_left {
            if *left == 0 {
                return false;
            }
            *left -= 1;
        }
        let Some((path, action)) = wanted else { return true };
        issued.scopes.iter().any(|scope| {
            let rest = scope.strip_prefix("repository:").and_then(|scope| scope.strip_prefix(path));
            rest.and_then(|rest| rest.strip_prefix(':'))
                .is_some_and(|all| all.split(',').any(|one| one == action))
        })
    }

    /// Answers a request for a token: `text` is the query of a `GET`, or the form of a `POST`.
    pub(super) fn give(
        &mut self,
        (name, password): (&str, &str),
        requests: Option<u32>,
        authorization: Option<&str>,
        text: &str,
    ) -> Reply {
        let Ok(url) = Url::parse(&format!("http://form/?{text}")) else { return refused(400, "", "no form") };
        let all = |key: &str| {
            url.query_pairs().filter(|(name, _)| name == key).map(|(_, value)| value.into_owned()).collect()
        };
        let (scopes, identities): (Vec<String>, Vec<String>) = (all("scope"), all("refresh_token"));
        let basic = format!("Basic {}", STANDARD.encode(format!("{name}:{password}")));
        let is_known = match (authorization, identities.first()) {
            (_, Some(identity)) => *identity == format!("identity-of-{name}"),
            (Some(header), None) => header == basic,
            (None, None) => false,
        };
        if !is_known && (authorization.is_some() || !identities.is_empty()) {
            return refused(401, "UNAUTHORIZED", "incorrect username or password");
        }
        let scopes = scopes.iter().flat_map(|scope| scope.split(' '));
        let granted =
            scopes.map(|scope| if is_known { scope.into() } else { scope.replace("pull,push", "pull") });
        self.count += 1;
        let token = format!("token-{}", self.count);
        self.issued.insert(token.clone(), IssuedToken { scopes: granted.collect(), requests_left: requests });
        let mut answer = json!({ "access_token": token });
        if !all("offline_token").is_empty() {
            answer["refresh_token"] = format!("identity-of-{name}").into();
        }
        Reply::new(200).with_body("application/json", answer.to_string().into())
    }
}
