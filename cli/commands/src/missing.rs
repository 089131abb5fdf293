//! Commands that Docker has and this version does not, with the nearest way.

use clap::error::{ContextKind, ContextValue, ErrorKind};

/// Commands without the program's name, and what to use instead.
const MISSING: &[(&str, &str)] = &[
    ("buildx", "\"skep build\" builds images"),
    ("compose", "\"skep up FILE\" deploys a compose file, \"skep down STACK\" removes it"),
    ("context export", "copy ~/.config/skep/contexts.json"),
    ("context import", "copy ~/.config/skep/contexts.json"),
    ("plugin", "Skep has no plugins"),
    ("search", "name the image with its registry: skep pull REGISTRY/IMAGE"),
    ("trust", "name images by digest: IMAGE@sha256:..."),
];

/// If the command line asks for a command of Docker's that does not exist here: what to say.
pub(crate) fn command(error: &clap::Error, words: &[String]) -> Option<String> {
    if error.kind() != ErrorKind::InvalidSubcommand {
        return None;
    }
    let Some(ContextValue::String(wrong)) = error.get(ContextKind::InvalidSubcommand) else { return None };
    let at = words.iter().position(|word| word == wrong)?;
    // `skep container pause` is the same as `skep pause`.
    let noun = at.checked_sub(1).and_then(|before| words.get(before)).filter(|word| *word != "container");
    let whole = noun.map(|noun| format!("{noun} {wrong}"));
    let known = |name: &str| MISSING.iter().find(|(command, _)| *command == name);
    let (command, instead) = whole.as_deref().and_then(known).or_else(|| known(wrong))?;
    Some(format!("\"skep {command}\" is not in this version: {instead}"))
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Parser};

    use super::*;
    use crate::cli::Cli;

    fn said(line: &str) -> Option<String> {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        command(&Cli::try_parse_from(&words).unwrap_err(), &words)
    }

    #[test]
    fn a_command_of_dockers_is_not_taken_for_another_one() {
        let plugin = "\"skep plugin\" is not in this version: Skep has no plugins";
        assert_eq!(said("skep plugin ls").as_deref(), Some(plugin));
        assert_eq!(said("skep nothing"), None);
        assert_eq!(said("skep run --nothing"), None);
    }

    #[test]
    fn no_command_that_exists_is_listed() {
        for (line, _) in MISSING {
            let mut command = &Cli::command();
            let known = line.split(' ').all(|word| match command.find_subcommand(word) {
                Some(inner) => {
                    command = Box::leak(Box::new(inner.clone()));
                    true
                }
                None => false,
            });
            assert!(!known, "{line}");
        }
    }
}
