//! Chooses the library that does rustls's cryptography.

use rustls::crypto::CryptoProvider;

/// The ciphers, key exchanges and signatures of ring.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but aws-lc, which has, would add a long C build to every installation"
)]
pub fn crypto_provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}
