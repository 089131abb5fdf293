//! The settings from which containers and services are put together.

use std::path::Path;

use serde_json::{Value, json};

/// Settings of the container `name`. Any choice of them goes together. `files` is a directory for bind mounts.
pub(super) fn all(name: &str, files: &Path) -> Vec<Value> {
    let source = files.join(name).display().to_string();
    let host = host_settings().into_iter().chain([
        json!({ "Binds": [format!("{source}:/new:z"), format!("{name}-short:/short:ro"), format!("{name}-plain:/plain")] }),
        json!({ "Mounts": [
            { "Type": "volume", "Source": format!("{name}-long"), "Target": "/long", "VolumeOptions": { "NoCopy": true } },
            { "Type": "bind", "Source": "/bin/busybox", "Target": "/file", "ReadOnly": true },
            { "Type": "tmpfs", "Target": "/memory", "TmpfsOptions": { "SizeBytes": 1 << 20, "Mode": 0o700 } },
        ] }),
    ]);
    let own = [
        json!({ "Hostname": "a_b", "Domainname": "example.com" }),
        json!({ "User": "5:6", "WorkingDir": "/data" }),
        json!({ "Env": ["B=own", "C=a b", "GONE"] }),
        json!({ "Labels": { "own": "1", "both": "own" } }),
        json!({ "Entrypoint": ["sh", "-c"], "Cmd": ["exec sleep 600", ""] }),
        json!({ "AttachStdout": true, "AttachStderr": true, "OpenStdin": true }),
        json!({ "Tty": true }),
        json!({ "StopSignal": "SIGINT", "StopTimeout": 7 }),
        json!({ "Volumes": { "/own": {} } }),
        json!({ "Healthcheck": { "Test": ["CMD-SHELL", "true"], "Interval": 3_600_000_000_000_u64, "Retries": 2 } }),
        json!({ "ExposedPorts": { "53/udp": {}, "81/tcp": {}, "82/tcp": {} }, "HostConfig": { "PortBindings": {
            "81/tcp": [{ "HostIp": "", "HostPort": "19010-19090" }], "53/udp": [{ "HostIp": "127.0.0.1", "HostPort": "" }],
        } } }),
        json!({ "HostConfig": { "NetworkMode": "my.net" }, "NetworkingConfig": { "EndpointsConfig": {
            "my.net": { "Aliases": ["a"] },
        } } }),
    ];
    own.into_iter().chain(host.map(|host| json!({ "HostConfig": host }))).collect()
}

fn host_settings() -> Vec<Value> {
    vec![
        json!({ "Tmpfs": { "/run": "exec,uid=5,noatime,size=1m" } }),
        json!({ "Memory": 64 << 20, "MemoryReservation": 32 << 20 }),
        json!({ "CpuQuota": 50_000, "CpuPeriod": 100_000, "CpuShares": 512, "CpusetCpus": "0" }),
        json!({ "PidsLimit": 99 }),
        json!({ "RestartPolicy": { "Name": "on-failure", "MaximumRetryCount": 3 } }),
        json!({ "CapAdd": ["NET_ADMIN"], "CapDrop": ["CHOWN"] }),
        json!({ "Dns": ["10.200.9.9"], "DnsSearch": ["a.example"], "DnsOptions": ["ndots:2"] }),
        json!({ "ExtraHosts": ["db:10.200.9.8"], "GroupAdd": ["7"] }),
        json!({ "ReadonlyRootfs": true, "ShmSize": 1 << 20, "OomScoreAdj": 5 }),
        json!({ "SecurityOpt": ["no-new-privileges"], "IpcMode": "shareable", "CgroupnsMode": "private" }),
        json!({ "Sysctls": { "net.core.somaxconn": "77" }, "Ulimits": [{ "Name": "nofile", "Soft": 500, "Hard": 600 }] }),
        json!({ "Devices": [{ "PathOnHost": "/dev/null", "PathInContainer": "/dev/other", "CgroupPermissions": "rw" }] }),
        json!({ "DeviceCgroupRules": ["c 42:* rmw"], "Runtime": "runc", "Isolation": "default" }),
        json!({ "LogConfig": { "Type": "local", "Config": { "max-size": "1m" } } }),
        json!({ "PublishAllPorts": true }),
    ]
}

/// Settings of a service that has no tasks.
pub(super) fn of_service() -> Vec<Value> {
    let container = [
        json!({ "Command": ["sh"], "Args": ["-c", "true"], "Env": ["A=1"], "Dir": "/data", "User": "5", "Groups": ["7"] }),
        json!({ "Hostname": "box", "Labels": { "a": "b" }, "TTY": true, "OpenStdin": true, "ReadOnly": true, "Init": true }),
        json!({ "StopSignal": "SIGINT", "StopGracePeriod": 5_000_000_000_u64, "Hosts": ["10.200.9.8 db"] }),
        json!({ "Healthcheck": { "Test": ["CMD", "true"], "Interval": 1_000_000_000 } }),
        json!({ "DNSConfig": { "Nameservers": ["10.200.9.9"] }, "Sysctls": { "net.core.somaxconn": "77" } }),
        json!({ "CapabilityAdd": ["CAP_NET_ADMIN"], "Ulimits": [{ "Name": "nofile", "Soft": 5, "Hard": 6 }] }),
        json!({ "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/d", "ReadOnly": true },
            { "Type": "tmpfs", "Target": "/t", "TmpfsOptions": { "SizeBytes": 4096 } }] }),
    ];
    let task = [
        json!({ "Resources": { "Limits": { "MemoryBytes": 64 << 20 }, "Reservations": { "NanoCPUs": 100_000_000 } } }),
        json!({ "RestartPolicy": { "Condition": "on-failure", "Delay": 1_000_000_000, "MaxAttempts": 2, "Window": 0 } }),
        json!({ "Placement": { "Constraints": ["node.role==manager"], "Preferences": [{ "Spread": { "SpreadDescriptor": "zone" } }] } }),
        json!({ "LogDriver": { "Name": "journald" }, "ForceUpdate": 1 }),
    ];
    let own = [
        json!({ "Labels": { "team": "a" } }),
        json!({ "UpdateConfig": { "Parallelism": 2, "Delay": 1_000_000_000, "FailureAction": "rollback",
            "Monitor": 1_000_000_000, "MaxFailureRatio": 0.5, "Order": "start-first" } }),
        json!({ "EndpointSpec": { "Mode": "dnsrr" } }),
    ];
    let task = container.map(|container| json!({ "ContainerSpec": container })).into_iter().chain(task);
    task.map(|task| json!({ "TaskTemplate": task })).chain(own).collect()
}

/// Objects as one. Where they have the same field, objects are merged, and of other values the last counts.
pub(super) fn merged(parts: &[Value]) -> Value {
    let mut whole = json!({});
    for (key, value) in parts.iter().flat_map(|part| part.as_object().unwrap()) {
        let both = whole[key].is_object() && value.is_object();
        whole[key] = if both { merged(&[whole[key].take(), value.clone()]) } else { value.clone() };
    }
    whole
}
