//! Which commands any manager may answer. A command that is not listed here stays with the host of its context.

use clap::ArgMatches;
use skep_client::Scope;

pub(crate) fn of(matches: &ArgMatches) -> Scope {
    let Some((noun, arguments)) = matches.subcommand() else { return Scope::Host };
    let (verb, arguments) = arguments.subcommand().unwrap_or(("", arguments));
    let is_about_swarm = match (noun, verb) {
        (
            "up" | "down" | "stack" | "service" | "job" | "route" | "secret" | "config" | "node" | "backup",
            _,
        ) => true,
        ("alert" | "user" | "token" | "audit" | "why" | "doctor" | "dashboard" | "port-forward", _) => true,
        // These also take containers, which the client does not look for on another host.
        ("logs" | "exec" | "top" | "start" | "stop" | "restart", _) => true,
        ("swarm", "update" | "upgrade" | "join-token" | "unlock-key" | "ca" | "backup") => true,
        ("volume", "move" | "failover" | "restore" | "keep" | "cancel" | "rename") => true,
        ("volume", "ls") => arguments.get_flag("swarm"),
        ("volume", "rm") => arguments.contains_id("node"),
        _ => false,
    };
    if is_about_swarm { Scope::Swarm } else { Scope::Host }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn commands_about_one_host_stay_there() {
        let scope =
            |line: &str| of(&crate::cli::Cli::command().get_matches_from(format!("skep {line}").split(' ')));
        for line in [
            "volume prune",
            "volume rm db",
            "volume ls",
            "system prune",
            "swarm leave",
            "ps",
            "run a",
            "info",
        ] {
            assert_eq!(scope(line), Scope::Host, "{line}");
        }
        for line in ["up", "node ls", "volume failover db", "volume rm --node a db", "volume ls --swarm"] {
            assert_eq!(scope(line), Scope::Swarm, "{line}");
        }
    }
}
