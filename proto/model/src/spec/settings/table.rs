//! One row for each field of a service's spec. A field without a row does not compile.
//!
//! `field: "compose key", JSON, format, grant, sensitivity[, parts STRUCT][, range A..=B][, flags "FLAGS"];`
//!
//! | column | values |
//! |---|---|
//! | JSON | a [`super::JsonField`] |
//! | format | `original`: the last release has it, or it is as old as its struct. `since(FORMAT, WHAT)`: a value other than the default needs that data format |
//! | grant | a function of `grants.rs`, with its arguments after the value |
//! | sensitivity | `public`. `masked`: left out of printed plans. `hidden(HOW)`: also kept from the roles view and operate |
//! | `range` | the valid values of a container's number |
//!
//! `stack import` writes keys in the order of the rows.

use super::expand::{self, Settings, settings};
use super::row::JsonField::{
    Bytes, Command, Cpus, Custom, Duration, Elsewhere, Inline, Labels, List, Map, Number, Object,
    OptionalDuration, OptionalNumber, OptionalSwitch, Percent, Ratio, Switch, Text, Variables,
};
use super::row::{Compound, SettingRow};
use super::{grants, redaction};
use crate::{
    BackupPolicy, Canary, ContainerSpec, DnsConfig, EndpointSpec, ForwardAuth, Grant, HealthCheck, Hook,
    HostSettings, Invalid, Limits, LogDriver, NetworkMode, Placement, PreStartStep, RateLimit,
    RedirectPattern, Reservations, Resources, RestartPolicy, Route, Schedule, ServiceSpec, Shares, TaskSpec,
    UpdateConfig, VolumePolicy,
};

/// The rows of [`ServiceSpec`], with all others as their parts.
pub const SERVICE_SETTINGS: &[SettingRow] = ServiceSpec::ROWS;
/// The rows of [`HostSettings`].
pub const HOST_SETTINGS: &[SettingRow] = HostSettings::ROWS;

const _: () = assert!(
    ContainerSpec::ROWS.len() == 40,
    "add a container's new setting to HostSettings: there the compiler names each place that must carry it"
);

