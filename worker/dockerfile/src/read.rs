//! Reads one instruction: its name, its flags and its arguments.

use crate::documents;
use crate::flags::Flags;
use crate::input::Input;
use crate::lines::Lines;
use crate::problem::Fault;
use crate::span::Span;
use crate::suggest::hint;
use crate::tree::Kind;
use crate::{health, json, pairs, run, transfer};

const NAMES: [&str; 18] = [
    "ADD",
    "ARG",
    "CMD",
    "COPY",
    "ENTRYPOINT",
    "ENV",
    "EXPOSE",
    "FROM",
    "HEALTHCHECK",
    "LABEL",
    "MAINTAINER",
    "ONBUILD",
    "RUN",
    "SHELL",
    "STOPSIGNAL",
    "USER",
    "VOLUME",
    "WORKDIR",
];

/// What an instruction turned out to be.
#[derive(Debug)]
pub(crate) enum ParsedInstruction {
    /// The start of a stage.
    From { image: String, platform: Option<String>, name: Option<String> },
    /// Anything else.
    Kind(Kind),
}

/// Reads the instruction of a text. Its here-documents are taken from the lines that follow.
pub(crate) fn read(
    text: Span<'_>,
    lines: &mut Lines<'_>,
    warnings: &mut Vec<Fault>,
) -> Result<ParsedInstruction, Fault> {
    let mut input = split(text, lines, warnings)?;
    if input.name == "ONBUILD" {
        return on_build(input, lines).map(ParsedInstruction::Kind);
    }
    said(&mut input)
}

fn split<'a, 'w>(
    text: Span<'a>,
    lines: &mut Lines<'_>,
    warnings: &'w mut Vec<Fault>,
) -> Result<Input<'a, 'w>, Fault> {
    let escape = lines.escape;
    let (word, args) = text.first_word();
    let (flags, rest) = Flags::split(args, escape);
    let Some(name) = NAMES.into_iter().find(|name| name.eq_ignore_ascii_case(word.text)) else {
        skip_documents(rest, lines);
        return Err(word.fault(format!("unknown instruction: {}{}", word.text, hint(word.text, &NAMES))));
    };
    let holds = matches!(name, "ADD" | "COPY" | "RUN") && json::strings(rest.text).is_none();
    let documents = if holds { documents::read(rest, name == "RUN", lines)? } else { Vec::new() };
    Ok(Input { name, flags, rest, documents, escape, warnings })
}

/// Passes over the here-documents of an unknown instruction, so that their lines are not taken for instructions.
fn skip_documents(args: Span<'_>, lines: &mut Lines<'_>) {
    let mut ahead = lines.clone();
    if documents::read(args, true, &mut ahead).is_ok() {
        *lines = ahead;
    }
}

fn said(input: &mut Input<'_, '_>) -> Result<ParsedInstruction, Fault> {
    let kind = match input.name {
        "FROM" => return from(input),
        "RUN" => run::run(input)?,
        "COPY" => transfer::copy(input)?,
        "ADD" => transfer::add(input)?,
        "HEALTHCHECK" => health::healthcheck(input)?,
        name => {
            input.flags.finish(&[])?;
            match name {
                "ENV" => Kind::Env(pairs::pairs(input)?),
                "LABEL" => Kind::Label(pairs::pairs(input)?),
                "ARG" => Kind::Arg(pairs::arguments(input)?),
                "CMD" => Kind::Cmd(input.command(input.rest)?),
                "ENTRYPOINT" => Kind::Entrypoint(input.command(input.rest)?),
                "EXPOSE" => Kind::Expose(input.list()?),
                "VOLUME" => Kind::Volume(input.list()?),
                "SHELL" => Kind::Shell(input.shell()?),
                "WORKDIR" => Kind::Workdir(input.text("a path")?),
                "USER" => Kind::User(input.text("a user")?),
                "STOPSIGNAL" => Kind::StopSignal(input.text("a signal")?),
                _ => Kind::Maintainer(input.maintainer()?),
            }
        }
    };
    Ok(ParsedInstruction::Kind(kind))
}

fn from(input: &mut Input<'_, '_>) -> Result<ParsedInstruction, Fault> {
    let platform = input.flags.text("platform")?;
    input.flags.finish(&["platform"])?;
    let words = input.rest.words();
    let (image, name) = match words.as_slice() {
        [image] => (image, None),
        [image, word, name] if word.text.eq_ignore_ascii_case("AS") => (image, Some(stage_name(*name)?)),
        _ => {
            let message = "FROM takes an image, and may give the stage a name: FROM image AS name";
            return Err(input.rest.fault(message));
        }
    };
    input.check(*image)?;
    Ok(ParsedInstruction::From { image: image.text.to_owned(), platform, name })
}

fn stage_name(word: Span<'_>) -> Result<String, Fault> {
    let name = word.text.to_ascii_lowercase();
    let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_' | '.');
    if name.starts_with(|c: char| c.is_ascii_lowercase()) && name.chars().all(fits) {
        return Ok(name);
    }
    let rule = "a stage's name starts with a letter and holds only letters, digits, and the characters - _ .";
    Err(word.fault(format!("{rule}: {:?} does not", word.text)))
}

fn on_build(input: Input<'_, '_>, lines: &mut Lines<'_>) -> Result<Kind, Fault> {
    input.flags.finish(&[])?;
    let (word, _) = input.rest.first_word();
    if word.text.is_empty() {
        return Err(word.fault("ONBUILD needs an instruction"));
    }
    let refused =
        ["ONBUILD", "FROM", "MAINTAINER"].into_iter().find(|name| name.eq_ignore_ascii_case(word.text));
    if let Some(name) = refused {
        return Err(word.fault(format!("ONBUILD can't hold {name}")));
    }
    let mut inner = split(input.rest, lines, input.warnings)?;
    said(&mut inner)?;
    let mut text = input.rest.text.to_owned();
    for document in &inner.documents {
        document.append(&mut text);
    }
    Ok(Kind::OnBuild(text))
}
