//! What differs between secrets and configs, and reading their content.

use std::io::Read;
use std::path::Path;

use skep_client::{Client, Failure, Query};
use skep_rest::ContentObject;

/// Secret or config.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Noun {
    /// `skep secret`.
    Secret,
    /// `skep config`.
    Config,
}

impl Noun {
    /// The word used in API paths and messages.
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Secret => "secret",
            Self::Config => "config",
        }
    }

    /// The API path of one secret or config.
    pub(super) fn path(self, name: &str) -> String {
        format!("/{}s/{}", self.word(), Query::segment(name))
    }

    /// Looks up one secret or config by name or id.
    pub(super) async fn one(self, client: &Client, name: &str) -> Result<ContentObject, Failure> {
        client.get(&self.path(name)).await
    }
}

/// Reads a file, or standard input for `-`. Fails if it is empty.
pub(super) fn content(file: &str) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    if file == "-" {
        let read = std::io::stdin().lock().read_to_end(&mut bytes);
        read.map_err(|error| Failure::operation("reading the standard input", error))?;
    } else {
        bytes = std::fs::read(file).map_err(|error| Failure::file(Path::new(file), error))?;
    }
    if bytes.is_empty() {
        let from = if file == "-" { "the standard input" } else { file };
        return Err(Failure::Invalid(format!("data is empty: there is nothing in {from}")));
    }
    Ok(bytes)
}
