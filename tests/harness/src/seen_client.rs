//! Checks whether tasks see the real address of their client.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use parking_lot::Mutex;

/// The local addresses that this test program has used so far.
static BEFORE: Mutex<BTreeSet<SocketAddr>> = Mutex::new(BTreeSet::new());

/// Whether a task saw the client's real address and port. If the port was used before through another host,
/// only the address must match: the task's host still remembers the old connection, and must change the port
/// to tell them apart.
pub fn sees_client(seen: &str, local: SocketAddr) -> bool {
    let is_new = BEFORE.lock().insert(local);
    let same_address = || seen.parse::<SocketAddr>().is_ok_and(|seen| seen.ip() == local.ip());
    seen == local.to_string() || (!is_new && same_address())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_port_that_was_used_before_may_be_another() {
        let local: SocketAddr = "192.0.2.1:1000".parse().unwrap();
        assert!(!sees_client("192.0.2.1:7", local), "it is new");
        assert!(sees_client("192.0.2.1:7", local) && sees_client("192.0.2.1:1000", local));
        assert!(!sees_client("192.0.2.2:1000", local) && !sees_client("", local));
    }
}
