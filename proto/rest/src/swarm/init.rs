//! Checks the settings in requests to create or update a swarm, and converts them.

use std::time::Duration;

use skep_model::{Availability, ClusterSpec, Subnet, limits};

use super::inspect::availability;
use crate::{SwarmInit, SwarmSpec, Unsupported};

/// Accepted prefix lengths for the subnets of a pool, as in Docker.
const SUBNET_BITS: std::ops::RangeInclusive<u32> = 8..=29;

impl SwarmInit {
    /// Checks that this version supports everything in the request.
    ///
    /// # Errors
    /// The first unsupported field.
    pub fn supported(&self) -> Result<(), Unsupported> {
        self.own_root()?;
        self.spec.supported()
    }

    /// The initial availability of the first node.
    ///
    /// # Errors
    /// If the value is unknown.
    pub fn availability(&self) -> Result<Availability, Unsupported> {
        availability(&self.availability)
    }

    /// The settings of the new swarm, including defaults.
    ///
    /// # Errors
    /// If a value is out of range.
    pub fn cluster_spec(&self) -> Result<ClusterSpec, Unsupported> {
        let mut spec = self.spec.applied(ClusterSpec::default());
        spec.autolock |= self.auto_lock_managers;
        if let Some(pools) = self.default_addr_pool.as_ref().filter(|pools| !pools.is_empty()) {
            spec.address_pools = pools.iter().map(|text| pool(text)).collect::<Result<_, _>>()?;
            spec.pools_given = true;
        }
        if self.subnet_size != 0 {
            let wrong = || {
                Unsupported::value("SubnetSize", format!("/{} is not between /8 and /29", self.subnet_size))
            };
            let bits = Some(self.subnet_size).filter(|bits| SUBNET_BITS.contains(bits)).ok_or_else(wrong)?;
            spec.subnet_prefix_bits = u8::try_from(bits).map_err(|_| wrong())?;
        }
        spec.data_path_port = self.checked_data_path_port()?;
        if let Some(pool) = spec.address_pools.iter().find(|pool| pool.prefix_bits > spec.subnet_prefix_bits)
        {
            let reason = format!("{pool} is smaller than a subnet (/{})", spec.subnet_prefix_bits);
            return Err(Unsupported::value("DefaultAddrPool", reason));
        }
        Ok(spec)
    }

    fn checked_data_path_port(&self) -> Result<u16, Unsupported> {
        let (min, max) = (limits::DATA_PATH_PORT_MIN, limits::DATA_PATH_PORT_MAX);
        let port = u16::try_from(self.data_path_port).ok();
        port.filter(|port| *port == 0 || (min..=max).contains(port)).ok_or_else(|| {
            let asked = self.data_path_port;
            let reason = format!("Datapath port number is not in valid range ({min}-{max}) : {asked}");
            Unsupported::value("DataPathPort", reason)
        })
    }
}

impl SwarmSpec {
    /// Whether a restarted manager needs the unlock key.
    pub fn autolock(&self) -> bool {
        self.encryption_config.auto_lock_managers.unwrap_or_default()
    }

    /// Whether traffic between nodes is encrypted on every network.
    pub fn encrypt_networks(&self) -> bool {
        self.encryption_config.encrypt_networks.unwrap_or_default()
    }

    /// Checks that this version supports the settings.
    ///
    /// # Errors
    /// If it has labels, defaults for tasks or an unknown DNS provider, or old snapshots should be kept.
    pub fn supported(&self) -> Result<(), Unsupported> {
        if self.task_defaults.values().any(|value| !value.is_null()) {
            return Err(Unsupported::value("TaskDefaults", "give the log driver with each service"));
        }
        if !self.labels.is_empty() {
            return Err(Unsupported::value("Labels", "a swarm has no labels; nodes and services have some"));
        }
        let mut providers = self.http.iter().flat_map(|http| http.acme_dns.iter().flatten());
        if let Some(unknown) = providers.find(|it| it.kind().is_none()) {
            let reason = format!("'{}' is not a provider: use rfc2136, cloudflare or hook", unknown.provider);
            return Err(Unsupported::value("HTTP.ACMEDNS", reason));
        }
        match self.raft.keep_old_snapshots {
            None | Some(0) => Ok(()),
            Some(_) => Err(Unsupported::value(
                "Raft.KeepOldSnapshots",
                "Skep keeps one snapshot; \"skep swarm backup\" makes copies to keep",
            )),
        }
    }

    /// Applies the settings given here to `spec`. Missing ones stay unchanged.
    #[must_use]
    pub fn applied(&self, mut spec: ClusterSpec) -> ClusterSpec {
        // Docker's clients send 0 for most settings that are not given.
        let given = |number: Option<u64>| number.filter(|&number| number != 0);
        if let Some(limit) = self.orchestration.task_history_retention_limit {
            spec.task_history_per_slot = limit;
        }
        if let Some(percent) = self.orchestration.rebalance_percent {
            spec.rebalance_percent = u8::try_from(percent).unwrap_or(u8::MAX);
        }
        if let Some(nanos) = given(self.dispatcher.heartbeat_period) {
            spec.heartbeat_period = Duration::from_nanos(nanos);
        }
        if let Some(nanos) = given(self.ca_config.node_cert_expiry) {
            spec.node_certificate_validity = Duration::from_nanos(nanos);
        }
        // Counters start from the value that was read, so they never return to 0.
        if let Some(count) = given(self.ca_config.force_rotate) {
            spec.force_rotate = count;
        }
        if let Some(entries) = given(self.raft.snapshot_interval) {
            spec.snapshot_interval_entries = entries;
        }
        let http = self.http.clone().unwrap_or_default();
        spec.acme_directory = http.acme_directory.unwrap_or(spec.acme_directory);
        spec.acme_email = http.acme_email.unwrap_or(spec.acme_email);
        spec.acme_roots = http.acme_roots.unwrap_or(spec.acme_roots);
        if let Some(providers) = http.acme_dns {
            spec.acme_dns = providers.into_iter().map(|it| it.applied(&spec.acme_dns)).collect();
        }
        if let Some(binding) = http.acme_eab {
            spec.acme_eab = binding.applied(spec.acme_eab.as_ref());
        }
        spec.trusted_proxies = http.trusted_proxies.unwrap_or(spec.trusted_proxies);
        spec.proxy_protocol_from = http.proxy_protocol_from.unwrap_or(spec.proxy_protocol_from);
        spec.autolock = self.encryption_config.auto_lock_managers.unwrap_or(spec.autolock);
        spec.encrypt_networks = self.encryption_config.encrypt_networks.unwrap_or(spec.encrypt_networks);
        spec
    }
}

