//! Converts containers to the API's format.

use std::path::Path;

use serde_json::json;
use skep_engine::{Container, ContainerState, Health, HealthResult, HealthStatus, Phase};
use skep_model::Timestamp;
use skep_model::units::human_duration;
use skep_rest::{ContainerInspect, ContainerSummary, HealthSummary, rfc3339};

use super::network::{network_mode, networks, settings};
use super::ports::{port_list, port_map};
use super::settings::{config, host_config, mounts};

/// An entry in a list of containers.
pub(crate) fn summary(container: &Container, now: Timestamp) -> ContainerSummary {
    let (info, state) = (&container.info, &container.state.get());
    let health = health_now(container, state);
    ContainerSummary {
        id: info.id.clone(),
        names: vec![format!("/{}", info.name)],
        image: info.image.clone(),
        image_id: info.image_id.clone(),
        command: command_line(&info.command),
        created: i64::try_from(info.created_ns / 1_000_000_000).unwrap_or_default(),
        ports: port_list(info, state),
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

/// The full description of a container.
pub(crate) fn inspect(container: &Container, log_path: &Path) -> ContainerInspect {
    let (info, state) = (&container.info, &container.state.get());
    let beside_log = |name: &str| match state.started_ns {
        0 => String::new(),
        _ => log_path.with_file_name(name).display().to_string(),
    };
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
            health: health_now(container, state).map(health),
        },
        image: info.image_id.clone(),
        name: format!("/{}", info.name),
        restart_count: info.standalone.as_ref().map_or(0, |standalone| standalone.restarts.count),
        driver: "overlayfs".into(),
        platform: "linux".into(),
        app_armor_profile: container.apparmor_profile(),
        log_path: log_path.display().to_string(),
        resolv_conf_path: beside_log("resolv.conf"),
        hostname_path: beside_log("hostname"),
        hosts_path: beside_log("hosts"),
        config: config(info),
        host_config: host_config(info),
        network_settings: settings(info, &port_map(info, state)),
        mounts: mounts(info),
        ..ContainerInspect::default()
    }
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

/// As in Docker, a container that has ended is not healthy, whatever its last check said.
fn health_now(container: &Container, state: &ContainerState) -> Option<Health> {
    let health = container.health.get()?;
    Some(if state.phase == Phase::Exited {
        Health { status: HealthStatus::Unhealthy, ..health }
    } else {
        health
    })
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

#[cfg(test)]
mod tests {
    use skep_engine::ContainerInfo;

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
