//! The query parameters of a request.

use axum::extract::{FromRequestParts, Query};
use axum::http::request::Parts;

use crate::http::filters::Filters;
use crate::http::refusal::Refusal;

/// All query parameters of a request.
#[derive(Clone, Debug, Default)]
pub struct Params(Vec<(String, String)>);

impl<S: Sync> FromRequestParts<S> for Params {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Refusal> {
        let read = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri);
        read.map(|Query(pairs)| Self(pairs)).map_err(|error| Refusal::malformed(error.body_text()))
    }
}

impl Params {
    /// The first non-empty value of a parameter.
    pub fn get(&self, key: &str) -> Option<&str> {
        let found = self.0.iter().find(|(name, value)| name == key && !value.is_empty());
        found.map(|(_, value)| value.as_str())
    }

    /// All values of a parameter.
    pub fn all<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |(name, _)| name == key).map(|(_, value)| value.as_str())
    }

    /// Whether a boolean parameter is true, with the spellings that Docker accepts.
    pub fn flag(&self, key: &str) -> bool {
        self.get(key).is_some_and(|value| {
            !matches!(value.to_ascii_lowercase().as_str(), "0" | "no" | "false" | "none")
        })
    }

    /// Parses the parameter `filters`. Refuses filters that are not in `known`.
    pub fn filters(&self, known: &[&str]) -> Result<Filters, Refusal> {
        Filters::parse(self.get("filters").unwrap_or_default(), known)
    }

    /// Fails if a client sets a parameter that is not supported. `what` names the feature.
    pub fn refuse(&self, key: &str, what: &str) -> Result<(), Refusal> {
        if self.flag(key) { Err(Refusal::unsupported(what)) } else { Ok(()) }
    }
}
