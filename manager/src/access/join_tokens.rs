//! Finds the join tokens that have an expiry or a number of uses.

use std::sync::Arc;

use sha2::{Digest, Sha256};
use skep_model::{Credential, Timestamp};
use skep_store::View;
use subtle::ConstantTimeEq;

/// The join token with an expiry or a number of uses that this text is. It may have no use left.
pub(crate) fn limited_join_token<'v>(
    view: &'v View,
    token: &str,
    now: Timestamp,
) -> Option<&'v Arc<Credential>> {
    known_join_token(view, token).filter(|it| !it.has_expired(now))
}

/// The same, also if it has expired.
pub(crate) fn known_join_token<'v>(view: &'v View, token: &str) -> Option<&'v Arc<Credential>> {
    let hash = Sha256::digest(token);
    view.credentials().find(|it| it.kind.joins_as().is_some() && bool::from(it.secret_hash.0.ct_eq(&hash)))
}
