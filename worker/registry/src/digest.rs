//! Computes digests of content.

use std::fmt;

use ring::digest::{Context, SHA256, SHA512};

/// Computes a digest piece by piece.
#[derive(Clone)]
pub(crate) struct Hasher {
    algorithm: &'static str,
    context: Context,
}

impl Hasher {
    /// Uses the same algorithm as the given digest. The default is SHA-256.
    pub(crate) fn like(digest: &str) -> Self {
        if digest.starts_with("sha512:") {
            return Self { algorithm: "sha512", context: Context::new(&SHA512) };
        }
        Self { algorithm: "sha256", context: Context::new(&SHA256) }
    }

    pub(crate) fn update(&mut self, bytes: &[u8]) {
        self.context.update(bytes);
    }

    pub(crate) fn digest(self) -> String {
        let bytes = self.context.finish();
        let digits = hex::encode(bytes.as_ref());
        format!("{}:{digits}", self.algorithm)
    }

    /// The digest of `bytes`, with the same algorithm as the digest `like`.
    pub(crate) fn of(bytes: &[u8], like: &str) -> String {
        let mut hasher = Self::like(like);
        hasher.update(bytes);
        hasher.digest()
    }
}

impl fmt::Debug for Hasher {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.algorithm)
    }
}
