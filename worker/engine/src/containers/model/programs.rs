//! The programs that run in a container besides its main process: health checks and hooks. Does no I/O.

use serde::{Deserialize, Serialize};
use skep_image::Healthcheck;
use skep_keeper::config::ProcessConfig;
use skep_model::{ContainerSpec, Hook};

use super::health_plan::HealthPlan;

/// The programs that run in a container besides its main process, and when.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Programs {
    /// Defaults for these programs, taken from the container's main process.
    pub base: ProcessConfig,
    /// The health check.
    pub health: Option<HealthPlan>,
    /// Run after the start, one after the other.
    pub post_start: Vec<ProcessConfig>,
    /// Run before the stop signal.
    pub pre_stop: Vec<ProcessConfig>,
}

/// The programs for a container whose main process is `process`, and whose merged settings have `check`.
pub(crate) fn programs(
    spec: &ContainerSpec,
    check: Option<&Healthcheck>,
    process: &ProcessConfig,
) -> Programs {
    // They share the main process's limits and rights, but not its terminal and its init process.
    let base = ProcessConfig { terminal: false, stdin_open: false, init: false, ..process.clone() };
    let hooks = |hooks: &[Hook]| hooks.iter().map(|hook| hook_process(hook, &base)).collect();
    Programs {
        health: check.and_then(|check| health(check, &base)),
        post_start: hooks(&spec.post_start),
        pre_stop: hooks(&spec.pre_stop),
        base,
    }
}

/// A program that runs in a container besides its main process.
pub(crate) fn hook_process(hook: &Hook, base: &ProcessConfig) -> ProcessConfig {
    let filled = |own: &String, inherited: &String| if own.is_empty() { inherited } else { own }.clone();
    ProcessConfig {
        args: hook.command.clone(),
        env: base.env.iter().chain(&hook.environment).cloned().collect(),
        user: filled(&hook.user, &base.user),
        cwd: filled(&hook.working_directory, &base.cwd),
        ..base.clone()
    }
}

fn health(check: &Healthcheck, base: &ProcessConfig) -> Option<HealthPlan> {
    let args = match check.test.as_deref().unwrap_or_default() {
        [kind, words @ ..] if kind == "CMD" && !words.is_empty() => words.to_vec(),
        [kind, line] if kind == "CMD-SHELL" => ["/bin/sh", "-c", line].map(str::to_owned).to_vec(),
        _ => return None,
    };
    Some(HealthPlan::new(ProcessConfig { args, ..base.clone() }, check))
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use skep_image::Config;
    use skep_model::{HealthCheck, HealthTest};

    use super::*;

    fn image(test: &[&str]) -> Config {
        let test = Some(test.iter().map(ToString::to_string).collect());
        let check = Healthcheck { test, interval: 7_000_000_000, retries: 9, ..Healthcheck::default() };
        Config { healthcheck: Some(check), ..Config::default() }
    }

    fn plan(test: Option<HealthTest>, image: &Config) -> Option<HealthPlan> {
        let health = test.map(|test| HealthCheck { test, retries: 2, ..HealthCheck::default() });
        let spec = ContainerSpec { health, ..ContainerSpec::default() };
        let process =
            ProcessConfig { user: "web".into(), terminal: true, init: true, ..ProcessConfig::new(["serve"]) };
        programs(
            &spec,
            crate::containers::creation::settings::merged(&spec, image).healthcheck.as_ref(),
            &process,
        )
        .health
    }

    #[test]
    fn the_check_is_the_specs_or_the_images() {
        let none = Config::default();
        assert_eq!(plan(None, &none), None);
        assert_eq!(plan(Some(HealthTest::Inherit), &none), None);
        assert_eq!(plan(Some(HealthTest::Disabled), &image(&["CMD", "x"])), None);
        assert_eq!(plan(None, &image(&["NONE"])), None);
        let inherited = plan(None, &image(&["CMD-SHELL", "a b"])).unwrap();
        assert_eq!(inherited.process.args, ["/bin/sh", "-c", "a b"]);
        assert_eq!((inherited.interval, inherited.retries), (Duration::from_secs(7), 9));
        let own = plan(Some(HealthTest::Command(vec!["own".into()])), &image(&["CMD", "x"])).unwrap();
        assert_eq!(
            (own.process.args.as_slice(), own.process.user.as_str()),
            (&["own".to_owned()][..], "web")
        );
        assert!(!own.process.terminal && !own.process.init);
        assert_eq!(
            (own.interval, own.retries),
            (Duration::from_secs(7), 2),
            "what it leaves open is the image's"
        );
    }

    #[test]
    fn a_hook_has_what_the_container_has_unless_it_says_otherwise() {
        let hook = Hook { command: vec!["warm".into()], environment: vec!["B=2".into()], ..Hook::default() };
        let root = Hook { user: "root".into(), working_directory: "/w".into(), ..hook.clone() };
        let spec = ContainerSpec { post_start: vec![hook], pre_stop: vec![root], ..ContainerSpec::default() };
        let process = ProcessConfig {
            user: "web".into(),
            env: vec!["A=1".into()],
            cwd: "/srv".into(),
            ..ProcessConfig::new(["serve"])
        };
        let made = programs(&spec, None, &process);
        let start = &made.post_start[0];
        assert_eq!(
            (start.args[0].as_str(), start.user.as_str(), start.cwd.as_str()),
            ("warm", "web", "/srv")
        );
        assert_eq!(start.env, ["A=1", "B=2"]);
        assert_eq!((made.pre_stop[0].user.as_str(), made.pre_stop[0].cwd.as_str()), ("root", "/w"));
    }
}
