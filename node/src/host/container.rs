//! Converts containers to the API's format.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;

use serde_json::{Value, json};
use skep_api::{HostError, HostErrorKind};
use skep_engine::{
    AttachError, Container, ContainerInfo, ContainerState, EngineError, ForwardTarget, Health, HealthResult,
    HealthStatus, HostPort, Phase, StoredMode, StoredMount,
};
use skep_model::Timestamp;
use skep_rest::{
    ContainerInspect, ContainerSummary, HealthSummary, HostConfig, PortSummary, human_duration, rfc3339,
};

use super::container_network::{network_mode, networks, settings};

/// An entry in a list of containers.
pub(super) fn summary(container: &Container, now: Timestamp) -> ContainerSummary {
    let (info, state) = (&container.info, &container.state.get());
    let health = container.health.get();
    ContainerSummary {
        id: info.id.clone(),
        names: vec![format!("/{}", info.name)],
        image: info.image.clone(),
        image_id: info.image_id.clone(),
        command: command_line(&info.command),
        created: i64::try_from(info.created_ns / 1_000_000_000).unwrap_or_default(),
        ports: info.ports.iter().map(port).collect(),
        labels: info.labels.clone(),
        state: word(container, state).into(),
        status: status(container, health.as_ref(), now) + damage_note(container),
        network_settings: json!({ "Networks": networks(info) }),
        mounts: mounts(info),
        host_config: json!({ "NetworkMode": network_mode(info) }),
        health: health.map_or_else(HealthSummary::default, |health| HealthSummary {
            status: health.status.word().into(),
            failing_streak: health.failing_streak,
        }),
        size_rw: None,
        size_root_fs: None,
    }
}

/// The command as Docker lists it: an argument with a space is in quotes.
fn command_line(words: &[String]) -> String {
    let shown = words.iter().enumerate().map(|(index, word)| match index > 0 && word.contains(' ') {
        true => format!("'{word}'"),
        false => word.clone(),
    });
    shown.collect::<Vec<_>>().join(" ")
}

fn port(port: &HostPort) -> PortSummary {
    PortSummary {
        ip: port.address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()).to_string(),
        private_port: port.target,
        public_port: Some(port.published),
        kind: port.protocol.clone(),
    }
}

/// The published ports: `{"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8080"}]}`.
fn port_map(info: &ContainerInfo) -> Value {
    ports_by_target(&info.ports, |open| {
        let address = open.address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()).to_string();
        json!({ "HostIp": address, "HostPort": open.published.to_string() })
    })
}

/// The ports as they were requested; an empty port stands for any free one.
fn bindings(ports: &[HostPort]) -> Value {
    ports_by_target(ports, |wanted| {
        let address = wanted.address.map(|address| address.to_string()).unwrap_or_default();
        let port = if wanted.published == 0 { String::new() } else { wanted.published.to_string() };
        json!({ "HostIp": address, "HostPort": port })
    })
}

fn ports_by_target(ports: &[HostPort], place: impl Fn(&HostPort) -> Value) -> Value {
    let mut all: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    for port in ports {
        all.entry(format!("{}/{}", port.target, port.protocol)).or_default().push(place(port));
    }
    json!(all)
}

/// The full description of a container.
pub(super) fn inspect(container: &Container, log_path: &Path) -> ContainerInspect {
    let (info, state) = (&container.info, &container.state.get());
    ContainerInspect {
        id: info.id.clone(),
        created: rfc3339(Timestamp::from_nanos(info.created_ns)),
        path: info.command.first().cloned().unwrap_or_default(),
        args: info.command.iter().skip(1).cloned().collect(),
        state: skep_rest::ContainerState {
            status: word(container, state).into(),
            // As in Docker, a container that is about to be started again counts as running.
            running: state.phase == Phase::Running || container.waits_for_restart(),
            paused: state.paused,
            restarting: container.waits_for_restart(),
            oom_killed: state.oom_killed,
            dead: false,
            pid: state.pid.unwrap_or_default(),
            exit_code: state.exit_code.unwrap_or_default(),
            error: error(container, state),
            started_at: rfc3339(Timestamp::from_nanos(state.started_ns)),
            finished_at: rfc3339(Timestamp::from_nanos(state.finished_ns)),
            health: container.health.get().map(health),
        },
        image: info.image_id.clone(),
        name: format!("/{}", info.name),
        restart_count: info.standalone.as_ref().map_or(0, |standalone| standalone.restarts.count),
        driver: "overlayfs".into(),
        platform: "linux".into(),
        app_armor_profile: skep_engine::shown_profile(container),
        log_path: log_path.display().to_string(),
        config: config(info),
        host_config: host_config(info),
        network_settings: settings(info, &port_map(info)),
        mounts: mounts(info),
        size_rw: None,
        size_root_fs: None,
    }
}

