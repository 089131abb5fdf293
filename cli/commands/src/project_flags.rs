//! Lets the flags that choose a project come before the command, as in `docker compose -f FILE up`.

use std::ffi::OsString;

use clap::Command;

const FLAGS: [&str; 7] =
    ["-f", "--file", "-p", "--project-name", "--project-directory", "--env-file", "--profile"];
/// The commands that have these flags.
const COMMANDS: [&str; 2] = ["up", "down"];

/// The command line with those flags after the command. Any other line stays as it is, and clap says what is wrong with it.
pub(crate) fn after_command(words: Vec<OsString>, program: &Command) -> Vec<OsString> {
    let (mut before, mut moved) = (Vec::from_iter(words.first().cloned()), Vec::new());
    let mut rest = words.iter().skip(1).cloned();
    while let Some(word) = rest.next() {
        let text = word.to_string_lossy().into_owned();
        if COMMANDS.contains(&text.as_str()) {
            return before.into_iter().chain([word]).chain(moved).chain(rest).collect();
        }
        if !text.starts_with('-') {
            break;
        }
        let flag = text.split_once('=').map_or(text.as_str(), |(flag, _)| flag);
        let list = if FLAGS.contains(&flag) { &mut moved } else { &mut before };
        list.push(word);
        if FLAGS.contains(&text.as_str()) || takes_value(program, &text) {
            list.extend(rest.next());
        }
    }
    words
}

/// Whether the word is one of the program's own flags, and the next word its value.
fn takes_value(program: &Command, word: &str) -> bool {
    program.get_arguments().any(|flag| {
        let is_named = flag.get_long().is_some_and(|long| word == format!("--{long}"))
            || flag.get_short().is_some_and(|short| word == format!("-{short}"));
        is_named && flag.get_action().takes_values() && !flag.is_require_equals_set()
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn only_a_projects_flags_move_and_only_for_its_commands() {
        for (line, moved) in [
            ("skep -f up --profile=a up -d", "skep up -f up --profile=a -d"),
            ("skep -p shop down", "skep down -p shop"),
            ("skep -H unix:///a up", "skep -H unix:///a up"),
            ("skep -f a.yml logs", "skep -f a.yml logs"),
            ("skep -H up -f a.yml -D --context=b up", "skep -H up -D --context=b up -f a.yml"),
            ("skep -f", "skep -f"),
        ] {
            let words =
                after_command(line.split(' ').map(OsString::from).collect(), &crate::cli::Cli::command());
            assert_eq!(words, Vec::from_iter(moved.split(' ')));
        }
    }
}
