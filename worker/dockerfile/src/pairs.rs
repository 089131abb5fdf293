//! Names with values: `ENV`, `LABEL` and `ARG`.

use crate::input::Input;
use crate::problem::Fault;
use crate::span::Span;
use crate::tree::Argument;

/// The pairs of `ENV` and `LABEL`: `name=value ...`, or the old form `name value`.
pub(crate) fn pairs(input: &mut Input<'_, '_>) -> Result<Vec<(String, String)>, Fault> {
    let words = input.rest.quoted_words(input.escape);
    let Some(first) = words.first() else {
        return Err(input.rest.fault(format!("{0} needs a name and a value: {0} name=value", input.name)));
    };
    if !first.text.contains('=') {
        return old_pair(input).map(|pair| vec![pair]);
    }
    words.into_iter().map(|word| pair(input, word)).collect()
}

fn pair(input: &Input<'_, '_>, word: Span<'_>) -> Result<(String, String), Fault> {
    let Some((name, value)) = word.text.split_once('=') else {
        let message =
            format!("{:?} has no =: write name=value, with quotes around a value with blanks", word.text);
        return Err(word.fault(message));
    };
    named(name, word)?;
    input.check(word)?;
    Ok((name.to_owned(), value.to_owned()))
}

fn old_pair(input: &mut Input<'_, '_>) -> Result<(String, String), Fault> {
    let (name, value) = input.rest.first_word();
    if value.text.is_empty() {
        return Err(value.fault(format!("{0} {1} has no value: write {0} {1}=value", input.name, name.text)));
    }
    input.check(name)?;
    input.check(value)?;
    input.warn(name, format!("the form without = is out of use: write {} {}=...", input.name, name.text));
    Ok((name.text.to_owned(), value.text.to_owned()))
}

/// The arguments of `ARG`: `name` or `name=value`.
pub(crate) fn arguments(input: &Input<'_, '_>) -> Result<Vec<Argument>, Fault> {
    let words = input.rest.quoted_words(input.escape);
    if words.is_empty() {
        return Err(input.rest.fault("ARG needs a name"));
    }
    words.into_iter().map(|word| argument(input, word)).collect()
}

fn argument(input: &Input<'_, '_>, word: Span<'_>) -> Result<Argument, Fault> {
    let (name, value) =
        word.text.split_once('=').map_or((word.text, None), |(name, value)| (name, Some(value)));
    named(name, word)?;
    input.check(word)?;
    Ok(Argument { name: name.to_owned(), value: value.map(str::to_owned) })
}

fn named(name: &str, word: Span<'_>) -> Result<(), Fault> {
    if name.is_empty() { Err(word.fault("a name is missing before the =")) } else { Ok(()) }
}