fn pool(text: &str) -> Result<Subnet, Unsupported> {
    let subnet: Subnet = text.parse().map_err(|error| Unsupported::value("DefaultAddrPool", error))?;
    if subnet.host_bits_set() {
        return Err(Unsupported::value("DefaultAddrPool", format!("{text} has host bits set")));
    }
    Ok(subnet)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_and_own_settings() {
        assert_eq!(SwarmInit::default().cluster_spec().unwrap(), ClusterSpec::default());
        let text = r#"{"DefaultAddrPool": ["10.10.0.0/16"], "SubnetSize": 26,
            "Spec": {"Orchestration": {"TaskHistoryRetentionLimit": 3}, "Dispatcher": {"HeartbeatPeriod": 5000000000}}}"#;
        let spec = crate::read_request::<SwarmInit>(text.as_bytes()).unwrap().cluster_spec().unwrap();
        assert_eq!((spec.task_history_per_slot, spec.heartbeat_period), (3, Duration::from_secs(5)));
        let none =
            r#"{"Orchestration": {"TaskHistoryRetentionLimit": 0}, "Dispatcher": {"HeartbeatPeriod": 0}}"#;
        let none = crate::read_request::<SwarmSpec>(none.as_bytes()).unwrap().applied(spec.clone());
        assert_eq!((none.task_history_per_slot, none.heartbeat_period), (0, spec.heartbeat_period));
        assert_eq!((spec.address_pools[0].to_string(), spec.subnet_prefix_bits), ("10.10.0.0/16".into(), 26));
    }

    #[test]
    fn the_share_that_moves_by_itself_stays_until_another_is_said() {
        let spec = |text: &str| crate::read_request::<SwarmSpec>(text.as_bytes()).unwrap();
        let some = spec(r#"{"Orchestration": {"RebalancePercent": 20}}"#).applied(ClusterSpec::default());
        assert_eq!(some.rebalance_percent, 20);
        assert_eq!(spec("{}").applied(some.clone()).rebalance_percent, 20);
        assert_eq!(spec(r#"{"Orchestration": {"RebalancePercent": 0}}"#).applied(some).rebalance_percent, 0);
    }

    #[test]
    fn managers_are_locked_by_either_word() {
        let locks = |text: &str| {
            let init: SwarmInit = crate::read_request(text.as_bytes()).unwrap();
            init.cluster_spec().unwrap().autolock
        };
        assert!(locks(r#"{"AutoLockManagers": true}"#));
        assert!(locks(r#"{"Spec": {"EncryptionConfig": {"AutoLockManagers": true}}}"#));
        assert!(!locks(r#"{"AutoLockManagers": false, "Spec": {"EncryptionConfig": null}}"#));
        let on = ClusterSpec { autolock: true, ..ClusterSpec::default() };
        let said = |text: &str| {
            crate::read_request::<SwarmSpec>(text.as_bytes()).unwrap().applied(on.clone()).autolock
        };
        assert!(said("{}"), "what is not said stays");
        assert!(!said(r#"{"EncryptionConfig": {"AutoLockManagers": false}}"#));
    }

    #[test]
    fn all_networks_are_encrypted_when_it_is_said() {
        let spec = |text: &str| crate::read_request::<SwarmSpec>(text.as_bytes()).unwrap();
        let on = spec(r#"{"EncryptionConfig": {"EncryptNetworks": true}}"#).applied(ClusterSpec::default());
        assert!(on.encrypt_networks && !on.autolock);
        let stays = r#"{"EncryptionConfig": {"AutoLockManagers": true}}"#;
        assert!(spec(stays).applied(on.clone()).encrypt_networks, "what is not said stays");
        assert!(!spec(r#"{"EncryptionConfig": {"EncryptNetworks": false}}"#).applied(on).encrypt_networks);
    }

    #[test]
    fn what_cannot_be_is_refused() {
        let refused =
            |text: &str| crate::read_request::<SwarmInit>(text.as_bytes()).unwrap().cluster_spec().is_err();
        assert!(refused(r#"{"SubnetSize": 30}"#));
        assert!(refused(r#"{"DefaultAddrPool": ["10.10.0.1/16"]}"#));
        assert!(refused(r#"{"DefaultAddrPool": ["10.10.0.0/28"]}"#));
        assert!(refused(r#"{"DefaultAddrPool": ["x"]}"#));
        let port = |port| SwarmInit { data_path_port: port, ..SwarmInit::default() }.cluster_spec();
        for right in [0, 1024, 4789, 49_151] {
            assert_eq!(u32::from(port(right).unwrap().data_path_port), right);
        }
        for wrong in [1, 1023, 49_152, 65_536, u32::MAX] {
            let reported =
                format!("DataPathPort: Datapath port number is not in valid range (1024-49151) : {wrong}");
            assert_eq!(port(wrong).unwrap_err().to_string(), reported);
        }
    }
}
