//! Reads the end of the state that a keeper hands over, which is shorter if that keeper is of an earlier release.

use super::lease::Lease;

/// The AppArmor profile of each container, and the node's lease. A keeper that does not know them has given out none.
pub(super) fn profiles_and_lease(bytes: &[u8]) -> postcard::Result<(Vec<Option<String>>, Lease)> {
    if bytes.is_empty() {
        return Ok((Vec::new(), Lease::default()));
    }
    let (profiles, rest) = postcard::take_from_bytes(bytes)?;
    let lease = if rest.is_empty() { Lease::default() } else { postcard::from_bytes(rest)? };
    Ok((profiles, lease))
}
