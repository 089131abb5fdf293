//! Converts the choices of addresses that only a network of one host offers.

use std::mem::take;
use std::net::IpAddr;

use skep_model::{LocalAddressing, Subnet, Subnet6};

use crate::{Ipam, IpamConfig, Unsupported};

impl Ipam {
    /// Takes them out of a request.
    ///
    /// # Errors
    /// If an address or range is not in its subnet.
    pub fn take_local(&mut self) -> Result<LocalAddressing, Unsupported> {
        let mut local = LocalAddressing::default();
        for config in self.config.iter_mut().flatten() {
            for (name, text) in config.auxiliary_addresses.take().unwrap_or_default() {
                let address = text.parse().ok().filter(|it| config.contains(*it));
                local
                    .reserved
                    .insert(address.ok_or_else(|| config.lacks("AuxiliaryAddresses", &text))?, name);
            }
            let Ok(subnet) = config.subnet.parse::<Subnet6>() else { continue };
            if let Some(text) = Some(take(&mut config.ip_range)).filter(|text| !text.is_empty()) {
                let fits = |it: &Subnet6| subnet.contains(it.address) && it.prefix_bits >= subnet.prefix_bits;
                local.range6 =
                    Some(text.parse().ok().filter(fits).ok_or_else(|| config.lacks("IPRange", &text))?);
            }
            if let Some(text) = Some(take(&mut config.gateway)).filter(|text| !text.is_empty()) {
                let address = text.parse().ok().filter(|it| subnet.contains(*it));
                local.gateway6 = Some(address.ok_or_else(|| config.lacks("Gateway", &text))?);
            }
        }
        Ok(local)
    }

    /// Adds them to an answer.
    pub fn show_local(&mut self, local: &LocalAddressing) {
        for config in self.config.iter_mut().flatten() {
            for (address, name) in &local.reserved {
                if config.contains(*address) {
                    config
                        .auxiliary_addresses
                        .get_or_insert_default()
                        .insert(name.clone(), address.to_string());
                }
            }
            if config.subnet.contains(':') {
                config.ip_range = local.range6.map(|range| range.to_string()).unwrap_or_default();
                if let Some(gateway) = local.gateway6 {
                    config.gateway = gateway.to_string();
                }
            }
        }
    }
}

impl IpamConfig {
    fn contains(&self, address: IpAddr) -> bool {
        match address {
            IpAddr::V4(address) => self.subnet.parse().is_ok_and(|it: Subnet| it.contains(address)),
            IpAddr::V6(address) => self.subnet.parse().is_ok_and(|it: Subnet6| it.contains(address)),
        }
    }

    fn lacks(&self, field: &str, text: &str) -> Unsupported {
        Unsupported::value(
            &format!("IPAM.Config.{field}"),
            format!("'{text}' is not in the subnet '{}'", self.subnet),
        )
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn they_come_back_and_must_be_in_their_subnet() {
        let config = json!([{"Subnet": "fd00::/64", "IPRange": "fd00::1:0/112", "Gateway": "fd00::9", "AuxiliaryAddresses": {"a": "fd00::5"}}]);
        let mut ipam: Ipam = serde_json::from_value(json!({"Config": config})).unwrap();
        let local = ipam.take_local().unwrap();
        assert_eq!(json!(ipam.config), json!([{"Subnet": "fd00::/64"}]));
        ipam.show_local(&local);
        assert_eq!(json!(ipam.config), config);
        ipam.config.as_mut().unwrap()[0].subnet = "fd01::/64".into();
        assert!(ipam.take_local().unwrap_err().to_string().contains("not in the subnet"));
    }
}
