//! The instructions that change an image's configuration only.

use std::time::Duration;

use serde_json::{Map, Value, json};
use skep_dockerfile::{Check, Command, Healthcheck, Kind, expand_words};

use crate::state::StageState;
use crate::{BuildError, ports};

/// Applies an instruction and returns its text for the history, or `None` if it also needs files or the request.
pub(crate) fn apply(state: &mut StageState, kind: &Kind) -> Result<Option<String>, BuildError> {
    let text = match kind {
        Kind::Env(pairs) => format!("ENV {}", env(state, pairs)?),
        Kind::Label(pairs) => {
            let pairs = expanded(state, pairs)?;
            let text = joined(&pairs);
            state.image.config.labels.extend(pairs);
            format!("LABEL {text}")
        }
        Kind::Cmd(command) => {
            let args = arguments(state, command);
            let text = format!("CMD {}", json!(args));
            state.image.config.cmd = Some(args).filter(|args| !args.is_empty());
            state.has_command = true;
            text
        }
        Kind::Entrypoint(command) => {
            let args = arguments(state, command);
            let text = format!("ENTRYPOINT {}", json!(args));
            state.image.config.entrypoint = Some(args).filter(|args| !args.is_empty());
            if !state.has_command {
                // The base's command was meant for the base's entry point.
                state.image.config.cmd = None;
            }
            text
        }
        Kind::User(user) => {
            state.image.config.user = state.expand(user)?;
            format!("USER {}", state.image.config.user)
        }
        Kind::Expose(texts) => expose(state, texts)?,
        Kind::Volume(paths) => {
            let paths = state.expand_all(paths)?;
            if paths.iter().any(|path| path.trim().is_empty()) {
                return Err(BuildError::Refused("VOLUME needs a path, but got an empty text".to_owned()));
            }
            let text = format!("VOLUME {}", json!(paths));
            state.image.config.volumes.extend(paths.into_iter().map(|path| (path, json!({}))));
            text
        }
        Kind::StopSignal(signal) => {
            let signal = signal_name(state.expand(signal)?)?;
            state.image.config.stop_signal = Some(signal.clone());
            format!("STOPSIGNAL {signal}")
        }
        Kind::Healthcheck(check) => {
            let check = healthcheck(check);
            let text = format!("HEALTHCHECK {check}");
            state.image.config.healthcheck = Some(check);
            text
        }
        Kind::Shell(shell) => {
            state.image.config.shell.clone_from(shell);
            format!("SHELL {}", json!(shell))
        }
        Kind::OnBuild(text) => {
            state.image.config.on_build.push(text.clone());
            format!("ONBUILD {text}")
        }
        Kind::Maintainer(name) => {
            state.image.author = Some(name.clone());
            format!("MAINTAINER {name}")
        }
        Kind::Run(_) | Kind::Copy(_) | Kind::Add(_) | Kind::Arg(_) | Kind::Workdir(_) => return Ok(None),
    };
    Ok(Some(text))
}

fn env(state: &mut StageState, pairs: &[(String, String)]) -> Result<String, BuildError> {
    let pairs = expanded(state, pairs)?;
    for (name, value) in &pairs {
        if name.is_empty() || name.contains(['=', '\0']) || value.contains('\0') {
            return Err(BuildError::Refused(format!(
                "{name:?} can't be the name of a variable with this value"
            )));
        }
        state.image.config.env.set(name, value);
        state.args.remove(name);
    }
    Ok(joined(&pairs))
}

/// All values are those from before the instruction.
fn expanded(state: &StageState, pairs: &[(String, String)]) -> Result<Vec<(String, String)>, BuildError> {
    pairs.iter().map(|(name, value)| Ok((state.expand(name)?, state.expand(value)?))).collect()
}

fn joined(pairs: &[(String, String)]) -> String {
    pairs.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(" ")
}

fn arguments(state: &StageState, command: &Command) -> Vec<String> {
    match command {
        Command::Shell(text) => state.image.config.in_shell(text),
        Command::Exec(args) => args.clone(),
    }
}

fn expose(state: &mut StageState, texts: &[String]) -> Result<String, BuildError> {
    let mut ports = Vec::new();
    for text in texts {
        for word in expand_words(text, state.escape, &|name| state.variable(name), &state.budget)? {
            let range = ports::read(&word)?;
            state.budget.spend(range.len(), 0)?;
            ports.extend(range);
        }
    }
    let text = format!("EXPOSE {}", ports.join(" "));
    state.image.config.exposed_ports.extend(ports.into_iter().map(|port| (port, json!({}))));
    Ok(text)
}

/// A number or a name, as the kernel knows them.
fn signal_name(text: String) -> Result<String, BuildError> {
    let number = text.parse::<u32>().is_ok_and(|number| (1..=64).contains(&number));
    let name = text.to_ascii_uppercase();
    let name = name.strip_prefix("SIG").unwrap_or(&name);
    let is_name = name.starts_with(|c: char| c.is_ascii_uppercase())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '+' | '-'));
    if number || is_name {
        return Ok(text);
    }
    Err(BuildError::Refused(format!("STOPSIGNAL must be a signal such as SIGTERM or 15, not {text:?}")))
}

fn healthcheck(healthcheck: &Healthcheck) -> Value {
    let Healthcheck::Check(check) = healthcheck else { return json!({ "Test": ["NONE"] }) };
    let test = match &check.command {
        Command::Shell(text) => vec!["CMD-SHELL".to_owned(), text.clone()],
        Command::Exec(args) => std::iter::once("CMD".to_owned()).chain(args.iter().cloned()).collect(),
    };
    let mut fields = Map::from_iter([("Test".to_owned(), json!(test))]);
    let Check { interval, timeout, start_period, start_interval, retries, .. } = check;
    let times = [
        ("Interval", interval),
        ("Timeout", timeout),
        ("StartPeriod", start_period),
        ("StartInterval", start_interval),
    ];
    let nanoseconds = |time: &Duration| u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
    let times = times.into_iter().filter_map(|(name, time)| Some((name, time.as_ref().map(nanoseconds)?)));
    let numbers = times.chain(retries.map(|count| ("Retries", count.into())));
    fields.extend(
        numbers.filter(|(_, number)| *number > 0).map(|(name, number)| (name.to_owned(), number.into())),
    );
    Value::Object(fields)
}
