//! Finds hashes in a `basic_auth` secret that the proxy takes for plain passwords.
//!
//! They cannot be refused, because a real password may look the same.

use skep_model::{Check, Finding, Route, route_users};
use skep_store::View;

use super::table::content;

pub(super) fn unsupported_hash(view: &View, route: &Route) -> Option<Finding> {
    let secret = route.basic_auth.as_ref()?;
    let line = suspect_line(&String::from_utf8_lossy(&content(view, Some(secret)).0))?;
    let name = &secret.name;
    let failed = format!("the basic_auth of {} may have an unsupported hash", route.name());
    let cause = format!("line {line} of secret {name} looks like a hash, but is used as a plain password");
    let fix =
        format!("write it with `htpasswd -nB USER`, then run: skep secret update --update-from FILE {name}");
    Some(Finding::warning(Check::Services, failed).cause(cause).fix(fix).at(route.name()).about("basic_auth"))
}

/// The number of the first line whose plain password looks like a hash.
fn suspect_line(text: &str) -> Option<usize> {
    let is_suspect = |line: &str| {
        let users = route_users(line).unwrap_or_default();
        users.iter().any(|user| !user.is_hashed && (is_des_crypt(user.secret) || names_scheme(user.secret)))
    };
    text.lines().position(is_suspect).map(|index| index + 1)
}

/// What `htpasswd -d` writes: 2 characters of salt, and 64 bits in 11 more, so the last one ends in two zero bits. All but
/// about one in 400 have letters of both cases.
fn is_des_crypt(text: &str) -> bool {
    text.len() == 13
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"./".contains(&byte))
        && text.ends_with(|last| ".26AEIMQUYcgkosw".contains(last))
        && text.contains(char::is_uppercase)
        && text.contains(char::is_lowercase)
}

/// `$scheme$` or `{SCHEME}`, followed by at least 128 bits in base64.
fn names_scheme(text: &str) -> bool {
    [('$', '$'), ('{', '}')].into_iter().any(|(open, close)| {
        let parts = text.strip_prefix(open).and_then(|rest| rest.split_once(close));
        parts.is_some_and(|(scheme, hash)| {
            scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-') && hash.len() >= 22
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsupported_hashes_are_told_from_passwords_and_supported_hashes() {
        let line = |secret| suspect_line(&format!("# users\nann:plain\nbob:{secret}\n"));
        for hash in ["abNANd1rDfiNc", "{MD5}Xr4ilOzQ4PCOq3aQ0qbuaQ==", "$P$B12345678abcdefghijklmnopqrstuv"] {
            assert_eq!(line(hash), Some(3), "{hash}");
        }
        for other in ["correcthorses", "CorrectHorse1", "$ecret$", "$apr1$/YfT20zb$SuKM7eh55Zr7VGRRdZv4k/"] {
            assert_eq!(line(other), None, "{other}");
        }
    }
}
