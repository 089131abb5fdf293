//! Reads `/etc/hosts`, as hosts(5) describes it.

use std::net::SocketAddr;

use crate::address;

/// The addresses of all lines that have this name or alias. Lines that cannot be read are skipped.
pub(crate) fn addresses(text: &str, name: &str) -> Vec<SocketAddr> {
    let of_line = |line: &str| {
        let mut words = line.split('#').next()?.split_whitespace();
        let first = words.next()?;
        let is_named = words.any(|word| word.trim_end_matches('.').eq_ignore_ascii_case(name));
        is_named.then(|| address::parse(first, 0))?
    };
    text.lines().filter_map(of_line).collect()
}
