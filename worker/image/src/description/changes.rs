//! Changes to the configuration of an imported or committed image, written as Dockerfile instructions.

use std::path::Path;

use skep_dockerfile::{expand, expand_words};
use skep_model::Budget;

use crate::description::health_change::healthcheck;
use crate::{Config, Error};

const ESCAPE: char = '\\';

/// Applies changes in order. As in a Dockerfile, a new entrypoint drops the command unless the changes set one.
///
/// # Errors
/// When an instruction does not change a configuration, or is malformed.
pub(crate) fn apply_all(config: &mut Config, changes: &[String]) -> Result<(), Error> {
    let has = |instruction: &str| {
        let mut first_words = changes.iter().filter_map(|change| change.split_whitespace().next());
        first_words.any(|word| word.eq_ignore_ascii_case(instruction))
    };
    if has("ENTRYPOINT") && !has("CMD") {
        config.cmd.clear();
    }
    let budget = Budget::default();
    changes.iter().try_for_each(|change| apply(config, change, &budget))
}

fn apply(config: &mut Config, change: &str, budget: &Budget) -> Result<(), Error> {
    let wrong = |reason: String| Error::Change { change: change.to_owned(), reason };
    let change = change.trim();
    let (instruction, rest) = change.split_once(char::is_whitespace).unwrap_or((change, ""));
    let rest = rest.trim();
    if rest.is_empty() {
        return Err(wrong("the instruction has no value".to_owned()));
    }
    let variables = Variables { env: config.env.clone(), budget };
    let text = || variables.text(rest).map_err(wrong);
    match instruction.to_ascii_uppercase().as_str() {
        "CMD" => config.cmd = command(rest),
        "ENTRYPOINT" => config.entrypoint = command(rest),
        "ENV" => {
            for (name, value) in variables.pairs(rest).map_err(wrong)? {
                let prefix = format!("{name}=");
                match config.env.iter_mut().find(|variable| variable.starts_with(&prefix)) {
                    Some(variable) => *variable = format!("{prefix}{value}"),
                    None => config.env.push(format!("{prefix}{value}")),
                }
            }
        }
        "LABEL" => config.labels.extend(variables.pairs(rest).map_err(wrong)?),
        "EXPOSE" => {
            for text in variables.words(rest).map_err(wrong)? {
                let port = port(&text).map_err(wrong)?;
                config.exposed_ports.retain(|exposed| *exposed != port);
                config.exposed_ports.push(port);
            }
        }
        "VOLUME" => {
            for path in variables.volumes(rest).map_err(wrong)? {
                config.volumes.retain(|known| *known != path);
                config.volumes.push(path);
            }
        }
        "USER" => config.user = text()?,
        "WORKDIR" => {
            config.working_dir = Path::new("/").join(&config.working_dir).join(text()?).display().to_string()
        }
        "HEALTHCHECK" => config.healthcheck = Some(healthcheck(rest).map_err(wrong)?),
        "STOPSIGNAL" => config.stop_signal = Some(text()?),
        other => {
            let known =
                "CMD, ENTRYPOINT, ENV, EXPOSE, HEALTHCHECK, LABEL, STOPSIGNAL, USER, VOLUME and WORKDIR";
            return Err(wrong(format!("'{other}' is not supported here; {known} are")));
        }
    }
    Ok(())
}

/// A JSON list, or a shell command line.
fn command(text: &str) -> Vec<String> {
    serde_json::from_str(text).unwrap_or_else(|_| vec!["/bin/sh".into(), "-c".into(), text.to_owned()])
}

fn port(text: &str) -> Result<String, String> {
    let (number, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
    let known = matches!(protocol, "tcp" | "udp" | "sctp");
    match number.parse::<u16>() {
        Ok(number) if number > 0 && known => Ok(format!("{number}/{protocol}")),
        _ => Err(format!("'{text}' is not a port of the form NUMBER[/tcp|/udp|/sctp]")),
    }
}

/// The variables that the values of an instruction may use.
struct Variables<'a> {
    env: Vec<String>,
    budget: &'a Budget,
}

