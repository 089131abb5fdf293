//! Adds groups and examples to the command line's description.

use clap::{Command, CommandFactory};

use super::examples::EXAMPLES;
use super::groups;
use crate::cli::Cli;

/// The whole command line, with the commands in groups and with examples.
pub(crate) fn command() -> Command {
    // Before it is built, each command has its one-line summary, not the longer text of its own help.
    let root = Cli::command();
    let template = groups::template(&root);
    with_examples(root).help_template(template)
}

/// The same without the command `help`, which needs no manual page.
pub(crate) fn for_manual() -> Command {
    with_examples(Cli::command().disable_help_subcommand(true))
}

fn with_examples(mut root: Command) -> Command {
    root.build();
    add_examples(&mut root, "");
    root
}

fn add_examples(parent: &mut Command, path: &str) {
    for command in parent.get_subcommands_mut() {
        let path = format!("{path} {}", command.get_name());
        add_examples(command, &path);
        if let Some((_, lines)) = EXAMPLES.iter().find(|(name, _)| *name == path.trim_start()) {
            let examples: String = lines.iter().map(|line| format!("\n  skep {line}")).collect();
            let rest = command.get_after_help().map(|text| format!("\n\n{text}")).unwrap_or_default();
            *command = std::mem::take(command).after_help(format!("Examples:{examples}{rest}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn help(line: &str) -> String {
        command().try_get_matches_from(line.split(' ')).unwrap_err().to_string()
    }

    #[test]
    fn the_commands_of_the_swarm_come_first() {
        let text = help("skep --help");
        let places = ["  up ", "  why ", "  node ", "  run ", "  unpause ", "--host"]
            .map(|word| text.find(word).unwrap());
        assert!(places.is_sorted(), "{text}");
    }

    #[test]
    fn examples_precede_the_exit_codes() {
        let text = help("skep service create --help");
        assert!(
            text.find("Examples:\n  skep service create").unwrap() < text.find("Exit code:").unwrap(),
            "{text}"
        );
        assert!(text.contains("Usage: skep service create"), "{text}");
    }
}