settings! {
    ServiceSpec {
        name: "", Elsewhere, original, by_ownership, public, flags "--name";
        mode: "deploy.mode", Custom("Mode", Compound::Mode), original, free, public, flags "--mode";
        endpoint: "", Object("EndpointSpec"), original, by_ownership, public, parts EndpointSpec;
        labels: "deploy.labels", Labels("Labels"), original, by_ownership, public;
        depends_on: "depends_on", Custom("DependsOn", Compound::Dependencies), original,
            by_ownership, public;
        task: "", Object("TaskTemplate"), original, free, public, parts TaskSpec;
        update: "deploy.update_config", Object("UpdateConfig"), original, free, public, parts UpdateConfig;
        rollback: "deploy.rollback_config", Object("RollbackConfig"), original, free, public, parts UpdateConfig;
        pre_start: "pre_start", Custom("PreStart", Compound::PreStart), original, free, public,
            parts PreStartStep;
        schedule: "x-skep.schedule", Object("Schedule"), original, free, public, parts Schedule;
        routes: "x-skep.http", Custom("Routes", Compound::Routes), original, by_ownership, public,
            parts Route;
        canary: "x-skep.canary", Object("Canary"), original, free, public, parts Canary;
        volume_policies: "volumes", Custom("VolumePolicies", Compound::VolumePolicies), original, by_ownership, public, parts VolumePolicy;
    }
    TaskSpec {
        container: "", Object("ContainerSpec"), original, free, public, parts ContainerSpec;
        log_driver: "logging", Object("LogDriver"), original, free, public, parts LogDriver,
            flags "--log-opt --log-driver";
        networks: "networks", Custom("Networks", Compound::Networks), original,
            of_networks, public, flags "--network --network-add --net";
        network_mode: "network_mode", Elsewhere, original,
            grant_if("network_mode", |mode| !matches!(mode, NetworkMode::Swarm | NetworkMode::None)), public;
        network_of: "network_mode", Elsewhere, original, by_ownership, public;
        placement: "", Object("Placement"), original, free, public, parts Placement;
        resources: "", Object("Resources"), original, free, public, parts Resources;
        restart: "deploy.restart_policy", Object("RestartPolicy"), original, free, public, parts RestartPolicy,
            flags "--restart-condition --restart";
        force_update: "", Custom("ForceUpdate", Compound::ForcedRestarts), original, free, public;
    }
    ContainerSpec {
        image: "image", Text("Image"), original, by_ownership, public;
        pull: "pull_policy", Text("PullPolicy"), original, free, public;
        entrypoint: "entrypoint", Command("Command"), original, free, public;
        command: "command", Command("Args"), original, free, public;
        environment: "environment", Variables("Env"), original, free, hidden(redaction::variables),
            flags "--env -e --env-add --env-file";
        user: "user", Text("User"), original, free, public;
        groups: "group_add", List("Groups"), original, free, public;
        working_directory: "working_dir", Text("Dir"), original, free, public;
        hostname: "hostname", Text("Hostname"), original, free, public, flags "--hostname -h";
        labels: "labels", Labels("Labels"), original, by_ownership, public;
        tty: "tty", Switch("TTY"), original, free, public;
        open_stdin: "stdin_open", Switch("OpenStdin"), original, free, public;
        init: "init", OptionalSwitch("Init"), original, free, public;
        stop_signal: "stop_signal", Text("StopSignal"), original, free, public, flags "--stop-signal";
        stop_grace: "stop_grace_period", OptionalDuration("StopGracePeriod"), original, free, public,
            flags "--stop-grace-period --stop-timeout";
        health: "healthcheck", Object("Healthcheck"), original, free, public, parts HealthCheck;
        post_start: "post_start", Custom("PostStart", Compound::Hooks), original, free, public, parts Hook,
            flags "--post-start";
        pre_stop: "pre_stop", Custom("PreStop", Compound::Hooks), original, free, public, parts Hook,
            flags "--pre-stop";
        mounts: "volumes", Custom("Mounts", Compound::Mounts), original, of_mounts,
            hidden(redaction::volume_options), flags "--mount --mount-add --volume -v --tmpfs";
        project_files: "", Custom("ProjectFiles", Compound::ProjectFiles), original, by_ownership, public;
        secrets: "secrets", Custom("Secrets", Compound::Secrets), original, by_ownership, public,
            flags "--secret --secret-add";
        configs: "configs", Custom("Configs", Compound::Configs), original, by_ownership, public,
            flags "--config --config-add";
        hosts: "extra_hosts", Custom("Hosts", Compound::ExtraHosts), original, free, public,
            flags "--host --host-add --add-host";
        dns: "", Object("DNSConfig"), original, free, public, parts DnsConfig,
            flags "--dns --dns-add --dns-search --dns-search-add --dns-option --dns-option-add";
        sysctls: "sysctls", Map("Sysctls"), original, of_sysctls, public, flags "--sysctl --sysctl-add";
        ulimits: "ulimits", Custom("Ulimits", Compound::Ulimits), original, of_ulimits, public,
            flags "--ulimit --ulimit-add";
        shm_bytes: "shm_size", Bytes("ShmSize"), original, free, public;
        oom_score_adj: "oom_score_adj", Number("OomScoreAdj"), original,
            grant_if("oom_score_adj", |score| *score < 0), public, range -1000..=1000, flags "--oom-score-adj";
        read_only: "read_only", Switch("ReadOnly"), original, free, public;
        privileged: "privileged", Switch("Privileged"), original, grant("privileged"), public;
        capability_add: "cap_add", List("CapabilityAdd"), original, of_capabilities, public, flags "--cap-add";
        capability_drop: "cap_drop", List("CapabilityDrop"), original, free, public, flags "--cap-drop";
        no_new_privileges: "security_opt", Custom("Privileges", Compound::Privileges), original, free, public;
        seccomp: "security_opt", Elsewhere, original, grant("security_opt"), public;
        apparmor: "security_opt", Elsewhere, original, of_apparmor, public,
            flags "--security-opt";
        devices: "devices", Custom("Devices", Compound::Devices), original, of_devices, public,
            flags "--device";
        pid_mode: "pid", Text("PidMode"), original, grant("pid"), public;
        ipc_mode: "ipc", Text("IpcMode"), original, grant("ipc"), public;
        uts_mode: "uts", Text("UTSMode"), original, grant("uts"), public;
        host_settings: "", Object("HostConfig"), original, free, public, parts HostSettings;
    }
    HostSettings {
        shares: "", Inline, original, free, public, parts Shares;
        domain: "domainname", Text("Domainname"), original, free, public, flags "--domainname";
        node_cgroups: "cgroup", Text("CgroupnsMode"), original, grant("cgroup"), public;
        oom_kill_disabled: "oom_kill_disable", Switch("OomKillDisable"), original, grant("oom_score_adj"), public;
        seccomp_profile: "security_opt", Elsewhere, original, grant("security_opt"), public;
        masked_paths: "", Elsewhere, original, grant("security_opt"), public;
        readonly_paths: "", Elsewhere, original, grant("security_opt"), public;
        device_rules: "device_cgroup_rules", List("DeviceCgroupRules"), original, device("cgroup-rules"), public;
        vendor_devices: "gpus", Elsewhere, original, device("gpus"), public;
        disks: "blkio_config", Elsewhere, original, device("blkio"), public,
            flags "--device-read-bps --device-write-bps --device-read-iops --device-write-iops --blkio-weight-device";
    }
    Shares {
        cpu_shares: "cpu_shares", Number("CpuShares"), original, free, public, flags "--cpu-shares -c";
        cpus: "cpuset", Text("CpusetCpus"), original, free, public, flags "--cpuset-cpus";
        memory_nodes: "", Elsewhere, original, free, public, flags "--cpuset-mems";
        swappiness: "mem_swappiness", OptionalNumber("MemorySwappiness"), original, free, public,
            flags "--memory-swappiness";
        disk_weight: "blkio_config", Elsewhere, original, free, public, flags "--blkio-weight";
    }
    DnsConfig {
        nameservers: "dns", List("Nameservers"), original, free, public;
        search: "dns_search", List("Search"), original, free, public;
        options: "dns_opt", List("Options"), original, free, public;
    }
    HealthCheck {
        test: "test", Command("Test"), original, free, public, flags "--health-cmd";
        interval: "interval", Duration("Interval"), original, free, public, flags "--health-interval";
        timeout: "timeout", Duration("Timeout"), original, free, public, flags "--health-timeout";
        retries: "retries", Number("Retries"), original, free, public;
        start_period: "start_period", Duration("StartPeriod"), original, free, public,
            flags "--health-start-period";
        start_interval: "start_interval", Duration("StartInterval"), original, free, public,
            flags "--health-start-interval";
    }
    Hook {
        command: "command", Command("Command"), original, free, public;
        user: "user", Text("User"), original, free, public;
        working_directory: "working_dir", Text("Dir"), original, free, public;
        environment: "environment", Variables("Env"), original, free, hidden(redaction::variables);
    }
    LogDriver {
        name: "driver", Text("Name"), original,
            of_log_driver, public;
        options: "options", Map("Options"), original,
            grant_if("logging", |options| options.keys().any(|key| key.ends_with("-address"))), masked;
    }
    Placement {
        constraints: "deploy.placement.constraints", List("Constraints"), original, free, public,
            flags "--constraint --constraint-add";
        spread: "deploy.placement.preferences", Custom("Preferences", Compound::Preferences), original, free,
            public, flags "--placement-pref --placement-pref-add";
        max_replicas_per_node: "deploy.placement.max_replicas_per_node", Number("MaxReplicas"), original, free,
            public, flags "--replicas-max-per-node";
        platforms: "platform", Custom("Platforms", Compound::Platforms), original, free, public;
    }
    Resources {
        limits: "", Inline, original, free, public, parts Limits;
        reservations: "", Object("Reservations"), original, free, public, parts Reservations;
    }
    Limits {
        nano_cpus: "deploy.resources.limits.cpus", Cpus("Limits.NanoCPUs"), original, free, public,
            flags "--limit-cpu --cpus --cpu-quota";
        memory_bytes: "deploy.resources.limits.memory", Bytes("Limits.MemoryBytes"), original, free, public,
            flags "--limit-memory --memory -m";
        pids: "deploy.resources.limits.pids", Number("Limits.Pids"), original, free, public;
        swap_bytes: "memswap_limit", Custom("SwapBytes", Compound::Swap), original, free,
            public, flags "--memory-swap";
    }
    Reservations {
        nano_cpus: "deploy.resources.reservations.cpus", Cpus("NanoCPUs"), original, free, public,
            flags "--reserve-cpu";
        memory_bytes: "deploy.resources.reservations.memory", Bytes("MemoryBytes"), original, free, public,
            flags "--reserve-memory --memory-reservation";
        generic: "deploy.resources.reservations.generic_resources",
            Custom("GenericResources", Compound::GenericResources), original, of_generic_resources, public,
            flags "--generic-resource --generic-resource-add";
    }
    RestartPolicy {
        condition: "condition", Text("Condition"), original, free, public;
        delay: "delay", OptionalDuration("Delay"), original, free, public;
        attempts_max: "max_attempts", OptionalNumber("MaxAttempts"), original, free, public;
        window: "window", OptionalDuration("Window"), original, free, public;
    }
    EndpointSpec {
        mode: "deploy.endpoint_mode", Text("Mode"), original, free, public, flags "--endpoint-mode";
        ports: "ports", Custom("Ports", Compound::Ports), original, by_ownership, public,
            flags "--publish -p --publish-add";
    }
    UpdateConfig {
        parallelism: "parallelism", OptionalNumber("Parallelism"), original, free, public;
        delay: "delay", Duration("Delay"), original, free, public;
        failure_action: "failure_action", Text("FailureAction"), original, free, public;
        monitor: "monitor", OptionalDuration("Monitor"), original, free, public;
        max_failure_ppm: "max_failure_ratio", Ratio("MaxFailureRatio"), original, free, public;
        order: "order", Text("Order"), original, free, public;
    }
    PreStartStep {
        image: "image", Text("Image"), original, by_ownership, public;
        entrypoint: "entrypoint", Command("Command"), original, free, public;
        command: "command", Command("Args"), original, free, public;
        user: "user", Text("User"), original, free, public;
        working_directory: "working_dir", Text("Dir"), original, free, public;
        environment: "environment", Variables("Env"), original, free, hidden(redaction::variables);
        privileged: "privileged", Switch("Privileged"), original, grant("privileged"), public;
        timeout: "timeout", OptionalDuration("Timeout"), original, free, public;
    }
    Schedule {
        cron: "cron", Text("Cron"), original, free, public;
        zone: "zone", Text("Zone"), original, free, public;
        overlap: "overlap", Text("Overlap"), original, free, public;
        catch_up: "catch_up", OptionalDuration("CatchUp"), original, free, public;
        timeout: "timeout", OptionalDuration("Timeout"), original, free, public;
    }
    Route {
        host: "url", Elsewhere, original, by_ownership, public;
        path: "url", Elsewhere, original, free, public;
        plain: "url", Elsewhere, original, free, public;
        port: "port", Number("Port"), original, free, public;
        strip: "strip", Switch("Strip"), original, free, public;
        redirect: "redirect", Text("Redirect"), original, free, public;
        h2c: "protocol", Text("Protocol"), original, free, public;
        allow: "allow", List("Allow"), original, free, public;
        basic_auth: "basic_auth", Custom("BasicAuth", Compound::RouteSecret), original, by_ownership, public;
        certificate: "certificate", Custom("Certificate", Compound::RouteSecret), original, by_ownership, public;
        response_headers: "headers", Map("ResponseHeaders"), original, free, public;
        request_headers: "request_headers", Map("RequestHeaders"), original, free, hidden(redaction::values);
        max_body: "max_body", Bytes("MaxBody"), original, free, public;
        timeout: "timeout", OptionalDuration("Timeout"), original, free, public;
        idle_timeout: "idle_timeout", OptionalDuration("IdleTimeout"), original, free, public;
        sticky: "sticky", Switch("Sticky"), original, free, public;
        access_log: "access_log", Switch("AccessLog"), original, free, public;
        maintenance_page: "maintenance_page", Text("MaintenancePage"), original, free, public;
        tls_to_tasks: "protocol", Elsewhere, original, free, public;
        deny: "deny", Switch("Deny"), original, free, public;
        internal: "internal", Switch("Internal"), original, free, public;
        forward_auth: "forward_auth", Object("ForwardAuth"), original, free, public, parts ForwardAuth;
        rate_limit: "rate_limit", Object("RateLimit"), original, free, public, parts RateLimit;
        compress: "compress", Switch("Compress"), original, free, public;
        buffer: "buffer", Switch("Buffer"), original, free, public;
        check: "check", Text("Check"), since(11, "the check of a route"), free, public;
        redirect_status: "redirect_status", Number("RedirectStatus"), original, free, public;
        redirect_patterns: "redirect_patterns", Custom("RedirectPatterns", Compound::RedirectPatterns), original, free, public, parts RedirectPattern;
    }
    ForwardAuth {
        url: "url", Text("URL"), original, free, public;
        headers: "headers", List("Headers"), original, free, public;
        sign_in: "sign_in", Text("SignIn"), original, free, public;
    }
    RateLimit {
        requests: "requests", Number("Requests"), original, free, public;
        period: "per", OptionalDuration("Period"), original, free, public;
        burst: "burst", Number("Burst"), original, free, public;
    }
    RedirectPattern {
        from: "from", Text("From"), original, free, public;
        to: "to", Text("To"), original, free, public;
        status: "status", Number("Status"), original, free, public;
    }
    Canary {
        share_ppm: "share", Percent("Share"), original, free, public;
        period: "for", OptionalDuration("Period"), original, free, public;
    }
    VolumePolicy {
        volume: "", Elsewhere, original, by_ownership, public;
        backup: "backup", Object("Backup"), original, free, public, parts BackupPolicy;
        copies: "copies", Number("Copies"), original, free, public;
        every: "every", OptionalDuration("Every"), original, free, public;
        auto_failover: "failover", Text("Failover"), original, free, public;
        max_loss: "max_loss", OptionalDuration("MaxLoss"), original, free, public;
        freeze_limit: "freeze_limit", OptionalDuration("FreezeLimit"), original, free, public;
    }
    BackupPolicy {
        cron: "schedule", Custom("Cron", Compound::BackupSchedule), original, free, public;
        zone: "schedule", Elsewhere, original, free, public;
        target: "to", Text("Target"), original, free, public;
        keep: "keep", Text("Keep"), original,
            grant_if("backup.keep", |keep| keep.daily < grants::DAILY_BACKUPS_MIN), public;
        before: "before", Command("Before"), original, free, public;
        command: "command", Command("Command"), original, free, public;
    }
}
