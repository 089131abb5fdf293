//! This node's keys for encrypted networks, and the file that stores them across restarts of the daemon.
//!
//! The file is in the directory for state that a reboot may remove. After a restart of the daemon the other
//! nodes still know its key, even if no manager can be reached. After a reboot the node has a new key.

use std::fs;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use skep_model::TunnelKey;
use skep_model::limits::{TUNNEL_KEY_FORMER_LIFE, TUNNEL_KEY_LIFE};

use super::own_key::OwnKey;
use crate::{NetworkError, Result};

/// The present key, and the previous one while it is still valid.
#[derive(Debug)]
pub(super) struct Keys {
    path: PathBuf,
    present: OwnKey,
    former: Option<OwnKey>,
}

impl Keys {
    /// Reads the keys of a previous daemon, or creates one.
    pub(super) fn open(directory: &Path) -> Result<Self> {
        let path = directory.join("tunnel-keys");
        let mut known = read(&path)?.into_iter();
        if let Some(present) = known.next() {
            return Ok(Self { path, present, former: known.next() });
        }
        let keys = Self { path, present: fresh()?, former: None };
        keys.write()?;
        Ok(keys)
    }

    /// The public key that the node sends to managers.
    pub(super) fn present(&self) -> TunnelKey {
        self.present.public
    }

    /// The key by which the other nodes know this one; the present key if they know none of the valid ones.
    pub(super) fn known(&self, known: Option<TunnelKey>) -> &OwnKey {
        self.all().find(|key| Some(key.public) == known).unwrap_or(&self.present)
    }

    /// The previous key, while it is valid.
    pub(super) fn former(&self) -> Option<&OwnKey> {
        self.former.as_ref()
    }

    /// All valid keys, the newest first.
    pub(super) fn all(&self) -> impl Iterator<Item = &OwnKey> {
        std::iter::once(&self.present).chain(&self.former)
    }

    /// Whether a new key is due. The other nodes must know the present one first, because only one previous
    /// key is kept.
    pub(super) fn is_old(&self, known: Option<TunnelKey>) -> bool {
        known == Some(self.present()) && age(&self.present) >= TUNNEL_KEY_LIFE.as_secs()
    }

    /// Creates a new key and writes it to disk before anybody is told. The key that the other nodes know
    /// remains valid as the previous one.
    pub(super) fn rotate(&mut self, known: Option<TunnelKey>) -> Result<()> {
        let before = std::mem::replace(&mut self.present, fresh()?);
        let kept = self.former.take().filter(|key| Some(key.public) == known);
        self.former = Some(kept.unwrap_or(before));
        self.write()
    }

    /// Whether the previous key has been valid for long enough, even if it is still in use. This time starts
    /// only when managers know the present key.
    pub(super) fn former_is_over(&self, known: Option<TunnelKey>) -> bool {
        known == Some(self.present()) && age(&self.present) >= TUNNEL_KEY_FORMER_LIFE.as_secs()
    }

    /// Deletes the previous key.
    pub(super) fn forget_former(&mut self) -> Result<()> {
        self.former = None;
        self.write()
    }

    fn write(&self) -> Result<()> {
        let line = |key: &OwnKey| format!("{} {}\n", key.made, hex::encode(key.secret().as_bytes()));
        let text: String = self.all().map(line).collect();
        skep_files::replace_private(&self.path, text.as_bytes())
            .map_err(|source| file("write", &self.path, source))
    }
}

fn fresh() -> Result<OwnKey> {
    let path = Path::new("/dev/urandom");
    let failure = |source| file("read", path, source);
    let mut secret = [0; 32];
    fs::File::open(path).and_then(|mut source| source.read_exact(&mut secret)).map_err(failure)?;
    Ok(OwnKey::new(secret, now()))
}

pub(super) fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs())
}

fn age(key: &OwnKey) -> u64 {
    now().saturating_sub(key.made)
}

/// The keys in the file, the newest first; empty if the file is invalid.
fn read(path: &Path) -> Result<Vec<OwnKey>> {
    match fs::read_to_string(path) {
        Ok(text) => {
            let keys: Option<Vec<OwnKey>> = text.lines().map(key_of).collect();
            if keys.is_none() {
                tracing::warn!(path = %path.display(), "the keys for encrypted networks cannot be read: making a new one");
            }
            Ok(keys.unwrap_or_default())
        }
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        Err(source) => Err(file("read", path, source)),
    }
}

fn key_of(line: &str) -> Option<OwnKey> {
    let (made, digits) = line.split_once(' ')?;
    Some(OwnKey::new(hex::FromHex::from_hex(digits).ok()?, made.parse().ok()?))
}

fn file(action: &'static str, path: &Path, source: std::io::Error) -> NetworkError {
    NetworkError::File { action, path: path.display().to_string(), source }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn keys_survive_the_daemon_and_nobody_else_may_read_them() {
        let directory = tempfile::tempdir().unwrap();
        let mut keys = Keys::open(directory.path()).unwrap();
        let first = keys.present();
        assert_eq!(Keys::open(directory.path()).unwrap().present(), first);
        keys.rotate(Some(first)).unwrap();
        keys.rotate(Some(first)).unwrap();
        assert_ne!(keys.present(), first);
        let again = Keys::open(directory.path()).unwrap();
        assert_eq!(again.all().map(|key| key.public).collect::<Vec<_>>(), [keys.present(), first]);
        let mode = fs::metadata(directory.path().join("tunnel-keys")).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        keys.forget_former().unwrap();
        assert_eq!(Keys::open(directory.path()).unwrap().all().count(), 1);
        fs::write(directory.path().join("tunnel-keys"), "nonsense").unwrap();
        assert_ne!(Keys::open(directory.path()).unwrap().present(), keys.present());
    }

    #[test]
    fn a_key_grows_old_once_the_others_know_it() {
        let directory = tempfile::tempdir().unwrap();
        let mut keys = Keys::open(directory.path()).unwrap();
        let known = Some(keys.present());
        assert!(!keys.is_old(known) && !keys.former_is_over(known));
        keys.present.made -= TUNNEL_KEY_LIFE.as_secs();
        assert!(keys.is_old(known) && keys.former_is_over(known));
        assert!(!keys.is_old(None) && !keys.former_is_over(None), "managers cannot be reached");
    }
}