/// The error for a container that does not exist.
pub(super) fn missing(reference: &str) -> HostError {
    HostError::new(HostErrorKind::NotFound, EngineError::NoContainer(reference.to_owned()))
}

/// Converts an engine error to the kind that the API uses.
pub(super) fn refused(error: EngineError) -> HostError {
    let kind = match &error {
        EngineError::NoContainer(_)
        | EngineError::NoVolume(_)
        | EngineError::NoNetwork(_)
        | EngineError::NoFile { .. } => HostErrorKind::NotFound,
        EngineError::ReadOnly(_) => HostErrorKind::Forbidden,
        EngineError::Ambiguous(_) => HostErrorKind::Invalid,
        EngineError::State(_)
        | EngineError::NameTaken { .. }
        | EngineError::VolumeInUse { .. }
        | EngineError::Port(_) => HostErrorKind::Conflict,
        EngineError::NoRoom(_) => HostErrorKind::Unavailable,
        EngineError::Invalid(_) | EngineError::Spec(_) | EngineError::Start { .. } => HostErrorKind::Invalid,
        EngineError::Image(skep_image::Error::NotFound(_)) => HostErrorKind::NotFound,
        EngineError::Image(_) => HostErrorKind::Invalid,
        EngineError::Attach(AttachError::NotFound(_)) => HostErrorKind::NotFound,
        EngineError::Attach(AttachError::Refused(_)) => HostErrorKind::Invalid,
        EngineError::Attach(AttachError::Unavailable(_)) => HostErrorKind::Unavailable,
        EngineError::Stopped => HostErrorKind::Unavailable,
        _ => HostErrorKind::Internal,
    };
    let exit_code = error.exit_code();
    HostError::new(kind, error).with_exit_code(exit_code)
}

fn damage_note(container: &Container) -> &'static str {
    if container.damage.is_some() { " (record unreadable)" } else { "" }
}

fn error(container: &Container, state: &ContainerState) -> String {
    match &container.damage {
        Some(damage) => format!("the container's record cannot be read: {}", damage.reason),
        None => state.error.clone(),
    }
}

fn word(container: &Container, state: &ContainerState) -> &'static str {
    match state.phase {
        Phase::Exited if container.waits_for_restart() => "restarting",
        Phase::Making | Phase::Created => "created",
        Phase::Running if state.paused => "paused",
        Phase::Running => "running",
        Phase::Exited => "exited",
    }
}

fn health(health: Health) -> skep_rest::Health {
    let result = |result: &HealthResult| skep_rest::HealthcheckResult {
        start: rfc3339(Timestamp::from_nanos(result.began_ns)),
        end: rfc3339(Timestamp::from_nanos(result.ended_ns)),
        exit_code: result.exit_code,
        output: result.output.clone(),
    };
    skep_rest::Health {
        status: health.status.word().into(),
        failing_streak: health.failing_streak,
        log: health.results.iter().map(result).collect(),
    }
}

fn status(container: &Container, health: Option<&Health>, now: Timestamp) -> String {
    let state = container.state.get();
    let since = |ns: u64| human_duration(now.since(Timestamp::from_nanos(ns)));
    match state.phase {
        Phase::Making | Phase::Created => "Created".into(),
        Phase::Running => {
            let health = match health.map(|health| health.status) {
                None => "",
                Some(HealthStatus::Starting) => " (health: starting)",
                Some(HealthStatus::Healthy) => " (healthy)",
                Some(HealthStatus::Unhealthy) => " (unhealthy)",
            };
            let health = if state.paused { " (Paused)" } else { health };
            format!("Up {}{health}", since(state.started_ns))
        }
        Phase::Exited => {
            let code = state.exit_code.unwrap_or_default();
            let word = if container.waits_for_restart() { "Restarting" } else { "Exited" };
            format!("{word} ({code}) {} ago", since(state.finished_ns))
        }
    }
}

