//! Reads the commands and flags from clap.

use std::collections::BTreeSet;

use clap::{Arg, Command, CommandFactory};

use super::Surface;
use crate::cli::Cli;

/// Every command with its aliases, flags in all their forms, accepted values and arguments.
pub(super) fn read() -> Surface {
    let mut all = Surface::new();
    let mut root = Cli::command();
    root.build();
    add(&root, "command skep", &mut all);
    all
}

fn add(command: &Command, path: &str, all: &mut Surface) {
    let mut items: BTreeSet<String> = command.get_all_aliases().map(|name| format!("alias {name}")).collect();
    items.extend(command.get_arguments().filter(|argument| argument.get_id() != "help").flat_map(forms));
    all.insert(path.to_owned(), items);
    for inner in command.get_subcommands().filter(|inner| inner.get_name() != "help") {
        add(inner, &format!("{path} {}", inner.get_name()), all);
    }
}

fn forms(argument: &Arg) -> Vec<String> {
    let long = argument.get_long_and_visible_aliases().unwrap_or_default();
    let hidden = argument.get_all_aliases().unwrap_or_default();
    let mut forms: Vec<String> = long.iter().chain(&hidden).map(|name| format!("--{name}")).collect();
    forms.extend(
        argument.get_short_and_visible_aliases().unwrap_or_default().iter().map(|name| format!("-{name}")),
    );
    if argument.is_positional() {
        match argument.get_value_names() {
            // One argument of clap's that stands for several of the command's.
            Some(names @ [_, _, ..]) => return names.iter().map(ToString::to_string).collect(),
            _ => forms.push(argument.get_id().as_str().to_uppercase()),
        }
    }
    let name = forms.first().cloned().unwrap_or_default();
    let words = argument.get_possible_values();
    let words = words.iter().map(|word| word.get_name()).filter(|word| !matches!(*word, "true" | "false"));
    forms.extend(words.map(|word| format!("{name}={word}")));
    forms
}
