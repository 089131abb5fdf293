//! Reads files for the tests.

use skep_model::Budget;

use crate::{Dockerfile, ExpandError, Kind, parse};

type Lookup<'a> = &'a dyn Fn(&str) -> Option<String>;

/// [`crate::expand`] with a budget of its own.
pub(super) fn expand(text: &str, escape: char, lookup: Lookup<'_>) -> Result<String, ExpandError> {
    crate::expand(text, escape, lookup, &Budget::default())
}

/// [`crate::expand_words`] with a budget of its own.
pub(super) fn expand_words(text: &str, escape: char, lookup: Lookup<'_>) -> Result<Vec<String>, ExpandError> {
    crate::expand_words(text, escape, lookup, &Budget::default())
}

/// [`crate::expand_document`] with a budget of its own.
pub(super) fn expand_document(text: &str, lookup: Lookup<'_>) -> Result<String, ExpandError> {
    crate::expand_document(text, lookup, &Budget::default())
}

/// Reads a file that must be right.
pub(super) fn read(text: &str) -> Dockerfile {
    parse(text).unwrap_or_else(|problems| panic!("{text:?}: {problems:?}"))
}

/// What the instructions after `FROM a` say.
pub(super) fn kinds(text: &str) -> Vec<Kind> {
    let file = read(&format!("FROM a\n{text}"));
    file.stages.into_iter().flat_map(|stage| stage.instructions).map(|instruction| instruction.kind).collect()
}

/// What the only instruction after `FROM a` says.
pub(super) fn kind(text: &str) -> Kind {
    let mut kinds = kinds(text);
    assert_eq!(kinds.len(), 1, "{text:?}");
    kinds.remove(0)
}

/// The problems of a file, as a user sees them.
pub(super) fn problems(text: &str) -> Vec<String> {
    match parse(text) {
        Ok(file) => panic!("{text:?} was read: {file:?}"),
        Err(problems) => problems.iter().map(ToString::to_string).collect(),
    }
}

pub(super) fn strings(texts: &[&str]) -> Vec<String> {
    texts.iter().map(ToString::to_string).collect()
}
