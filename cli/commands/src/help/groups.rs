//! The groups in which `skep --help` lists the commands.

use clap::Command;

const GROUPS: &[(&str, &[&str])] = &[
    (
        "Deploy",
        &["up", "down", "stack", "service", "job", "route", "secret", "config", "start", "stop", "restart"],
    ),
    (
        "Monitor and troubleshoot",
        &["why", "doctor", "alert", "dashboard", "top", "logs", "exec", "port-forward", "events", "inspect"],
    ),
    ("Manage the swarm", &["swarm", "node", "network", "volume", "backup", "context"]),
    ("Control access", &["token", "user", "audit"]),
    (
        "Images",
        &[
            "build", "pull", "push", "login", "logout", "images", "tag", "rmi", "history", "save", "load",
            "import", "image", "builder",
        ],
    ),
    (
        "Containers on this host",
        &[
            "run",
            "ps",
            "create",
            "attach",
            "stats",
            "cp",
            "port",
            "diff",
            "export",
            "commit",
            "rename",
            "update",
            "pause",
            "unpause",
            "wait",
            "kill",
            "rm",
            "container",
        ],
    ),
    ("This host", &["daemon", "system", "info", "version", "completion"]),
];

/// The layout of the top-level help, in clap's template syntax.
pub(super) fn template(root: &Command) -> String {
    let style = root.get_styles().get_header();
    let mut text = String::from("{about}\n\n{usage-heading} {usage}\n");
    for (title, names) in GROUPS {
        text.push_str(&format!("\n{style}{title}:{style:#}\n"));
        // The client alone has no `daemon`.
        for (name, command) in names.iter().filter_map(|name| Some((name, root.find_subcommand(name)?))) {
            let about = command.get_about().map(ToString::to_string);
            text.push_str(&format!("  {name:<14}{}\n", about.unwrap_or_default()));
        }
    }
    text + &format!(
        "\n{style}Options:{style:#}\n{{options}}\n\nRun 'skep COMMAND --help' for a command's options and examples."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_is_in_one_group() {
        let root = crate::help::command();
        let shown = root.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name);
        let mut shown: Vec<&str> = shown.filter(|name| *name != "help").collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|group| group.1).copied().collect();
        shown.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, shown);
    }
}
