//! The key of one repository.

use std::fmt;

use serde::Deserialize;
use zeroize::Zeroizing;

use crate::format::{Cipher, Id, base64};
use crate::{Error, Result};

/// The password is random, so scrypt has nothing to protect and can be cheap.
const SCRYPT_LOG_N: u8 = 8;
const SCRYPT_R: u32 = 8;
const USERNAME: &str = "skep";

/// A repository's master key, and the key file from which restic gets it with the target's key as the password.
#[derive(Clone)]
pub struct RepositoryKey {
    master: Zeroizing<[u8; 64]>,
    file: Vec<u8>,
}

impl RepositoryKey {
    /// The JSON is spelt out, because the name of a key file is its hash and must never change.
    pub(super) fn new(master: Zeroizing<[u8; 64]>, password: &str, salt: &[u8; 64]) -> Self {
        let (encrypt, k, r) = (base64(&master[..32]), base64(&master[32..48]), base64(&master[48..]));
        let plain = Zeroizing::new(format!(r#"{{"mac":{{"k":"{k}","r":"{r}"}},"encrypt":"{encrypt}"}}"#));
        let data = base64(&Cipher::new(&stretch(password, salt)).seal_repeatably(plain.as_bytes()));
        let (n, salt) = (1 << SCRYPT_LOG_N, base64(salt));
        let who = format!(r#""created":"1970-01-01T00:00:00Z","username":"{USERNAME}","hostname":"""#);
        let how = format!(r#""kdf":"scrypt","N":{n},"r":{SCRYPT_R},"p":1"#);
        Self { master, file: format!(r#"{{{who},{how},"salt":"{salt}","data":"{data}"}}"#).into_bytes() }
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        [self.master.as_slice(), &self.file].concat()
    }

    /// # Errors
    /// If the bytes are not from [`Self::to_bytes`].
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        match bytes.split_first_chunk() {
            Some((master, file)) if is_our_key_file(file) => {
                Ok(Self { master: Zeroizing::new(*master), file: file.to_vec() })
            }
            _ => Err(Error::Invalid("this is not the key of a repository".into())),
        }
    }

    pub(crate) fn cipher(&self) -> Cipher {
        Cipher::new(&self.master)
    }

    pub(crate) fn file(&self) -> &[u8] {
        &self.file
    }

    pub(crate) fn file_id(&self) -> Id {
        Id::of(&self.file)
    }
}

impl fmt::Debug for RepositoryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RepositoryKey(..)")
    }
}

/// Whether Skep wrote this key file, with whichever key.
pub(crate) fn is_our_key_file(file: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct KeyFile {
        username: String,
        hostname: String,
    }
    serde_json::from_slice(file).is_ok_and(|key: KeyFile| key.username == USERNAME && key.hostname.is_empty())
}

#[expect(clippy::expect_used, reason = "only the constant parameters could be wrong")]
fn stretch(password: &str, salt: &[u8]) -> Zeroizing<[u8; 64]> {
    let mut key = Zeroizing::new([0; 64]);
    let params = scrypt::Params::new(SCRYPT_LOG_N, SCRYPT_R, 1).expect("valid parameters");
    scrypt::scrypt(password.as_bytes(), salt, &params, key.as_mut_slice()).expect("a valid length");
    key
}
