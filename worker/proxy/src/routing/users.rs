//! Basic authentication (RFC 7617).

use std::collections::HashSet;
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine};
use parking_lot::Mutex;
use subtle::ConstantTimeEq;
use tokio::sync::Semaphore;

use crate::limits;

/// One hash at a time, so that guessing can never take more than one CPU.
static HASHING: Semaphore = Semaphore::const_new(1);

/// Checks a list of users: lines of `user:hash` or `user:password`, empty lines, and comments that
/// begin with `#`. The message names the line, but nothing in it.
pub fn check_users(text: &str) -> Result<(), String> {
    Users::parse(text).map(drop)
}

pub(crate) struct Users {
    /// The digests of `user:password`.
    plain: Vec<[u8; 32]>,
    /// The digest of each name, and its hash.
    hashed: Vec<([u8; 32], String)>,
    /// The digests of `user:password` that were found to fit a hash.
    checked: Mutex<HashSet<[u8; 32]>>,
    waiting: Semaphore,
    /// Lets only one request queue for `HASHING`, so that lists take turns.
    turn: Semaphore,
}

pub(crate) enum Admission {
    Admitted,
    Refused,
    Busy,
}

impl Users {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let (hashed, plain): (Vec<_>, Vec<_>) =
            skep_model::route_users(text)?.into_iter().partition(|user| user.is_hashed);
        let plain =
            plain.iter().map(|user| digest(format!("{}:{}", user.name, user.secret).as_bytes())).collect();
        let hashed =
            hashed.iter().map(|user| (digest(user.name.as_bytes()), user.secret.to_owned())).collect();
        let (waiting, turn) = (Semaphore::new(limits::PASSWORDS_WAITING), Semaphore::new(1));
        Ok(Self { plain, hashed, checked: Mutex::default(), waiting, turn })
    }

    /// Takes the value of `Authorization`.
    pub(crate) async fn admit(self: &Arc<Self>, field: Option<&[u8]>) -> Admission {
        let Some(pair) = field.and_then(credentials) else { return Admission::Refused };
        let key = digest(&pair);
        let plain = self.plain.iter().fold(false, |found, one| found | bool::from(one.ct_eq(&key)));
        if plain || self.checked.lock().contains(&key) {
            return Admission::Admitted;
        }
        if self.hashed.is_empty() {
            return Admission::Refused;
        }
        let Ok(_place) = self.waiting.try_acquire() else { return Admission::Busy };
        let _turn = self.turn.acquire().await;
        // A browser sends many requests at once, and one of them may have been checked meanwhile.
        if self.checked.lock().contains(&key) {
            return Admission::Admitted;
        }
        let (users, hashing) = (Arc::clone(self), HASHING.acquire().await);
        let verify = move || {
            let _hashing = hashing;
            users.verify(&pair)
        };
        if !tokio::task::spawn_blocking(verify).await.unwrap_or(false) {
            return Admission::Refused;
        }
        let mut checked = self.checked.lock();
        if checked.len() >= limits::PASSWORDS_REMEMBERED {
            checked.clear();
        }
        checked.insert(key);
        Admission::Admitted
    }

    /// An unknown name is checked against another user's hash, so that it takes as long as a known one.
    fn verify(&self, pair: &[u8]) -> bool {
        let Some(colon) = pair.iter().position(|byte| *byte == b':') else { return false };
        let name = digest(&pair[..colon]);
        let own = self
            .hashed
            .iter()
            .fold(None, |own, user| if user.0.ct_eq(&name).into() { Some(user) } else { own });
        let Some((_, hash)) = own.or(self.hashed.first()) else { return false };
        super::password_hashes::verify(&pair[colon + 1..], hash) & own.is_some()
    }
}

fn credentials(field: &[u8]) -> Option<Vec<u8>> {
    let (scheme, encoded) = field.split_at_checked("basic ".len())?;
    BASE64_STANDARD.decode(encoded.trim_ascii()).ok().filter(|_| scheme.eq_ignore_ascii_case(b"basic "))
}

pub(super) fn digest(bytes: &[u8]) -> [u8; 32] {
    let mut digest = [0; 32];
    digest.copy_from_slice(ring::digest::digest(&ring::digest::SHA256, bytes).as_ref());
    digest
}
