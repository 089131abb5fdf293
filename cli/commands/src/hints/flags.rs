//! Names the flag that the user typed in place of the field of a spec that the daemon refused.

use skep_client::Failure;
use skep_model::{SERVICE_SETTINGS, SettingRow};

/// The fields that the table of a service's settings does not have, and their flags.
const OTHER_FLAGS: &[(&str, &str)] = &[
    ("log", "--log-opt --log-driver"),
    ("pid_of", "--pid"),
    ("replicas", "--replicas"),
    ("subnet", "--subnet"),
    ("gateway", "--gateway"),
    ("ip_range", "--ip-range"),
    ("CAConfig.NodeCertExpiry", "--cert-expiry"),
    ("DataPathPort", "--data-path-port"),
    ("Dispatcher.HeartbeatPeriod", "--dispatcher-heartbeat"),
    ("Orchestration.RebalancePercent", "--rebalance"),
    ("HTTP.ACMEDirectory", "--acme-directory"),
    ("HTTP.ACMEEmail", "--acme-email"),
    ("HTTP.ACMEDNS", "--acme-dns"),
    ("HTTP.ACMEEAB", "--acme-eab"),
    ("HTTP.ACMERoots", "--acme-ca"),
    ("HTTP.TrustedProxies", "--trusted-proxy"),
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
    let other = OTHER_FLAGS.iter().find(|(field, _)| is_field(field)).map(|(_, flags)| *flags);
    let rows = SettingRow::along(SERVICE_SETTINGS, path);
    let flags = other.or_else(|| rows.iter().map(|row| row.flags).rfind(|flags| !flags.is_empty()))?;
    let is_typed = |flag: &&str| words.iter().any(|word| word.split('=').next() == Some(*flag));
    flags.split(' ').find(is_typed)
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
        let mut flags: Vec<&str> = OTHER_FLAGS.iter().map(|(_, flags)| *flags).collect();
        let mut rows = Vec::from_iter(SERVICE_SETTINGS);
        while let Some(row) = rows.pop() {
            flags.push(row.flags);
            rows.extend(row.parts);
        }
        let flags = flags.into_iter().flat_map(str::split_whitespace);
        assert_eq!(flags.filter(|flag| !known.iter().any(|name| name == flag)).collect::<Vec<_>>(), [""; 0]);
    }
}
