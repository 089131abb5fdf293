//! Names the flag that the user typed in place of the field of a spec that the daemon refused.

use skep_client::Failure;

/// The beginning of a field's path, without `task.` and `container.`, and the flags that set it.
const FLAGS: &[(&str, &[&str])] = &[
    ("environment", &["--env", "-e", "--env-add", "--env-file"]),
    ("hostname", &["--hostname", "-h"]),
    ("mounts", &["--mount", "--mount-add", "--volume", "-v", "--tmpfs"]),
    ("stop_signal", &["--stop-signal"]),
    ("stop_grace", &["--stop-grace-period", "--stop-timeout"]),
    ("devices", &["--device"]),
    ("capability_add", &["--cap-add"]),
    ("capability_drop", &["--cap-drop"]),
    ("sysctls", &["--sysctl", "--sysctl-add"]),
    ("ulimits", &["--ulimit", "--ulimit-add"]),
    ("oom_score_adj", &["--oom-score-adj"]),
    ("apparmor", &["--security-opt"]),
    ("hosts", &["--host", "--host-add", "--add-host"]),
    ("dns", &["--dns", "--dns-add", "--dns-search", "--dns-search-add", "--dns-option", "--dns-option-add"]),
    ("health.test", &["--health-cmd"]),
    ("health.interval", &["--health-interval"]),
    ("health.timeout", &["--health-timeout"]),
    ("health.start_period", &["--health-start-period"]),
    ("health.start_interval", &["--health-start-interval"]),
    ("post_start", &["--post-start"]),
    ("pre_stop", &["--pre-stop"]),
    ("secrets", &["--secret", "--secret-add"]),
    ("configs", &["--config", "--config-add"]),
    ("shares.cpu_shares", &["--cpu-shares", "-c"]),
    ("shares.cpus", &["--cpuset-cpus"]),
    ("shares.memory_nodes", &["--cpuset-mems"]),
    ("shares.swappiness", &["--memory-swappiness"]),
    ("shares.disk_weight", &["--blkio-weight"]),
    ("host_settings.domain", &["--domainname"]),
    (
        "host_settings.disks",
        &[
            "--device-read-bps",
            "--device-write-bps",
            "--device-read-iops",
            "--device-write-iops",
            "--blkio-weight-device",
        ],
    ),
    ("resources.limits.memory_bytes", &["--limit-memory", "--memory", "-m"]),
    ("resources.limits.nano_cpus", &["--limit-cpu", "--cpus", "--cpu-quota"]),
    ("resources.limits.swap_bytes", &["--memory-swap"]),
    ("resources.reservations.memory_bytes", &["--reserve-memory", "--memory-reservation"]),
    ("resources.reservations.nano_cpus", &["--reserve-cpu"]),
    ("resources.reservations.generic", &["--generic-resource", "--generic-resource-add"]),
    ("placement.constraints", &["--constraint", "--constraint-add"]),
    ("placement.spread", &["--placement-pref", "--placement-pref-add"]),
    ("placement.max_replicas_per_node", &["--replicas-max-per-node"]),
    ("restart", &["--restart-condition", "--restart"]),
    ("log_driver", &["--log-opt", "--log-driver"]),
    ("log", &["--log-opt", "--log-driver"]),
    ("networks", &["--network", "--network-add", "--net"]),
    ("endpoint.ports", &["--publish", "-p", "--publish-add"]),
    ("endpoint.mode", &["--endpoint-mode"]),
    ("ports", &["--publish", "-p"]),
    ("pid_of", &["--pid"]),
    ("replicas", &["--replicas"]),
    ("mode", &["--mode"]),
    ("name", &["--name"]),
    ("subnet", &["--subnet"]),
    ("gateway", &["--gateway"]),
    ("ip_range", &["--ip-range"]),
    ("CAConfig.NodeCertExpiry", &["--cert-expiry"]),
    ("DataPathPort", &["--data-path-port"]),
    ("Dispatcher.HeartbeatPeriod", &["--dispatcher-heartbeat"]),
    ("Orchestration.RebalancePercent", &["--rebalance"]),
    ("HTTP.ACMEDirectory", &["--acme-directory"]),
    ("HTTP.ACMEEmail", &["--acme-email"]),
    ("HTTP.ACMERoots", &["--acme-ca"]),
    ("HTTP.TrustedProxies", &["--trusted-proxy"]),
];

/// `words` are the arguments of the command line. A failure that is not about one of them stays as it is.
pub(crate) fn with_flag(mut failure: Failure, words: &[String]) -> Failure {
    if let Failure::Daemon { message, .. } | Failure::NotRun { message, .. } = &mut failure
        && let Some((path, flag)) =
            message.split(": ").take(2).find_map(|path| Some((path, flag(path, words)?)))
    {
        *message = message.replacen(&format!("{path}: "), &format!("{flag}: "), 1);
    }
    failure
}

fn flag(path: &str, words: &[String]) -> Option<&'static str> {
    let path = path.trim_start_matches("task.").trim_start_matches("container.");
    if path == "image" {
        return Some("image");
    }
    let is_field = |field: &str| {
        path.strip_prefix(field).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    let (_, flags) = FLAGS.iter().find(|(field, _)| is_field(field))?;
    let is_typed = |flag: &&str| words.iter().any(|word| word.split('=').next() == Some(*flag));
    flags.iter().copied().find(is_typed)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(line: &str, message: &str) -> String {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        with_flag(Failure::NotRun { message: message.into(), code: 125 }, &words).to_string()
    }

    #[test]
    fn the_flag_is_named_as_it_was_typed() {
        let small = "task.resources.limits.memory_bytes: less than 4 MiB";
        assert_eq!(message("service create --limit-memory=512 a", small), "--limit-memory: less than 4 MiB");
        assert_eq!(
            message("run -e =x a", "Error: container.environment[0]: bad: very"),
            "Error: -e: bad: very"
        );
        assert_eq!(message("service scale a=1", small), small);
        assert_eq!(message("run --name a b", "names: many"), "names: many");
    }

    #[test]
    fn all_flags_exist() {
        let root = crate::help::command();
        let commands = root.get_subcommands().flat_map(|command| command.get_subcommands().chain([command]));
        let mut known = Vec::new();
        for argument in commands.flat_map(clap::Command::get_arguments) {
            let long = argument.get_long().into_iter().chain(argument.get_all_aliases().unwrap_or_default());
            known.extend(
                long.map(|name| format!("--{name}"))
                    .chain(argument.get_short().map(|name| format!("-{name}"))),
            );
        }
        let flags = FLAGS.iter().flat_map(|(_, flags)| *flags);
        assert_eq!(
            flags.filter(|flag| !known.iter().any(|name| name == *flag)).collect::<Vec<_>>(),
            [""; 0].each_ref()
        );
    }
}
