//! The one key of a target.

use std::fmt;
use std::str::FromStr;

use ring::hmac;
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

use crate::format::{Id, random};
use crate::{Error, RepositoryKey, Result};

const PREFIX: &str = "SKEPBAK-1-";

/// 256 random bits. Their text is the restic password of every repository in the target.
#[derive(Clone)]
pub struct TargetKey(Zeroizing<[u8; 32]>);

impl TargetKey {
    pub fn generate() -> Self {
        Self(Zeroizing::new(random()))
    }

    /// The key of the repository at this path in the target. It is always the same.
    pub fn repository(&self, path: &str) -> RepositoryKey {
        let master = self.derive("master key", path.as_bytes());
        let salt = self.derive("salt", path.as_bytes());
        RepositoryKey::new(master, &Zeroizing::new(self.to_string()), &salt)
    }

    /// Bytes that reveal nothing about the key, nor about those for another purpose or subject.
    pub(crate) fn derive(&self, purpose: &str, subject: &[u8]) -> Zeroizing<[u8; 64]> {
        let key = hmac::Key::new(hmac::HMAC_SHA512, self.0.as_slice());
        let mut bytes = Zeroizing::new([0; 64]);
        bytes.copy_from_slice(hmac::sign(&key, &[purpose.as_bytes(), b"\0", subject].concat()).as_ref());
        bytes
    }
}

impl fmt::Display for TargetKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{PREFIX}{}-{}", Id(*self.0), Id::of(self.0.as_slice()).short())
    }
}

impl FromStr for TargetKey {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        let Some(rest) = text.trim().strip_prefix(PREFIX) else {
            return Err(Error::Invalid(format!("this is not a backup key: those start with {PREFIX}")));
        };
        rest.split_once('-')
            .and_then(|(digits, sum)| Id::parse(digits).filter(|key| Id::of(&key.0).short() == sum))
            .map(|key| Self(Zeroizing::new(key.0)))
            .ok_or_else(|| Error::Invalid("the backup key has a typo or is incomplete".into()))
    }
}

impl fmt::Debug for TargetKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("TargetKey(..)")
    }
}

impl PartialEq for TargetKey {
    fn eq(&self, other: &Self) -> bool {
        self.0.ct_eq(other.0.as_slice()).into()
    }
}

impl Eq for TargetKey {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_in_any_place_is_noticed() {
        let key = TargetKey::generate();
        let text = key.to_string();
        assert_eq!(format!(" {text}\n").parse(), Ok(key.clone()));
        for at in 0..text.len() {
            let mut wrong = text.clone();
            wrong.replace_range(at..=at, if &text[at..=at] == "0" { "1" } else { "0" });
            assert!(matches!(wrong.parse::<TargetKey>(), Err(Error::Invalid(_))), "{at}");
            assert!(text[..at].parse::<TargetKey>().is_err());
        }
        assert_eq!(format!("{key:?}"), "TargetKey(..)");
    }

    #[test]
    fn each_path_has_a_key_of_its_own() {
        let key = TargetKey::generate();
        let bytes = key.repository("db.1").to_bytes();
        assert_eq!(bytes, key.repository("db.1").to_bytes());
        assert_ne!(bytes[..64], key.repository("db.10").to_bytes()[..64]);
        assert_ne!(bytes[..64], TargetKey::generate().repository("db.1").to_bytes()[..64]);
        assert_eq!(RepositoryKey::from_bytes(&bytes).unwrap().to_bytes(), bytes);
        assert!(RepositoryKey::from_bytes(&bytes[..bytes.len() - 1]).is_err());
    }

    /// If this changes, no existing repository can be opened.
    #[test]
    fn derived_keys_stay_the_same() {
        let key = TargetKey(Zeroizing::new([7; 32]));
        assert_eq!(Id::of(&key.repository("swarm").to_bytes()).short(), "c4d439a8");
    }
}
