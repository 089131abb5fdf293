//! Lets the flags that choose a project come before the command, as in `docker compose -f FILE up`.

use std::ffi::OsString;

const LONG: [&str; 5] = ["--file", "--project-name", "--project-directory", "--env-file", "--profile"];
const SHORT: [&str; 2] = ["-f", "-p"];
/// The commands that have these flags.
const COMMANDS: [&str; 2] = ["up", "down"];

/// The command line with those flags after the command. Any other line stays as it is, and clap says what is wrong with it.
pub(crate) fn after_command(mut words: Vec<OsString>) -> Vec<OsString> {
    let mut position = 1;
    while let Some(word) = words.get(position).and_then(|word| word.to_str()) {
        if COMMANDS.contains(&word) {
            words[1..=position].rotate_right(1);
            break;
        } else if LONG.contains(&word) || SHORT.contains(&word) {
            position += 2;
        } else if word.split_once('=').is_some_and(|(flag, _)| LONG.contains(&flag)) {
            position += 1;
        } else {
            break;
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_projects_flags_move_and_only_for_its_commands() {
        for (line, moved) in [
            ("skep -f up --profile=a up -d", "skep up -f up --profile=a -d"),
            ("skep -p shop down", "skep down -p shop"),
            ("skep -H unix:///a up", "skep -H unix:///a up"),
            ("skep -f a.yml logs", "skep -f a.yml logs"),
            ("skep -f", "skep -f"),
        ] {
            let words = after_command(line.split(' ').map(OsString::from).collect());
            assert_eq!(words, Vec::from_iter(moved.split(' ')));
        }
    }
}
