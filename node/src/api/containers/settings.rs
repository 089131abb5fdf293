//! Shows what a container was made with, in the API's format. A container that is made from this is the same.

use serde_json::{Map, Value, json};
use skep_engine::{ContainerInfo, ForwardTarget, StandaloneRecord, StoredMode, StoredMount};
use skep_image::{Config, Healthcheck};
use skep_rest::{HealthConfig, HostConfig, RUNTIME};

use super::network::network_mode;
use super::ports::bindings;

/// The fields of Docker's `HostConfig` that are `null` unless a request sets them, separated by spaces.
const NULL_FIELDS: &str = "Binds VolumesFrom CapAdd CapDrop Dns DnsOptions DnsSearch ExtraHosts GroupAdd Links \
    SecurityOpt BlkioWeightDevice BlkioDeviceReadBps BlkioDeviceWriteBps BlkioDeviceReadIOps BlkioDeviceWriteIOps \
    Devices DeviceCgroupRules DeviceRequests MemorySwappiness PortBindings Ulimits";

/// Docker's `Config`: the container's own settings, completed with those of its image.
pub(crate) fn config(info: &ContainerInfo) -> Value {
    let settings = Config::clone(&info.settings);
    let list = |words: Vec<String>| (!words.is_empty()).then_some(words);
    let set = |keys: Vec<String>| {
        list(keys).map(|keys| keys.into_iter().map(|key| (key, json!({}))).collect::<Value>())
    };
    let stays_open = info.standalone.as_ref().is_some_and(|standalone| standalone.stdin_stays_open);
    let mut shown = object(json!({
        "Hostname": info.hostname,
        "Domainname": info.domain,
        "User": settings.user,
        "AttachStdin": false,
        "AttachStdout": false,
        "AttachStderr": false,
        "Tty": info.terminal,
        "OpenStdin": info.stdin,
        "StdinOnce": info.stdin && !stays_open,
        "Env": list(settings.env),
        "Cmd": list(settings.cmd),
        "Image": info.image,
        "Volumes": set(settings.volumes),
        "WorkingDir": settings.working_dir,
        "Entrypoint": list(settings.entrypoint),
        "OnBuild": null,
        "Labels": info.labels,
    }));
    let optional = [
        ("ExposedPorts", set(settings.exposed_ports)),
        ("Healthcheck", settings.healthcheck.map(|check| json!(health(check)))),
        ("StopSignal", settings.stop_signal.map(Value::from)),
        ("StopTimeout", info.task.as_ref().map(|_| json!(info.stop_grace_ms / 1000))),
    ];
    shown.extend(optional.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))));
    shown.extend(info.standalone.iter().flat_map(|standalone| parsed(&standalone.requested_config)));
    Value::Object(shown)
}

fn health(check: Healthcheck) -> HealthConfig {
    let Healthcheck { test, interval, timeout, start_period, start_interval, retries } = check;
    HealthConfig { test, interval, timeout, start_period, start_interval, retries }
}

/// Docker's `HostConfig`. That of a task has only its limits: the rest is in its service.
pub(crate) fn host_config(info: &ContainerInfo) -> Value {
    let mut shown =
        info.standalone.as_ref().map(|standalone| with_defaults(info, standalone)).unwrap_or_default();
    let asked = |name: &str| shown.get(name).cloned().unwrap_or_default();
    let (log, mode) = (asked("LogConfig"), asked("NetworkMode"));
    let text = |value: &'_ Value| value.as_str().filter(|text| !text.is_empty()).map(str::to_owned);
    // The first network stays the mode after the container has left it.
    let mode = text(&mode).filter(|mode| mode != "default" && !mode.starts_with("container:"));
    let (nano_cpus, memory, pids) = info.limits;
    let has_quota = asked("CpuQuota").as_i64().is_some_and(|quota| quota > 0);
    shown.extend(object(json!({
        "NetworkMode": mode.unwrap_or_else(|| network_mode(info)),
        "AutoRemove": info.standalone.as_ref().is_some_and(|standalone| standalone.auto_remove),
        "LogConfig": {
            "Type": text(&log["Type"]).unwrap_or_else(|| log_driver(info).into()),
            "Config": log["Config"].as_object().cloned().unwrap_or_default(),
        },
        "RestartPolicy": restart_policy(info),
        "NanoCpus": if has_quota { 0 } else { nano_cpus },
        "Memory": memory,
        "PidsLimit": (pids != 0).then_some(pids),
    })));
    for name in ["Binds", "PortBindings"] {
        shown.entry(name).or_insert(Value::Null);
    }
    Value::Object(shown)
}

