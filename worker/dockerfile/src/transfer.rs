//! `COPY` and `ADD`.

use crate::documents;
use crate::input::Input;
use crate::problem::Fault;
use crate::span::Span;
use crate::tree::{Add, Copy, InlineFile, Kind};

/// What both instructions say after their flags.
struct Paths {
    sources: Vec<String>,
    files: Vec<InlineFile>,
    destination: String,
}

pub(crate) fn copy(input: &mut Input<'_, '_>) -> Result<Kind, Fault> {
    let from = source(input)?;
    let chown = input.flags.text("chown")?;
    let chmod = input.flags.text("chmod")?;
    let link = input.flags.switch("link")?.unwrap_or(false);
    let parents = input.flags.switch("parents")?.unwrap_or(false);
    let exclude = excluded(input)?;
    input.flags.finish(&["from", "chown", "chmod", "link", "parents", "exclude"])?;
    let Paths { sources, files, destination } = paths(input)?;
    Ok(Kind::Copy(Copy { from, sources, files, destination, chown, chmod, link, parents, exclude }))
}

pub(crate) fn add(input: &mut Input<'_, '_>) -> Result<Kind, Fault> {
    let chown = input.flags.text("chown")?;
    let chmod = input.flags.text("chmod")?;
    let link = input.flags.switch("link")?.unwrap_or(false);
    let checksum = input.flags.text("checksum")?;
    let keep_git_dir = input.flags.switch("keep-git-dir")?.unwrap_or(false);
    let unpack = input.flags.switch("unpack")?;
    let exclude = excluded(input)?;
    input.flags.finish(&["chown", "chmod", "link", "checksum", "keep-git-dir", "unpack", "exclude"])?;
    let Paths { sources, files, destination } = paths(input)?;
    Ok(Kind::Add(Add {
        sources,
        files,
        destination,
        chown,
        chmod,
        link,
        checksum,
        keep_git_dir,
        unpack,
        exclude,
    }))
}

fn source(input: &mut Input<'_, '_>) -> Result<Option<String>, Fault> {
    let Some((from, at)) = input.flags.placed("from")? else { return Ok(None) };
    if from.contains('$') {
        let message = "--from can't hold variables: name a stage with FROM ... AS name, and use that name";
        return Err(at.fault(message));
    }
    if from.is_empty() {
        return Err(at.fault("--from needs the name of a stage, an image or a context"));
    }
    Ok(Some(from))
}

fn excluded(input: &mut Input<'_, '_>) -> Result<Vec<String>, Fault> {
    Ok(input.flags.all("exclude")?.into_iter().map(|(pattern, _)| pattern).collect())
}

fn paths(input: &mut Input<'_, '_>) -> Result<Paths, Fault> {
    let all = match input.strings(input.rest) {
        Some(strings) => strings.into_iter().map(|text| (text, input.rest)).collect(),
        None => {
            let words = input.rest.words();
            words.iter().try_for_each(|word| input.check(*word))?;
            words.into_iter().map(|word| (word.text.to_owned(), word)).collect::<Vec<_>>()
        }
    };
    let mut all = all.into_iter();
    let last = all.next_back().filter(|(text, _)| !text.is_empty());
    let Some((destination, at)) = last.filter(|_| all.len() > 0) else {
        let message = format!("{0} needs a source and a destination: {0} source destination", input.name);
        return Err(input.rest.fault(message));
    };
    if !input.documents.is_empty() && documents::is_opener(&destination) {
        return Err(at.fault("a here-document can't be the destination"));
    }
    let (sources, files) = split(input, all)?;
    Ok(Paths { sources, files, destination })
}

/// Parts the sources that are here-documents from those that are paths.
fn split<'a>(
    input: &Input<'_, '_>,
    all: impl Iterator<Item = (String, Span<'a>)>,
) -> Result<(Vec<String>, Vec<InlineFile>), Fault> {
    let (mut sources, mut files) = (Vec::new(), Vec::new());
    let mut documents = input.documents.iter();
    for (text, at) in all {
        let document = if documents::is_opener(&text) { documents.next() } else { None };
        match document {
            Some(document) => files.push(document.file(at)?),
            None if text.is_empty() => return Err(at.fault("a source must not be empty")),
            None => sources.push(text),
        }
    }
    Ok((sources, files))
}
