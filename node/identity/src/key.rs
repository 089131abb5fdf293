//! Makes private keys.

use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};

/// A key for a node, an authority or a route. rcgen's default is P-384, which makes each handshake many times slower.
pub(crate) fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_use_the_fast_curve() {
        assert_eq!(new_key().unwrap().algorithm(), &PKCS_ECDSA_P256_SHA256);
    }
}
