//! Tests that docs/daemon.md shows the daemon's flags and the keys of its configuration file.

use std::path::Path;

use clap::{Arg, CommandFactory};
use skep_cluster_commands::daemon::ConfigFile;

use crate::cli::Cli;

/// Marks the start of the table in the document. The text before it is written by hand.
const MARK: &str = "<!-- The rest is made by a test of cli. -->\n";

/// The keys of the configuration file. Its reader names them all if one is wrong.
fn keys() -> Vec<String> {
    let error = serde_json::from_str::<ConfigFile>(r#"{"?": 0}"#).unwrap_err().to_string();
    let known = error.split_once("expected one of").unwrap().1;
    known.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// The key for a flag: the same word, or its plural if the file has a list.
fn key_of(flag: &str, keys: &[String]) -> Option<String> {
    let plural = flag.strip_suffix('y').map_or_else(|| format!("{flag}s"), |stem| format!("{stem}ies"));
    keys.iter().find(|key| **key == flag || **key == plural).cloned()
}

fn row(argument: &Arg, key: Option<&str>) -> String {
    let long = argument.get_long().unwrap_or_default();
    let short = argument.get_short().map(|short| format!("`-{short}`, ")).unwrap_or_default();
    let value = argument.get_value_names().filter(|_| argument.get_action().takes_values());
    let value = value.map(|names| format!(" {}", names.join(" "))).unwrap_or_default();
    let help = argument.get_help().unwrap().to_string().replace('|', "\\|").replace('\n', " ");
    let (meaning, default) = match help.split_once(" [default: ") {
        Some((before, rest)) => {
            let (default, after) = rest.split_once(']').unwrap();
            (format!("{before}{after}"), default.to_owned())
        }
        None => (help, String::new()),
    };
    let key = key.map(|key| format!("`{key}`")).unwrap_or_default();
    format!("| {short}`--{long}{value}` | {key} | {default} | {} |\n", meaning.trim_end_matches('.'))
}

#[test]
fn the_document_shows_every_flag_and_key() {
    let mut root = Cli::command();
    root.build();
    let command = root.find_subcommand("daemon").unwrap();
    let keys = keys();
    let mut used = Vec::new();
    let mut table = String::from("\n| flag | key | default | meaning |\n|---|---|---|---|\n");
    let own = |argument: &&Arg| !argument.is_hide_set() && argument.get_id() != "help";
    for argument in command.get_arguments().filter(own) {
        let key = key_of(argument.get_long().unwrap(), &keys);
        table.push_str(&row(argument, key.as_deref()));
        used.extend(key);
    }
    let without: Vec<&String> = keys.iter().filter(|key| !used.contains(key)).collect();
    assert!(without.is_empty(), "keys without a flag: {without:?}");
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/daemon.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, shown) = text.split_once(MARK).expect("docs/daemon.md has lost the line before its table");
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        std::fs::write(&path, format!("{before}{MARK}{table}")).unwrap();
    } else {
        let how = "SKEP_RENEW_DOCS=1 cargo test -p skep-commands the_document_shows_every_flag";
        assert!(shown == table, "docs/daemon.md is not up to date: renew it with\n    {how}");
    }
}