impl Variables<'_> {
    fn value(&self, name: &str) -> Option<String> {
        self.env.iter().rev().find_map(|entry| entry.strip_prefix(name)?.strip_prefix('=')).map(str::to_owned)
    }

    fn text(&self, text: &str) -> Result<String, String> {
        expand(text, ESCAPE, &|name| self.value(name), self.budget).map_err(|error| error.message)
    }

    fn words(&self, text: &str) -> Result<Vec<String>, String> {
        expand_words(text, ESCAPE, &|name| self.value(name), self.budget).map_err(|error| error.message)
    }

    /// Paths as a JSON list, or separated by blanks.
    fn volumes(&self, text: &str) -> Result<Vec<String>, String> {
        let paths = match serde_json::from_str::<Vec<String>>(text) {
            Ok(paths) => paths.iter().map(|path| self.text(path)).collect::<Result<_, _>>()?,
            Err(_) => self.words(text)?,
        };
        match paths.iter().find(|path| !path.starts_with('/') || path.trim_end_matches('/').is_empty()) {
            Some(path) => Err(format!("'{path}' is not an absolute path below /")),
            None => Ok(paths),
        }
    }

    /// Parses `a=b "c d"="e f"`, or the old form `a b c`, which is a single pair.
    fn pairs(&self, text: &str) -> Result<Vec<(String, String)>, String> {
        let words = split(text)?;
        if words.first().is_some_and(|first| !first.contains('=')) {
            let (name, value) = text.split_once(char::is_whitespace).ok_or("it has no value")?;
            return Ok(vec![(self.text(name)?, self.text(value.trim())?)]);
        }
        let pair = |word: &&str| match self.text(word)?.split_once('=') {
            Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
            _ => Err(format!("'{word}' is not of the form NAME=VALUE")),
        };
        words.iter().map(pair).collect()
    }
}

/// Splits a text at the blanks outside quotes, before variables can add any. The words keep their quotes.
fn split(text: &str) -> Result<Vec<&str>, String> {
    let (mut quote, mut escaped) = (None, false);
    let is_gap = |character: char| {
        match (character, quote) {
            _ if escaped => escaped = false,
            (mark, Some(open)) if mark == open => quote = None,
            (ESCAPE, None | Some('"')) => escaped = true,
            ('"' | '\'', None) => quote = Some(character),
            (other, _) => return quote.is_none() && other.is_whitespace(),
        }
        false
    };
    let words = text.split(is_gap).filter(|word| !word.is_empty()).collect();
    quote.map_or(Ok(words), |open| Err(format!("a {open} is not closed")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_is_made() {
        let mut config = Config::default();
        for change in [
            "CMD [\"a\", \"b c\"]",
            "entrypoint run --now",
            "ENV A=1 B='two words' C=x\\ y",
            "ENV A 3 or \"4\"",
            "LABEL \"a b\"=c d=\"\"",
            "EXPOSE 80 53/udp 80/tcp",
            "VOLUME /v /w",
            "VOLUME [\"/x y\", \"/v\"]",
            "USER 1:2",
            "WORKDIR /a",
            "WORKDIR b",
            "STOPSIGNAL SIGINT",
            "HEALTHCHECK CMD true",
        ] {
            apply(&mut config, change, &Budget::default()).unwrap();
        }
        assert_eq!(config.cmd, ["a", "b c"]);
        assert_eq!(config.entrypoint, ["/bin/sh", "-c", "run --now"]);
        assert_eq!(config.env, ["A=3 or 4", "B=two words", "C=x y"]);
        assert_eq!((config.labels["a b"].as_str(), config.labels["d"].as_str()), ("c", ""));
        assert_eq!(config.exposed_ports, ["53/udp", "80/tcp"]);
        assert_eq!(config.volumes, ["/w", "/x y", "/v"]);
        assert_eq!((config.user.as_str(), config.working_dir.as_str()), ("1:2", "/a/b"));
        assert_eq!(config.stop_signal.as_deref(), Some("SIGINT"));
        assert_eq!(config.healthcheck.unwrap().test.unwrap(), ["CMD-SHELL", "true"]);
    }

    #[test]
    fn others_are_refused_by_name() {
        for (change, named) in [
            ("RUN x", "'RUN'"),
            ("VOLUME a", "'a'"),
            ("VOLUME /", "'/'"),
            ("CMD", "no value"),
            ("ENV A", "no value"),
            ("ENV A=1 B", "'B'"),
            ("ENV A='1", "not closed"),
            ("EXPOSE 0", "'0'"),
            ("EXPOSE 80/x", "'80/x'"),
            ("", "no value"),
        ] {
            let text = apply_all(&mut Config::default(), &[change.to_owned()]).unwrap_err().to_string();
            assert!(text.contains(named), "{text}");
        }
    }

    #[test]
    fn values_may_use_the_variables_so_far() {
        let env = vec!["PATH=/bin".to_owned(), "TWO=a b".to_owned()];
        let mut config = Config { env, cmd: vec!["old".into()], ..Config::default() };
        let changes = [
            "ENV PATH=/opt/bin:$PATH B=$TWO C='$TWO' PORT=80",
            "EXPOSE ${PORT}",
            "WORKDIR $PORT",
            r#"ENTRYPOINT ["$B"]"#,
        ];
        apply_all(&mut config, &changes.map(str::to_owned)).unwrap();
        assert_eq!(config.env, ["PATH=/opt/bin:/bin", "TWO=a b", "B=a b", "C=$TWO", "PORT=80"]);
        assert_eq!((config.exposed_ports[0].as_str(), config.working_dir.as_str()), ("80/tcp", "/80"));
        assert_eq!((config.entrypoint, config.cmd), (vec!["$B".to_owned()], Vec::new()));
    }
}
