//! Basic authentication (RFC 7617).

use std::collections::HashSet;
use std::sync::{Arc, Mutex};

use base64::prelude::{BASE64_STANDARD, Engine};
use subtle::ConstantTimeEq;
use tokio::sync::Semaphore;

use crate::limits;
use crate::process::lock;

/// One hash at a time, so that guessing can never take more than one CPU.
static HASHING: Semaphore = Semaphore::const_new(1);
/// How the hashes begin that htpasswd and crypt write, other than bcrypt. They must not pass as passwords.
const OTHER_HASHES: [&str; 8] = ["$apr1$", "{SHA}", "{SSHA}", "$1$", "$5$", "$6$", "$y$", "$argon2"];

/// Checks a list of users: lines of `user:bcrypt-hash` or `user:password`, empty lines, and comments that
/// begin with `#`. The message names the line, but nothing in it.
pub fn check_users(text: &str) -> Result<(), String> {
    Users::parse(text).map(drop)
}

pub(crate) struct Users {
    /// The digests of `user:password`.
    plain: Vec<[u8; 32]>,
    /// The digest of each name, and its bcrypt hash.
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
        let (mut plain, mut hashed, mut names) = (Vec::new(), Vec::new(), HashSet::new());
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).zip(1..);
        for (line, number) in lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#')) {
            let wrong = |what: &str| format!("line {number} {what}: write it with `htpasswd -nB USER`");
            let parts = line.split_once(':').filter(|(name, secret)| !name.is_empty() && !secret.is_empty());
            let (name, secret) = parts.ok_or_else(|| wrong("is not user:password"))?;
            if !names.insert(name) {
                return Err(format!("line {number} repeats a user: remove one of the lines"));
            } else if ["$2a$", "$2b$", "$2x$", "$2y$", "$$2"].iter().any(|start| secret.starts_with(start)) {
                let hash: bcrypt::HashParts =
                    secret.parse().map_err(|_| wrong("has a damaged bcrypt hash"))?;
                if !(4..=limits::BCRYPT_COST).contains(&hash.get_cost()) {
                    return Err(wrong(&format!("has a cost outside of 4 to {}", limits::BCRYPT_COST)));
                }
                hashed.push((digest(name.as_bytes()), secret.to_owned()));
            } else if OTHER_HASHES.iter().any(|start| secret.starts_with(start)) {
                return Err(wrong("has a hash other than bcrypt"));
            } else {
                plain.push(digest(line.as_bytes()));
            }
        }
        if names.is_empty() {
            return Err("there is no user: write a line with `htpasswd -nB USER`".into());
        }
        let (waiting, turn) = (Semaphore::new(limits::PASSWORDS_WAITING), Semaphore::new(1));
        Ok(Self { plain, hashed, checked: Mutex::default(), waiting, turn })
    }

    /// Takes the value of `Authorization`.
    pub(crate) async fn admit(self: &Arc<Self>, field: Option<&[u8]>) -> Admission {
        let Some(pair) = field.and_then(credentials) else { return Admission::Refused };
        let key = digest(&pair);
        let plain = self.plain.iter().fold(false, |found, one| found | bool::from(one.ct_eq(&key)));
        if plain || lock(&self.checked).contains(&key) {
            return Admission::Admitted;
        }
        if self.hashed.is_empty() {
            return Admission::Refused;
        }
        let Ok(_place) = self.waiting.try_acquire() else { return Admission::Busy };
        let _turn = self.turn.acquire().await;
        // A browser sends many requests at once, and one of them may have been checked meanwhile.
        if lock(&self.checked).contains(&key) {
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
        let mut checked = lock(&self.checked);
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
        bcrypt::verify(&pair[colon + 1..], hash).unwrap_or(false) & own.is_some()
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