fn config(info: &ContainerInfo) -> Value {
    json!({
        "Hostname": info.hostname,
        "Domainname": info.standalone.as_ref().map(|own| own.domain()).unwrap_or_default(),
        "User": info.user,
        "AttachStdin": false,
        "AttachStdout": false,
        "AttachStderr": false,
        "Tty": info.terminal,
        "OpenStdin": info.stdin,
        "StdinOnce": info.stdin && !info.standalone.as_ref().is_some_and(|standalone| standalone.stdin_stays_open),
        "Env": info.environment,
        "Cmd": info.command,
        "Image": info.image,
        "WorkingDir": info.working_directory,
        "Entrypoint": null,
        "Labels": info.labels,
        "StopSignal": info.stop_signal,
    })
}

fn host_config(info: &ContainerInfo) -> Value {
    let (nano_cpus, memory, pids) = info.limits;
    let known = json!({
        "NetworkMode": network_mode(info),
        "Binds": binds(info),
        "PortBindings": info.standalone.as_ref().map(|standalone| bindings(&standalone.ports)),
        "AutoRemove": info.standalone.as_ref().is_some_and(|standalone| standalone.auto_remove),
        "LogConfig": { "Type": log_driver(info), "Config": {} },
        "RestartPolicy": restart_policy(info),
        "NanoCpus": nano_cpus,
        "Memory": memory,
        "PidsLimit": pids,
    });
    // The rest is shown as it was requested.
    let requested =
        info.standalone.as_ref().and_then(|standalone| serde_json::from_str(&standalone.requested).ok());
    let mut shown: serde_json::Map<String, Value> = requested.unwrap_or_default();
    let log_options = shown.get("LogConfig").and_then(|log| log.get("Config")).cloned();
    if let Value::Object(known) = known {
        shown.extend(known);
    }
    if let Some(options @ Value::Object(_)) = log_options {
        shown["LogConfig"]["Config"] = options;
    }
    Value::Object(shown)
}

fn log_driver(info: &ContainerInfo) -> &'static str {
    match &info.forward {
        Some(ForwardTarget::Syslog(_)) => "syslog",
        Some(ForwardTarget::Gelf(_)) => "gelf",
        None if info.logs => "json-file",
        None => "none",
    }
}

/// A container's settings as they were requested. Containers of old releases have only a few of them.
pub(super) fn requested(info: &ContainerInfo) -> HostConfig {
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

/// The mounts that a user asked for, in the short form. Programs compare them with what they want.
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
    (info.standalone.is_some() && !binds.is_empty()).then_some(binds)
}

fn mounts(info: &ContainerInfo) -> Vec<Value> {
    let shown = |mount: &StoredMount| {
        let mut value = json!({
            "Type": mount.kind,
            "Source": mount.source,
            "Destination": mount.target,
            "Mode": "",
            "RW": !mount.read_only,
            "Propagation": mount.propagation,
        });
        if !mount.name.is_empty() {
            value["Name"] = json!(mount.name);
            value["Driver"] = json!("local");
        }
        value
    };
    info.mounts.iter().map(shown).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_is_listed_as_docker_does() {
        let words = ["sh", "-c", "echo a b"].map(str::to_owned);
        assert_eq!(command_line(&words), "sh -c 'echo a b'");
        assert_eq!(command_line(&["/my tool".to_owned()]), "/my tool");
    }

    #[test]
    fn a_status_is_what_docker_says() {
        let now = Timestamp::from_nanos(1_000_000_000_000);
        let container = Container::new(ContainerInfo::default(), ContainerState::default());
        let shown = |state: &ContainerState, health: Option<&Health>| {
            container.state.set(state.clone());
            status(&container, health, now)
        };
        let mut state =
            ContainerState { phase: Phase::Running, started_ns: 995_000_000_000, ..Default::default() };
        assert_eq!(shown(&state, None), "Up 5 seconds");
        let mut health = Health::default();
        assert_eq!(shown(&state, Some(&health)), "Up 5 seconds (health: starting)");
        health.status = HealthStatus::Healthy;
        assert_eq!(shown(&state, Some(&health)), "Up 5 seconds (healthy)");
        health.status = HealthStatus::Unhealthy;
        assert_eq!(shown(&state, Some(&health)), "Up 5 seconds (unhealthy)");
        state.phase = Phase::Exited;
        state.finished_ns = 400_000_000_000;
        state.exit_code = Some(137);
        assert_eq!(shown(&state, Some(&health)), "Exited (137) 10 minutes ago");
    }
}
