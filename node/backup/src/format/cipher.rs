//! AES-256 in counter mode with Poly1305-AES. Sealed bytes are a nonce, the ciphertext and its tag.

use aes::cipher::{BlockCipherEncrypt, InnerIvInit, KeyInit, StreamCipher};
use aes::{Aes128, Aes256};
use poly1305::Poly1305;
use poly1305::universal_hash::KeyInit as _;
use rand::rngs::OsRng;
use rand::{RngCore, TryRngCore};
use ring::hmac;
use subtle::ConstantTimeEq;

/// How much longer sealed bytes are than plain ones.
pub(crate) const SEAL_BYTES: usize = 32;

type Block = [u8; 16];

pub(crate) struct Cipher {
    encrypt: Aes256,
    mac_k: Aes128,
    mac_r: Block,
    /// For values that must be secret but the same each time.
    derive: hmac::Key,
}

impl Cipher {
    /// The key has restic's order: 32 bytes for the encryption, then `k` and `r` of the tag.
    pub(crate) fn new(key: &[u8; 64]) -> Self {
        fn part<const N: usize>(key: &[u8; 64], start: usize) -> [u8; N] {
            std::array::from_fn(|at| key[start + at])
        }
        Self {
            encrypt: Aes256::new(&part::<32>(key, 0).into()),
            mac_k: Aes128::new(&part::<16>(key, 32).into()),
            mac_r: part(key, 48),
            derive: hmac::Key::new(hmac::HMAC_SHA256, key),
        }
    }

    /// Up to 32 secret bytes that depend only on the key and the subject.
    pub(crate) fn derive<const N: usize>(&self, subject: &[u8]) -> [u8; N] {
        const { assert!(N <= 32) };
        let tag = hmac::sign(&self.derive, subject);
        std::array::from_fn(|at| tag.as_ref()[at])
    }

    pub(crate) fn seal(&self, plain: &[u8]) -> Vec<u8> {
        self.seal_with(random(), plain)
    }

    /// The same bytes give the same result, so two hosts that write a file at once write the same.
    pub(crate) fn seal_repeatably(&self, plain: &[u8]) -> Vec<u8> {
        self.seal_with(self.derive(&[b"nonce\0", plain].concat()), plain)
    }

    /// None if the bytes were changed, or sealed with another key.
    pub(crate) fn open(&self, sealed: &[u8]) -> Option<Vec<u8>> {
        let (nonce, rest) = sealed.split_first_chunk()?;
        let (ciphertext, tag) = rest.split_last_chunk::<16>()?;
        bool::from(self.tag(nonce, ciphertext).ct_eq(tag)).then(|| {
            let mut plain = ciphertext.to_vec();
            self.apply(nonce, &mut plain);
            plain
        })
    }

    fn seal_with(&self, nonce: Block, plain: &[u8]) -> Vec<u8> {
        let mut sealed = Vec::with_capacity(plain.len() + SEAL_BYTES);
        sealed.extend_from_slice(&nonce);
        sealed.extend_from_slice(plain);
        self.apply(&nonce, &mut sealed[nonce.len()..]);
        let tag = self.tag(&nonce, &sealed[nonce.len()..]);
        sealed.extend_from_slice(&tag);
        sealed
    }

    fn apply(&self, nonce: &Block, bytes: &mut [u8]) {
        let core = ctr::CtrCore::inner_iv_init(self.encrypt.clone(), nonce.into());
        ctr::Ctr128BE::from_core(core).apply_keystream(bytes);
    }

    fn tag(&self, nonce: &Block, ciphertext: &[u8]) -> Block {
        let mut pad = (*nonce).into();
        self.mac_k.encrypt_block(&mut pad);
        let mut key = [0; 32];
        key[..16].copy_from_slice(&self.mac_r);
        key[16..].copy_from_slice(&pad);
        Poly1305::new(&key.into()).compute_unpadded(ciphertext).into()
    }
}

/// Bytes from the kernel's generator.
pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    OsRng.unwrap_err().fill_bytes(&mut bytes);
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_change_is_noticed() {
        let cipher = Cipher::new(&random());
        let sealed = cipher.seal(b"more than a block of sixteen bytes");
        assert_eq!(cipher.open(&sealed).unwrap(), b"more than a block of sixteen bytes");
        assert_eq!(Cipher::new(&random()).open(&sealed), None);
        assert_ne!(cipher.seal(b"same"), cipher.seal(b"same"));
        for at in 0..sealed.len() {
            let mut changed = sealed.clone();
            changed[at] ^= 1;
            assert_eq!(cipher.open(&changed), None);
            assert_eq!(cipher.open(&sealed[..at]), None);
        }
    }
}
