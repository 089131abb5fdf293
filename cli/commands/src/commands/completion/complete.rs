//! `skep complete`: what may follow on an unfinished command line. The scripts of `skep completion` call it.

use std::ffi::OsString;

use clap::{Args, CommandFactory};
use clap_complete::engine::{self, CompletionCandidate};
use skep_client::Failure;
use skep_terminal::output;

use super::names::Names;
use super::places;
use super::quote::{for_bash, is_plain};
use super::script::Shell;
use crate::cli::Cli;

/// Print what may follow on an unfinished command line, one a line.
#[derive(Debug, Args)]
pub(crate) struct Complete {
    #[arg(value_enum)]
    shell: Shell,
    /// The command line up to the cursor.
    #[arg(allow_hyphen_values = true)]
    line: String,
    /// The characters at which the shell splits words besides spaces.
    #[arg(allow_hyphen_values = true, default_value = "")]
    breaks: String,
}

impl Complete {
    pub(crate) fn run(self) -> Result<(), Failure> {
        // A line with an open quote has no completion.
        let Some(words) = words(&self.line) else { return Ok(()) };
        let last = words.last().cloned().unwrap_or_default();
        let replaced = replaced_from(&last, &self.breaks);
        for candidate in candidates(words) {
            let value = candidate.get_value().to_string_lossy().into_owned();
            // A line break or tab in a file's name would start another candidate, or its description.
            let whole = |value: &&str| !value.contains(char::is_control);
            let Some(value) = value.get(replaced..).filter(whole) else { continue };
            let about = candidate.get_help().map(|help| help.to_string()).unwrap_or_default();
            match self.shell {
                Shell::Bash => output::line(for_bash(value))?,
                Shell::Zsh | Shell::Fish => {
                    output::line(format!("{value}\t{}", about.lines().next().unwrap_or_default()))?;
                }
            }
        }
        Ok(())
    }
}

/// The words of the line. The last one is the word at the cursor, and may be empty.
fn words(line: &str) -> Option<Vec<String>> {
    let mut words = skep_compose::split_command(line).ok()?;
    if line.ends_with(char::is_whitespace) || words.is_empty() {
        words.push(String::new());
    }
    Some(words)
}

/// Where the part of the word begins that the shell replaces. Special characters are only in a word if they were
/// quoted, and then they do not split it.
fn replaced_from(word: &str, breaks: &str) -> usize {
    word.rfind(|character: char| character.is_ascii() && is_plain(character) && breaks.contains(character))
        .map_or(0, |at| at + 1)
}

fn candidates(words: Vec<String>) -> Vec<CompletionCandidate> {
    let typed = words.last().cloned().unwrap_or_default();
    let mut root = Cli::command();
    root.build();
    let root = places::with_names(root, &Names::of_line(&words));
    let at = words.len().saturating_sub(1);
    let words: Vec<OsString> = words.into_iter().map(OsString::from).collect();
    let dir = std::env::current_dir().ok();
    let mut found = engine::complete(&mut { root }, words, at, dir.as_deref()).unwrap_or_default();
    // Flags would hide the names among them: they come after a dash.
    if !typed.starts_with('-') {
        found.retain(|candidate| !candidate.get_value().to_string_lossy().starts_with('-'));
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(line: &str) -> Vec<String> {
        let found = candidates(words(line).unwrap());
        found.iter().map(|candidate| candidate.get_value().to_string_lossy().into_owned()).collect()
    }

    #[test]
    fn commands_flags_and_values_are_completed() {
        assert_eq!(found("skep serv"), ["service"]);
        assert_eq!(found("skep service ro"), ["rollback"]);
        assert_eq!(
            found("skep service update --rollback-m"),
            ["--rollback-monitor", "--rollback-max-failure-ratio"]
        );
        assert_eq!(found("skep swarm join-token "), ["worker", "manager"]);
        assert_eq!(found("skep stack deploy --resolve-image=ch"), ["--resolve-image=changed"]);
        assert!(found("skep service ls ").is_empty(), "flags come after a dash");
        assert!(!found("skep ").iter().any(|word| word == "complete"), "hidden commands stay hidden");
    }

    #[test]
    fn files_are_completed_where_a_file_is_wanted() {
        assert_eq!(found("skep up src/li"), ["src/lib.rs"]);
        assert_eq!(found("skep run --env-file src/li"), ["src/lib.rs"]);
        assert!(found("skep service rm src/li").is_empty());
    }

    #[test]
    fn bash_replaces_what_follows_its_word_breaks() {
        assert_eq!(replaced_from("--resolve-image=ch", "\"'><=;|&(:"), "--resolve-image=".len());
        assert_eq!(replaced_from("skep/whoami:la", " :="), "skep/whoami:".len());
        assert_eq!(replaced_from("my files;old/a", " ;:="), 0);
        assert_eq!(replaced_from("--name=a", ""), 0);
        assert_eq!(words("skep 'a b").map(drop), None);
    }
}
