//! Merges a container's spec with its image's configuration, as Docker does. Does no I/O.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_image::{Config, Healthcheck};
use skep_model::{ContainerSpec, HealthCheck, HealthTest};

/// The settings that a container runs with. The spec overrides the image, and an entrypoint in the spec drops the
/// image's command. An image with this configuration runs in the same way.
pub(crate) fn merged(spec: &ContainerSpec, image: &Config) -> Config {
    let filled = |own: &String, inherited: &String| if own.is_empty() { inherited } else { own }.clone();
    let (entrypoint, default) = match spec.entrypoint.is_empty() {
        true => (image.entrypoint.clone(), image.cmd.clone()),
        false => (spec.entrypoint.clone(), Vec::new()),
    };
    let own: BTreeSet<_> = spec.environment.iter().map(|entry| entry.split('=').next()).collect();
    let inherited = image.env.iter().filter(|entry| !own.contains(&entry.split('=').next()));
    Config {
        user: filled(&spec.user, &image.user),
        env: spec.environment.iter().chain(inherited).cloned().collect(),
        entrypoint,
        cmd: if spec.command.is_empty() { default } else { spec.command.clone() },
        working_dir: filled(&spec.working_directory, &image.working_dir),
        exposed_ports: image.exposed_ports.clone(),
        volumes: image.volumes.clone(),
        labels: image.labels.clone().into_iter().chain(spec.labels.clone()).collect(),
        stop_signal: Some(spec.stop_signal.clone())
            .filter(|own| !own.is_empty())
            .or(image.stop_signal.clone()),
        healthcheck: match &spec.health {
            Some(own) => Some(health(own, image.healthcheck.clone().unwrap_or_default())),
            None => image.healthcheck.clone(),
        },
    }
}

fn health(own: &HealthCheck, image: Healthcheck) -> Healthcheck {
    let time = |own: Duration, image| {
        if own.is_zero() { image } else { own.as_nanos().try_into().unwrap_or(u64::MAX) }
    };
    let words = |first: &str, rest: &[String]| Some([&[first.to_owned()], rest].concat());
    Healthcheck {
        test: match &own.test {
            HealthTest::Inherit => image.test,
            HealthTest::Disabled => words("NONE", &[]),
            HealthTest::Command(command) => words("CMD", command),
            HealthTest::Shell(line) => words("CMD-SHELL", std::slice::from_ref(line)),
        },
        interval: time(own.interval, image.interval),
        timeout: time(own.timeout, image.timeout),
        start_period: time(own.start_period, image.start_period),
        start_interval: time(own.start_interval, image.start_interval),
        retries: if own.retries == 0 { image.retries } else { own.retries },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn the_spec_wins_over_the_image() {
        let check =
            Healthcheck { test: Some(words("CMD check")), interval: 7, retries: 9, ..Healthcheck::default() };
        let image = Config {
            entrypoint: words("/entry"),
            cmd: words("serve"),
            env: words("A=1 B=2 C=3"),
            healthcheck: Some(check.clone()),
            ..Config::default()
        };
        let health = Some(HealthCheck { retries: 2, ..HealthCheck::default() });
        let spec = ContainerSpec {
            command: words("migrate"),
            environment: words("B=4 C"),
            health,
            ..Default::default()
        };
        let settings = merged(&spec, &image);
        assert_eq!((settings.entrypoint, settings.cmd), (words("/entry"), words("migrate")));
        assert_eq!(settings.env, words("B=4 C A=1"));
        assert_eq!(settings.healthcheck, Some(Healthcheck { retries: 2, ..check }));
        let settings = merged(&ContainerSpec { entrypoint: words("sh"), ..ContainerSpec::default() }, &image);
        assert_eq!((settings.entrypoint, settings.cmd), (words("sh"), Vec::new()));
    }
}
