//! Checks a password against a hash that `htpasswd` has written.

use base64::prelude::{BASE64_STANDARD, Engine};
use md5::{Digest, Md5};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use subtle::ConstantTimeEq;

/// Apache's MD5 takes time in proportion to a password's length. `htpasswd` accepts none that is longer.
const PASSWORD_BYTES: usize = 256;

pub(super) fn verify(password: &[u8], hash: &str) -> bool {
    let computed = if let Some(rest) = hash.strip_prefix("{SHA}") {
        (BASE64_STANDARD.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, password)), rest)
    } else if let Some((salt, rest)) = hash.strip_prefix("$apr1$").and_then(|rest| rest.split_once('$')) {
        (apache_md5(&password[..password.len().min(PASSWORD_BYTES)], salt.as_bytes()), rest)
    } else {
        return bcrypt::verify(password, hash).unwrap_or(false);
    };
    computed.0.as_bytes().ct_eq(computed.1.as_bytes()).into()
}

fn apache_md5(password: &[u8], salt: &[u8]) -> String {
    let mixed = Md5::digest([password, salt, password].concat());
    let mut first = [password, b"$apr1$", salt].concat();
    first.extend(mixed.iter().cycle().take(password.len()));
    let bits = (0..usize::BITS - password.len().leading_zeros()).map(|bit| password.len() >> bit & 1);
    first.extend(bits.map(|bit| if bit == 1 { 0 } else { password[0] }));
    let sum = (0..1000).fold(Md5::digest(first), |sum, round| {
        let (before, after) = if round % 2 == 1 { (password, &sum[..]) } else { (&sum[..], password) };
        let unless_multiple = |number, bytes| if round % number == 0 { &[][..] } else { bytes };
        Md5::digest([before, unless_multiple(3, salt), unless_multiple(7, password), after].concat())
    });
    // The bytes in this order are one number, which is written with its lowest six bits first.
    let order = [11, 4, 10, 5, 3, 9, 15, 2, 8, 14, 1, 7, 13, 0, 6, 12];
    let number = u128::from_be_bytes(order.map(|at| sum[at]));
    let digits = b"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    (0..22).map(|place| char::from(digits[(number >> (6 * place)) as usize & 63])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_that_htpasswd_wrote_fit_their_passwords_only() {
        for (password, hash) in [
            ("a", "$apr1$/YfT20zb$SuKM7eh55Zr7VGRRdZv4k/"),
            ("a password of more than sixteen bytes", "$apr1$hOVOqrZx$IuWKkYGuUci1eB8I4ck/M0"),
            ("pä:ss", "{SHA}bGkQtTTkOUsshX+8+f+zizTHrUw="),
        ] {
            assert!(verify(password.as_bytes(), hash), "{hash}");
            assert!(!verify(b"", hash) && !verify(hash.as_bytes(), hash), "{hash}");
        }
    }
}
