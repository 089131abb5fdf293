//! Follows a change of the address that this node advertises, as after a reboot with DHCP.
//!
//! The node remembers which interface had the address. It takes no address of another one: a VPN's link may just not be up
//! yet, and behind NAT the address was never on any.

use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use skep_runtime::Env;

use crate::member::address::HostAddress;
use crate::member::record::Membership;

/// How often a manager looks whether it still has its address.
const PERIOD: Duration = Duration::from_secs(10);

/// The address to advertise on this host, and its interface; none if the record stays as it is.
pub(super) fn advertised(before: (SocketAddr, &str), host: &[HostAddress]) -> Option<(SocketAddr, String)> {
    let (address, interface) = before;
    let own = host.iter().find(|own| own.address == address.ip());
    let own = own.or_else(|| host.iter().find(|own| own.interface == interface && !own.loopback))?;
    let now = SocketAddr::from((own.address, address.port()));
    ((now, own.interface.as_str()) != before).then(|| (now, own.interface.clone()))
}

/// Returns some time after a manager's address has gone. A leader keeps its session then, so nothing else would tell.
pub(super) async fn until_gone(env: &Env, membership: &Membership) {
    if membership.manages().is_none() || membership.advertise_interface.is_empty() {
        return std::future::pending().await;
    }
    let bound = || UdpSocket::bind((membership.advertise.ip(), 0));
    loop {
        env.sleep(PERIOD).await;
        if bound().is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable) {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_interface_that_had_the_address_is_followed() {
        let own = |interface: &str, address: &str| HostAddress {
            interface: interface.into(),
            address: address.parse().unwrap(),
            loopback: false,
        };
        let host = [own("eth0", "10.0.0.2"), own("eth1", "10.1.0.2")];
        let after = |address: &str, interface| {
            advertised((address.parse().unwrap(), interface), &host).map(|(at, on)| format!("{at} {on}"))
        };
        assert_eq!(after("10.1.0.2:2377", "").unwrap(), "10.1.0.2:2377 eth1");
        assert_eq!(after("10.1.0.9:99", "eth1").unwrap(), "10.1.0.2:99 eth1");
        for (address, interface) in
            [("10.1.0.2:2377", "eth1"), ("203.0.113.1:2377", ""), ("10.9.0.1:2377", "wg0")]
        {
            assert_eq!(after(address, interface), None);
        }
    }
}
