//! Reads the users of a route: lines of `user:hash` or `user:password`.

use std::collections::BTreeSet;

use crate::limits;

/// How the hashes begin that the proxy cannot check. They must not pass as passwords.
const OTHER_HASHES: [&str; 7] = ["{SSHA}", "$1$", "$5$", "$6$", "$y$", "$argon2", "$$apr1"];

#[derive(Clone, Copy)]
pub struct RouteUser<'t> {
    pub name: &'t str,
    /// The password, or its hash.
    pub secret: &'t str,
    pub is_hashed: bool,
}

impl std::fmt::Debug for RouteUser<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("RouteUser(..)")
    }
}

/// Empty lines, and those that begin with `#`, are skipped.
///
/// # Errors
/// The number of the first wrong line, but nothing that is in it.
pub fn route_users(text: &str) -> Result<Vec<RouteUser<'_>>, String> {
    let mut users = Vec::new();
    let mut names = BTreeSet::new();
    let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim).zip(1..);
    for (line, number) in lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#')) {
        let wrong = |what: &str| format!("line {number} {what}: write it with `htpasswd -nB USER`");
        let parts = line.split_once(':').filter(|(name, secret)| !name.is_empty() && !secret.is_empty());
        let (name, secret) = parts.ok_or_else(|| wrong("is not user:password"))?;
        let is_bcrypt = ["$2a$", "$2b$", "$2x$", "$2y$", "$$2"].iter().any(|start| secret.starts_with(start));
        let older = is_older_hash_whole(secret);
        if !names.insert(name) {
            return Err(format!("line {number} repeats a user: remove one of the lines"));
        } else if OTHER_HASHES.iter().any(|start| secret.starts_with(start)) {
            return Err(wrong("has a hash other than bcrypt, $apr1$ or {SHA}"));
        } else if older == Some(false) {
            return Err(wrong("has a damaged hash"));
        } else if is_bcrypt {
            let cost = bcrypt_cost(secret).ok_or_else(|| wrong("has a damaged bcrypt hash"))?;
            if !(4..=limits::BCRYPT_COST_MAX).contains(&cost) {
                return Err(wrong(&format!("has a cost outside of 4 to {}", limits::BCRYPT_COST_MAX)));
            }
        }
        users.push(RouteUser { name, secret, is_hashed: is_bcrypt || older.is_some() });
    }
    if users.is_empty() {
        Err("there is no user: write a line with `htpasswd -nB USER`".into())
    } else {
        Ok(users)
    }
}

/// Whether one of Apache's MD5 or SHA-1 hashes has the right length. None if it begins like neither.
fn is_older_hash_whole(hash: &str) -> Option<bool> {
    if let Some(md5) = hash.strip_prefix("$apr1$") {
        return Some(md5.split_once('$').is_some_and(|(salt, sum)| salt.len() <= 8 && sum.len() == 22));
    }
    let sha1 = hash.strip_prefix("{SHA}")?;
    Some(sha1.len() == 28)
}

/// A hash is `$2y$`, two digits, `$`, and 53 characters of salt and digest.
fn bcrypt_cost(hash: &str) -> Option<u32> {
    let (cost, rest) = hash.get(4..)?.split_once('$')?;
    let is_whole =
        rest.len() == 53 && rest.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"./".contains(&byte));
    if cost.len() == 2 && is_whole { cost.parse().ok() } else { None }
}
