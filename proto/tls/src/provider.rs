//! Chooses the library that does rustls's cryptography.

use rustls::NamedGroup;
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

/// The same without P-384. A server of rustls chooses that whenever both sides have it, in whatever order they list it, and spends a
/// round trip to ask the client for it. Every client of TLS 1.3 must have P-256 (RFC 8446, section 9.1).
#[must_use]
pub fn server_provider() -> CryptoProvider {
    let mut provider = crypto_provider();
    provider.kx_groups.retain(|group| group.name() != NamedGroup::secp384r1);
    provider
}
