//! The content of the key file.

use std::fmt;

use serde::{Deserialize, Serialize};
use skep_identity::KeyEncryptionKey;

use super::secrets::Secrets;

/// The newest version of the file's format.
const FORMAT: u8 = 1;
/// Authenticated with the encrypted data, so that data from another place is not accepted.
const CONTEXT: &[u8] = b"skep key file 1";

/// The content of the key file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredKeys {
    format: u8,
    pub(super) content: StoredSecrets,
}

/// The secrets.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum StoredSecrets {
    /// Unencrypted.
    Clear(Secrets),
    /// Encrypted with the unlock key.
    Locked(Vec<u8>),
}

impl fmt::Debug for StoredKeys {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let locked = matches!(self.content, StoredSecrets::Locked(_));
        out.debug_struct("Stored").field("locked", &locked).finish_non_exhaustive()
    }
}

impl StoredKeys {
    /// Stores the secrets unencrypted.
    pub(super) fn clear(secrets: Secrets) -> Self {
        Self { format: FORMAT, content: StoredSecrets::Clear(secrets) }
    }

    /// Encrypts the secrets with this key; `salt` must be new random bytes. None if encryption fails.
    pub(super) fn locked(secrets: &Secrets, key: &KeyEncryptionKey, salt: [u8; 32]) -> Option<Self> {
        let plain = serde_json::to_vec(secrets).ok()?;
        let sealed = key.seal(salt, CONTEXT, &plain)?;
        Some(Self { format: FORMAT, content: StoredSecrets::Locked(sealed) })
    }

    /// Decrypts the secrets; none if they were encrypted with another key, or modified.
    pub(super) fn opened(&self, key: &KeyEncryptionKey) -> Option<Secrets> {
        match &self.content {
            StoredSecrets::Clear(secrets) => Some(secrets.clone()),
            StoredSecrets::Locked(sealed) => {
                let plain = key.open(CONTEXT, sealed)?;
                serde_json::from_slice(&plain).ok()
            }
        }
    }

    /// Parses the file's content.
    pub(super) fn read(bytes: &[u8]) -> Result<Self, String> {
        let stored: Self = serde_json::from_slice(bytes).map_err(|error| error.to_string())?;
        if stored.format > FORMAT {
            return Err(format!(
                "it has format {}, but this version supports only formats up to {FORMAT}",
                stored.format
            ));
        }
        Ok(stored)
    }

    /// Serializes the file's content.
    pub(super) fn bytes(&self) -> Result<Vec<u8>, String> {
        serde_json::to_vec(self).map_err(|error| error.to_string())
    }
}
