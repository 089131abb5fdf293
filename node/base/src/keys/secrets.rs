//! The secrets that only this member knows.

use std::fmt;

use serde::{Deserialize, Serialize};
use skep_manager::{LogKey, LogKeys};

/// The secrets that only this member knows.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    /// The node's private key in PEM format.
    pub(crate) key_pem: String,
    /// The key that encrypts new files of the log.
    log_key: StoredKey,
    /// Older keys that existing files may still need.
    older_log_keys: Vec<StoredKey>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct StoredKey {
    number: u8,
    bytes: [u8; 32],
}

impl StoredKey {
    fn key(&self) -> LogKey {
        LogKey::new(self.number, self.bytes)
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Secrets(..)")
    }
}

impl Secrets {
    /// The secrets of a new member: its private key, and the key of its log, which does not exist yet.
    pub(crate) fn new(key_pem: String, log_key: [u8; 32]) -> Self {
        let log_key = StoredKey { number: 0, bytes: log_key };
        Self { key_pem, log_key, older_log_keys: Vec::new() }
    }

    /// The keys for reading and writing the log.
    pub(crate) fn log_keys(&self) -> LogKeys {
        LogKeys::new(self.log_key.key(), self.older_log_keys.iter().map(StoredKey::key).collect())
    }

    /// The key with which every file of the log must be encrypted, if some files may still need another one.
    pub(crate) fn unfinished_log_key(&self) -> Option<LogKey> {
        (!self.older_log_keys.is_empty()).then(|| self.log_key.key())
    }

    /// Replaces the log's key and keeps the old one among the older keys. Changes nothing if every key number
    /// is still in use.
    pub(crate) fn with_log_key(mut self, bytes: [u8; 32]) -> Self {
        let taken = |number: u8| self.older_log_keys.iter().any(|old| old.number == number);
        let mut numbers = (1..=u8::MAX).map(|step| self.log_key.number.wrapping_add(step));
        let Some(number) = numbers.find(|number| !taken(*number)) else { return self };
        let before = std::mem::replace(&mut self.log_key, StoredKey { number, bytes });
        self.older_log_keys.push(before);
        self
    }

    /// Removes the log's older keys.
    pub(crate) fn without_older_log_keys(mut self) -> Self {
        self.older_log_keys.clear();
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_keys_of_a_log_have_the_same_number() {
        let mut secrets = Secrets::new(String::new(), [0; 32]);
        for _ in 0..300_u16 {
            secrets = secrets.with_log_key([1; 32]);
            let mut numbers: Vec<u8> = secrets.older_log_keys.iter().map(|key| key.number).collect();
            numbers.push(secrets.log_key.number);
            numbers.sort_unstable();
            numbers.dedup();
            assert_eq!(numbers.len(), secrets.older_log_keys.len() + 1);
        }
        assert_eq!(secrets.older_log_keys.len(), 255);
        let secrets = secrets.without_older_log_keys().with_log_key([2; 32]);
        assert_eq!(secrets.unfinished_log_key().map(|key| key.number()), Some(secrets.log_key.number));
    }
}
