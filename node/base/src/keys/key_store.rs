//! A member's secrets in memory and on disk.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_identity::KeyEncryptionKey;
use skep_manager::LogKey;
use skep_runtime::Env;
use thiserror::Error;

use super::key_file::KeyFile;
use super::secrets::Secrets;
use super::stored::{StoredKeys, StoredSecrets};

/// Why the member's keys cannot be read or saved.
#[derive(Debug, Error)]
pub(crate) enum KeyError {
    /// They are locked, and the unlock key is needed.
    #[error("this node's keys are locked: run \"skep swarm unlock\" on it")]
    Locked,
    /// The file does not exist.
    #[error("this node's keys in {} are missing; let the node leave (\"skep swarm leave --force\") and join again", path.display())]
    Missing {
        /// Where the file should be.
        path: PathBuf,
    },
    /// The file cannot be parsed.
    #[error("this node's keys in {} cannot be read ({reason}); they are of another version of skep, or damaged", path.display())]
    Unreadable {
        /// The file.
        path: PathBuf,
        reason: String,
    },
    /// The file cannot be read or written.
    #[error("this node's keys in {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        source: io::Error,
    },
    /// Encryption failed.
    #[error("this node's keys could not be encrypted")]
    Crypto,
}

/// The member's secrets. Clones share the same state.
#[derive(Clone, Debug)]
pub(crate) struct KeyStore {
    inner: Arc<Mutex<Inner>>,
    env: Env,
}

#[derive(Debug)]
struct Inner {
    file: KeyFile,
    state: KeyState,
}

#[derive(Debug)]
enum KeyState {
    /// This node is not a member of a swarm.
    Absent,
    Locked(StoredKeys),
    Open {
        secrets: Secrets,
        /// The key that the file is locked with, if any.
        lock: Option<KeyEncryptionKey>,
    },
}

impl KeyStore {
    /// Reads the file, if there is one.
    pub(crate) fn open(path: PathBuf, env: Env) -> Result<Self, KeyError> {
        let failed = |source| KeyError::File { path: path.clone(), source };
        let file = KeyFile::open(path.clone()).map_err(failed)?;
        let state = match file.read().map_err(failed)? {
            None => KeyState::Absent,
            Some(bytes) => {
                let unreadable = |reason| KeyError::Unreadable { path: path.clone(), reason };
                KeyState::of(StoredKeys::read(&bytes).map_err(unreadable)?)
            }
        };
        Ok(Self { inner: Arc::new(Mutex::new(Inner { file, state })), env })
    }

    /// Whether the unlock key is needed.
    pub(crate) fn is_locked(&self) -> bool {
        matches!(self.inner.lock().state, KeyState::Locked(_))
    }

    /// The secrets; an error if they are locked or missing.
    pub(crate) fn secrets(&self) -> Result<Secrets, KeyError> {
        let inner = self.inner.lock();
        match &inner.state {
            KeyState::Open { secrets, .. } => Ok(secrets.clone()),
            KeyState::Locked(_) => Err(KeyError::Locked),
            KeyState::Absent => Err(inner.missing()),
        }
    }

    /// Saves a new member's secrets, replacing everything else.
    pub(crate) fn create(&self, secrets: Secrets, lock: Option<KeyEncryptionKey>) -> Result<(), KeyError> {
        self.inner.lock().keep(secrets, lock, &self.env)
    }

    /// Unlocks the secrets in memory. Returns false and changes nothing if the key is wrong.
    pub(crate) fn unlock(&self, key: &KeyEncryptionKey) -> bool {
        let mut inner = self.inner.lock();
        let KeyState::Locked(stored) = &inner.state else { return true };
        let Some(secrets) = stored.opened(key) else { return false };
        inner.state = KeyState::Open { secrets, lock: Some(key.clone()) };
        true
    }

    /// Saves the secrets as the swarm requires: locked with this key, or unencrypted. If the log's key was
    /// unencrypted before, the log gets a new one; see [`KeyStore::unfinished_log_key`].
    pub(crate) fn follow(&self, wanted: Option<KeyEncryptionKey>) -> Result<(), KeyError> {
        let mut inner = self.inner.lock();
        let KeyState::Open { secrets, lock } = &inner.state else { return Ok(()) };
        if *lock == wanted {
            return Ok(());
        }
        let exposed = lock.is_none() && wanted.is_some();
        let secrets = secrets.clone();
        let secrets = if exposed { secrets.with_log_key(self.env.random().bytes()) } else { secrets };
        tracing::info!(locked = wanted.is_some(), "changed how this node's keys are stored");
        inner.keep(secrets, wanted, &self.env)
    }

    /// The key to encrypt the whole log with, as long as some of its files may still need an older one.
    pub(crate) fn unfinished_log_key(&self) -> Option<LogKey> {
        match &self.inner.lock().state {
            KeyState::Open { secrets, .. } => secrets.unfinished_log_key(),
            _ => None,
        }
    }

    /// Deletes the older log keys. Call this when the whole log is encrypted with its newest key.
    pub(crate) fn forget_older_log_keys(&self) -> Result<(), KeyError> {
        let mut inner = self.inner.lock();
        let KeyState::Open { secrets, lock } = &inner.state else { return Ok(()) };
        let (secrets, lock) = (secrets.clone().without_older_log_keys(), lock.clone());
        inner.keep(secrets, lock, &self.env)
    }

    /// Saves the keys unencrypted, because the node is a worker now and has no log. Writes nothing if they
    /// already are.
    pub(crate) fn settle_for_worker(&self) -> Result<(), KeyError> {
        let mut inner = self.inner.lock();
        let KeyState::Open { secrets, lock: Some(_) } = &inner.state else { return Ok(()) };
        let secrets = secrets.clone().without_older_log_keys();
        inner.keep(secrets, None, &self.env)
    }

    /// Deletes the keys when the node is no longer a member.
    pub(crate) fn forget(&self) -> Result<(), KeyError> {
        let mut inner = self.inner.lock();
        inner.state = KeyState::Absent;
        inner.file.remove().map_err(|source| inner.failed(source))
    }
}

impl KeyState {
    fn of(stored: StoredKeys) -> Self {
        match stored.content {
            StoredSecrets::Clear(secrets) => Self::Open { secrets, lock: None },
            StoredSecrets::Locked(_) => Self::Locked(stored),
        }
    }
}

impl Inner {
    /// Writes the file first, so that the keys in memory are always on disk.
    fn keep(&mut self, secrets: Secrets, lock: Option<KeyEncryptionKey>, env: &Env) -> Result<(), KeyError> {
        let stored = match &lock {
            None => Some(StoredKeys::clear(secrets.clone())),
            Some(key) => StoredKeys::locked(&secrets, key, env.random().bytes()),
        };
        let bytes = stored.ok_or(KeyError::Crypto)?.bytes();
        let bytes = bytes.map_err(|reason| self.failed(io::Error::other(reason)))?;
        self.file.write(&bytes).map_err(|source| self.failed(source))?;
        self.state = KeyState::Open { secrets, lock };
        Ok(())
    }

    fn failed(&self, source: io::Error) -> KeyError {
        KeyError::File { path: self.file.path().to_owned(), source }
    }

    fn missing(&self) -> KeyError {
        KeyError::Missing { path: self.file.path().to_owned() }
    }
}
