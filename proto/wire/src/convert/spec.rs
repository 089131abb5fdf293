//! Conversions of specs.

use skep_model::{NetworkTarget, PortConfig, ServiceNetwork};

use super::common::{node_address_from_wire, node_address_to_wire};
use super::{Wire, defaulted_words, message, words};
use crate::{WireError, v1};

words!(RestartCondition { None, OnFailure, Any });
words!(EndpointMode { Vip, Dnsrr });
words!(PortMode { Ingress, Host });
words!(FailureAction { Pause, Continue, Rollback });
words!(UpdateOrder { StopFirst, StartFirst });
words!(Propagation { RPrivate, Private, RShared, Shared, RSlave, Slave });
words!(Recursion { Enabled, Disabled, Writable, ReadOnly });
words!(DependencyCondition { Started, Healthy, CompletedSuccessfully });
words!(NodeRole { Worker, Manager });
words!(Availability { Active, Pause, Drain });
defaulted_words!(NetworkMode { Swarm, Host, None });
defaulted_words!(NamespaceMode { Own, Host });
defaulted_words!(SeccompMode { Default, Unconfined });
defaulted_words!(PullPolicy { Missing, Always, Never });

message!(ServiceSpec { name, labels, update, rollback, depends_on, pre_start, schedule, routes, canary, volume_policies } nested { task, mode, endpoint });
message!(Dependency { service, condition, required });
message!(TaskSpec { networks, force_update, log_driver, network_mode, network_of } nested { container, resources, restart, placement });
message!(ProjectFile { target, source, node, image, digest, modified, writable });
message!(ContainerSpec {
    image,
    entrypoint,
    command,
    environment,
    hostname,
    user,
    working_directory,
    labels,
    mounts,
    project_files,
    stop_signal,
    stop_grace,
    groups,
    tty,
    open_stdin,
    init,
    read_only,
    hosts,
    capability_add,
    capability_drop,
    sysctls,
    ulimits,
    oom_score_adj,
    no_new_privileges,
    health,
    secrets,
    configs,
    post_start,
    pre_stop,
    privileged,
    devices,
    shm_bytes,
    pid_mode,
    ipc_mode,
    uts_mode,
    seccomp,
    apparmor,
    pull,
    host_settings,
} nested { dns });
message!(UpdateConfig { parallelism, failure_action, max_failure_ppm, order } nested { delay, monitor });
message!(Placement { constraints, spread, max_replicas_per_node, platforms });
message!(Platform { architecture, os });
message!(LogDriver { name, options });
message!(Device { source, target, permissions });
message!(DnsConfig { nameservers, search, options });
message!(Ulimit { name, soft, hard });
message!(HealthCheck { retries } nested { test, interval, timeout, start_period, start_interval });
message!(Hook { command, user, working_directory, environment });
message!(FileTarget { path, uid, gid, mode });
message!(ContentSpec as SecretSpec { name, labels, templated });
message!(StackContent { content } nested { spec });
message!(VolumeMount { name, no_copy, subpath, labels, driver, options });
message!(GenericCount { kind, count });
message!(Resources {} nested { limits, reservations });
message!(Limits { nano_cpus, memory_bytes, pids, swap_bytes });
message!(Reservations { nano_cpus, memory_bytes, generic });
message!(RestartPolicy { condition, attempts_max } nested { delay, window });
message!(EndpointSpec { mode, ports });
message!(NetworkSpec {
    name,
    labels,
    internal,
    ingress,
    subnet,
    encrypted,
    ip_range,
    gateway,
    attachable,
    options,
    ipv6,
    subnet6,
});
message!(StackSpec { name, services, networks, secrets, configs, release });
message!(NodeSpec { labels, role, availability });
message!(ClusterSpec { task_history_per_slot, address_pools, pools_given, subnet_prefix_bits, force_rotate, autolock, snapshot_interval_entries, encrypt_networks, data_path_port, rebalance_percent, acme_directory, acme_email, acme_roots, acme_dns, acme_eab, trusted_proxies, proxy_protocol_from } nested {
    heartbeat_period, node_certificate_validity,
});

impl Wire for PortConfig {
    type Form = v1::PortConfig;
    fn to_wire(&self) -> v1::PortConfig {
        let (address, address6) = node_address_to_wire(self.address);
        v1::PortConfig {
            protocol: self.protocol.to_wire(),
            target: self.target.to_wire(),
            published: self.published.to_wire(),
            mode: self.mode.to_wire(),
            address,
            address6,
        }
    }
    fn from_wire(form: v1::PortConfig) -> Result<Self, WireError> {
        Ok(Self {
            protocol: Wire::from_wire(form.protocol)?,
            target: Wire::from_wire(form.target)?,
            published: Wire::from_wire(form.published)?,
            mode: Wire::from_wire(form.mode)?,
            address: node_address_from_wire(form.address, form.address6)?,
        })
    }
}

impl Wire for ServiceNetwork {
    type Form = v1::ServiceNetwork;
    fn to_wire(&self) -> v1::ServiceNetwork {
        let target = match &self.target {
            NetworkTarget::Name(name) => v1::service_network::Target::Name(name.clone()),
            NetworkTarget::Id(id) => v1::service_network::Target::Id(id.to_wire()),
        };
        v1::ServiceNetwork {
            target: Some(target),
            aliases: self.aliases.clone(),
            options: self.options.clone(),
        }
    }
    fn from_wire(form: v1::ServiceNetwork) -> Result<Self, WireError> {
        let target = match form.target.ok_or(WireError::Missing { field: "NetworkAttachment.target" })? {
            v1::service_network::Target::Name(name) => NetworkTarget::Name(name),
            v1::service_network::Target::Id(id) => NetworkTarget::Id(Wire::from_wire(id)?),
        };
        Ok(Self { target, aliases: form.aliases, options: form.options })
    }
}
