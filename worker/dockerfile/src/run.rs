//! `RUN`.

use crate::documents;
use crate::input::Input;
use crate::mount::MountFlag;
use crate::problem::Fault;
use crate::tree::{Command, InlineFile, Kind, Network, Run, Security};
use crate::{SCRIPT_DIRECTORY, suggest::hint};

pub(crate) fn run(input: &mut Input<'_, '_>) -> Result<Kind, Fault> {
    let mounts = input.flags.all("mount")?;
    let mounts = mounts.into_iter().map(|(text, at)| MountFlag::new(text, at)).collect::<Result<_, _>>()?;
    let networks = [("default", Network::Default), ("none", Network::None), ("host", Network::Host)];
    let network = choice(input, "network", &networks)?;
    let securities = [("sandbox", Security::Sandbox), ("insecure", Security::Insecure)];
    let security = choice(input, "security", &securities)?;
    input.flags.finish(&["mount", "network", "security"])?;
    let (command, script) = command(input)?;
    Ok(Kind::Run(Run { command, script, mounts, network, security }))
}

/// The value of a flag that is one of a few words.
fn choice<T: Default + Copy>(
    input: &mut Input<'_, '_>,
    flag: &str,
    choices: &[(&str, T)],
) -> Result<T, Fault> {
    let Some((value, at)) = input.flags.placed(flag)? else { return Ok(T::default()) };
    let words: Vec<&str> = choices.iter().map(|(word, _)| *word).collect();
    let found = choices.iter().find(|(word, _)| *word == value);
    found.map(|(_, choice)| *choice).ok_or_else(|| {
        let words =
            format!("--{flag} must be one of {}, not {value:?}{}", words.join(", "), hint(&value, &words));
        at.fault(words)
    })
}

fn command(input: &mut Input<'_, '_>) -> Result<(Command, Option<InlineFile>), Fault> {
    let text = input.rest;
    if input.documents.is_empty() {
        let command = input.command(text)?;
        if command == Command::Exec(Vec::new()) {
            return Err(text.fault("RUN needs a command"));
        }
        return Ok((command, None));
    }
    if let [document] = input.documents.as_slice()
        && documents::is_opener(text.text)
    {
        if !document.raw.starts_with("#!") {
            return Ok((Command::Shell(document.content()), None));
        }
        let file = InlineFile { expand: false, ..document.file(text)? };
        return Ok((Command::Exec(vec![format!("{SCRIPT_DIRECTORY}/{}", file.name)]), Some(file)));
    }
    let mut all = text.text.to_owned();
    for document in &input.documents {
        document.append(&mut all);
    }
    Ok((Command::Shell(all), None))
}
