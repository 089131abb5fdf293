//! Splits the address of a host.

/// Splits `name:port`. An IPv6 address is in brackets, which are removed.
pub(crate) fn host_and_port(place: &str) -> Option<(&str, u16)> {
    let (name, port) = place.trim_end_matches('/').rsplit_once(':')?;
    let name = match name.strip_prefix('[') {
        Some(address) => address.strip_suffix(']')?,
        None if name.contains(':') => return None,
        None => name,
    };
    let port = port.parse().ok().filter(|port| *port != 0)?;
    (!name.is_empty() && !name.contains(['/', '@'])).then_some((name, port))
}
