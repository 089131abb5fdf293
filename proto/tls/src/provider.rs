//! Chooses the library that does rustls's cryptography.

use rustls::crypto::CryptoProvider;
use rustls::crypto::ring::kx_group;

/// The ciphers, key exchanges and signatures of ring.
#[must_use]
#[expect(
    deprecated,
    reason = "ring has no post-quantum key exchange, but aws-lc, which has, would add a long C build to every installation"
)]
pub fn crypto_provider() -> CryptoProvider {
    // A client uses the first. rustls would begin with P-384, which takes ten times as long.
    let kx_groups = vec![kx_group::X25519, kx_group::SECP256R1, kx_group::SECP384R1];
    CryptoProvider { kx_groups, ..rustls::crypto::ring::default_provider() }
}
