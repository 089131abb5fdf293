//! Reads the keys that users have set.

use base64::Engine;
use base64::engine::{GeneralPurpose, general_purpose};
use skep_model::Content;

/// A key in base64 of either alphabet, with or without padding.
pub(super) fn decoded(secret: &Content) -> Result<Vec<u8>, String> {
    let text = String::from_utf8_lossy(&secret.0).trim_end_matches('=').replace('-', "+").replace('_', "/");
    let lenient = general_purpose::NO_PAD.with_decode_allow_trailing_bits(true);
    GeneralPurpose::new(&base64::alphabet::STANDARD, lenient)
        .decode(text)
        .map_err(|_| "the secret is not base64".into())
}