/// The settings as they were requested, with the values that apply where the request has none.
fn with_defaults(info: &ContainerInfo, standalone: &StandaloneRecord) -> Map<String, Value> {
    let mut shown = object(json!(HostConfig::default()));
    shown.extend(NULL_FIELDS.split(' ').map(|name| (name.to_owned(), Value::Null)));
    shown.extend(parsed(&standalone.requested));
    // Not every container has a request: those of builds have none.
    if standalone.requested.is_empty() {
        shown.extend(object(json!({ "Binds": binds(info), "PortBindings": bindings(&standalone.ports) })));
    }
    if shown.get("MemorySwappiness") == Some(&json!(-1)) {
        shown.insert("MemorySwappiness".into(), Value::Null);
    }
    let config = &standalone.config;
    let paths = |all: &[String]| (!all.is_empty()).then(|| all.to_vec());
    let defaults = object(json!({
        "MaskedPaths": paths(&config.masked_paths), "ReadonlyPaths": paths(&config.readonly_paths),
        "ShmSize": config.shm_size_bytes, "MemorySwap": config.resources.memory_swap_bytes.unwrap_or_default(),
        "IpcMode": "private", "CgroupnsMode": "private", "Runtime": RUNTIME, "ConsoleSize": [0, 0], "OomKillDisable": false,
        "Cgroup": "", "CgroupParent": "", "ContainerIDFile": "", "Isolation": "", "UsernsMode": "", "VolumeDriver": "",
        "CpuRealtimePeriod": 0, "CpuRealtimeRuntime": 0,
    }));
    for (name, default) in defaults {
        if shown.get(&name).is_none_or(|value| *value == "" || *value == 0) {
            shown.insert(name, default);
        }
    }
    shown
}

fn log_driver(info: &ContainerInfo) -> &'static str {
    match &info.forward {
        Some(ForwardTarget::Syslog(_)) => "syslog",
        Some(ForwardTarget::Gelf(_)) => "gelf",
        Some(ForwardTarget::Journald(_)) => "journald",
        None if info.logs => "json-file",
        None => "none",
    }
}

/// A container's settings as they were requested. One without a request has only a few of them.
pub(crate) fn requested(info: &ContainerInfo) -> HostConfig {
    let requested = info.standalone.as_ref().map(|standalone| standalone.requested.as_str());
    let requested =
        requested.and_then(|text| serde_json::from_str::<HostConfig>(text).ok()).unwrap_or_default();
    let (nano_cpus, memory, pids) = info.limits;
    let known = HostConfig {
        nano_cpus: if requested.cpu_quota == 0 { nano_cpus } else { 0 },
        memory,
        pids_limit: i64::try_from(pids).ok().filter(|pids| *pids != 0),
        restart_policy: serde_json::from_value(restart_policy(info)).ok(),
        ..HostConfig::default()
    };
    requested.updated(&known)
}

fn restart_policy(info: &ContainerInfo) -> Value {
    let mode = info.standalone.as_ref().map_or(StoredMode::Never, |standalone| standalone.restarts.mode);
    let (name, most) = match mode {
        StoredMode::Never => ("no", 0),
        StoredMode::OnFailure(most) => ("on-failure", most),
        StoredMode::Always => ("always", 0),
        StoredMode::UnlessStopped => ("unless-stopped", 0),
    };
    json!({ "Name": name, "MaximumRetryCount": most })
}

/// The mounts in the short form.
fn binds(info: &ContainerInfo) -> Option<Vec<String>> {
    let is_anonymous = |name: &str| name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let bind = |mount: &StoredMount| {
        let source = match mount.kind.as_str() {
            "volume" if !is_anonymous(&mount.name) => &mount.name,
            "bind" => &mount.source,
            _ => return None,
        };
        Some(format!("{source}:{}:{}", mount.target, if mount.read_only { "ro" } else { "rw" }))
    };
    let binds: Vec<String> = info.mounts.iter().filter_map(bind).collect();
    (!binds.is_empty()).then_some(binds)
}

/// Docker's `Mounts`. As there, it leaves out those of `HostConfig.Tmpfs`.
pub(crate) fn mounts(info: &ContainerInfo) -> Vec<Value> {
    if info.mounts.is_empty() {
        return Vec::new();
    }
    let HostConfig { binds, tmpfs, .. } = requested(info);
    let mode = |target: &str| {
        let mut places = binds.iter().flatten().filter_map(|text| text.split_once(':'));
        places.find_map(|(_, rest)| rest.strip_prefix(target)?.strip_prefix(':')).unwrap_or_default()
    };
    let shown = |mount: &StoredMount| {
        let mut value = json!({
            "Type": mount.kind,
            "Source": mount.source,
            "Destination": mount.target,
            "Mode": mode(&mount.target),
            "RW": !mount.read_only,
            "Propagation": mount.propagation,
        });
        if !mount.name.is_empty() {
            value["Name"] = json!(mount.name);
            value["Driver"] = json!("local");
        }
        value
    };
    let is_listed = |mount: &&StoredMount| !tmpfs.as_ref().is_some_and(|all| all.contains_key(&mount.target));
    info.mounts.iter().filter(is_listed).map(shown).collect()
}

fn parsed(text: &str) -> Map<String, Value> {
    serde_json::from_str(text).unwrap_or_default()
}

fn object(value: Value) -> Map<String, Value> {
    if let Value::Object(fields) = value { fields } else { Map::new() }
}
