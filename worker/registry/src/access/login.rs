//! Credentials in the form in which requests carry them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::header::HeaderValue;
use ring::digest::{Context, SHA256};

use crate::Credentials;

/// Credentials that are cheap to clone. Empty ones mean an anonymous user.
#[derive(Clone, Debug)]
pub(crate) struct Login {
    credentials: Arc<Credentials>,
    mark: Vec<u8>,
    /// Shared by the clones, which are the requests of one transfer.
    is_refused: Arc<AtomicBool>,
}

impl Login {
    pub(crate) fn new(credentials: Credentials) -> Self {
        let mut mark = Context::new(&SHA256);
        let texts = [
            &credentials.username,
            &credentials.password,
            &credentials.identity_token,
            &credentials.registry_token,
        ];
        for text in texts {
            mark.update(&text.len().to_be_bytes());
            mark.update(text.as_bytes());
        }
        Self {
            mark: mark.finish().as_ref().to_vec(),
            credentials: Arc::new(credentials),
            is_refused: Arc::default(),
        }
    }

    pub(crate) fn anonymous() -> Self {
        Self::new(Credentials::default())
    }

    pub(crate) fn credentials(&self) -> &Credentials {
        &self.credentials
    }

    /// Whether the registry has refused it for something that an anonymous user may read.
    pub(crate) fn is_refused(&self) -> bool {
        self.is_refused.load(Ordering::Relaxed)
    }

    pub(crate) fn note_refused(&self) {
        self.is_refused.store(true, Ordering::Relaxed);
    }

    /// A hash that identifies the login without revealing its secrets.
    pub(super) fn mark(&self) -> &[u8] {
        &self.mark
    }

    /// The header for basic authentication. None without a name and a password.
    pub(crate) fn basic(&self) -> Option<HeaderValue> {
        let Credentials { username, password, .. } = &*self.credentials;
        if username.is_empty() || password.is_empty() {
            return None;
        }
        secret(&format!("Basic {}", STANDARD.encode(format!("{username}:{password}"))))
    }
}

/// A header value that does not appear in logs.
pub(super) fn secret(text: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_str(text).ok()?;
    value.set_sensitive(true);
    Some(value)
}
