//! Reads files of variables in Compose's syntax: `NAME=value` on each line, `#` for comments, quotes, and
//! `$NAME` except in single quotes.

use std::collections::BTreeMap;

use skep_model::Budget;

use crate::interpolate::{Variables, interpolate_lone, metered};

/// A variable of a file. Without a value, the caller's value is used.
pub(crate) type Variable = (String, Option<String>);

/// Reads the text of a `.env` file: its variables in order, with the values of others in `env`. A variable without
/// a value is left out.
///
/// # Errors
/// The line number, from 1, and what is wrong with it.
pub fn read_variables(text: &str, env: Variables<'_>) -> Result<Vec<(String, String)>, (usize, String)> {
    let budget = Budget::default();
    let found = read(text, false, &metered(env, &budget), &budget)?;
    Ok(found.into_iter().filter_map(|(name, value)| Some((name, value?))).collect())
}

/// Reads a file's variables in order. `raw` leaves values unchanged. `env` must be [`metered`] with the budget.
///
/// # Errors
/// The line number, from 1, and what is wrong with it.
pub(crate) fn read(
    text: &str,
    raw: bool,
    env: Variables<'_>,
    budget: &Budget,
) -> Result<Vec<Variable>, (usize, String)> {
    let mut found: Vec<Variable> = Vec::new();
    // The index of the last variable with each name.
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let mut rest = text;
    let mut line = 1;
    while !rest.is_empty() {
        let (first, after) = rest.split_once('\n').unwrap_or((rest, ""));
        let statement = first.trim();
        if statement.is_empty() || statement.starts_with('#') {
            (rest, line) = (after, line + 1);
            continue;
        }
        let statement = if raw { statement } else { without_export(statement) };
        let end = statement.find(if raw { &['='][..] } else { &['=', ':'][..] }).unwrap_or(statement.len());
        let (name, value) = statement.split_at(end);
        let name = name.trim();
        if name.is_empty() || name.contains(char::is_whitespace) {
            return Err((line, format!("'{name}' is not a valid variable name: use NAME=value")));
        }
        budget.spend(1, 0).map_err(|over| (line, format!("the file {over}")))?;
        let Some(value) = value.get(1..) else {
            places.insert(name, found.len());
            found.push((name.to_owned(), None));
            (rest, line) = (after, line + 1);
            continue;
        };
        // A quoted value may continue on the following lines.
        let quote = value.trim_start().chars().next().filter(|c| !raw && matches!(c, '\'' | '"'));
        let before = rest.len() - after.len();
        let (text, used) = match quote {
            Some(quote) => {
                let open = rest.find(quote).unwrap_or_default() + 1;
                let length = closing(rest.get(open..).unwrap_or_default(), quote)
                    .ok_or_else(|| (line, format!("{name}: a {quote} is never closed")))?;
                let inner = rest.get(open..open + length).unwrap_or_default();
                let end = rest.get(open + length..).and_then(|tail| tail.find('\n'));
                (inner.to_owned(), end.map_or(rest.len(), |end| open + length + end + 1))
            }
            None if raw => (value.trim_start().to_owned(), before),
            None => (without_comment(value).trim().to_owned(), before),
        };
        let own = |wanted: &str| found.get(*places.get(wanted)?)?.1.clone();
        let known = |wanted: &str| metered(&own, budget)(wanted).or_else(|| env(wanted));
        let value = match quote {
            Some('\'') => Ok(text),
            Some(_) => interpolate_lone(&unescaped(&text), &known, budget),
            None if raw => Ok(text),
            None => interpolate_lone(&text, &known, budget),
        };
        places.insert(name, found.len());
        found.push((name.to_owned(), Some(value.map_err(|message| (line, format!("{name}: {message}")))?)));
        let (passed, left) = rest.split_at(used.min(rest.len()));
        line += passed.matches('\n').count().max(1);
        rest = left;
    }
    Ok(found)
}

fn without_export(statement: &str) -> &str {
    let rest = statement.strip_prefix("export").filter(|rest| rest.starts_with(char::is_whitespace));
    rest.map_or(statement, str::trim_start)
}

/// Removes a comment. `#` only starts one at the beginning or after white space.
fn without_comment(value: &str) -> &str {
    let mut before = ' ';
    for (index, character) in value.char_indices() {
        if character == '#' && before.is_whitespace() {
            return value.get(..index).unwrap_or_default();
        }
        before = character;
    }
    value
}

/// The length of a quoted text, up to the closing quote.
fn closing(text: &str, quote: char) -> Option<usize> {
    let mut escaped = false;
    for (index, character) in text.char_indices() {
        match character {
            _ if escaped => escaped = false,
            '\\' if quote == '"' => escaped = true,
            _ if character == quote => return Some(index),
            _ => {}
        }
    }
    None
}

/// Replaces escape sequences in a text from double quotes. An escaped dollar sign is doubled, so that it is
/// not taken for a variable later.
fn unescaped(text: &str) -> String {
    let (mut out, mut characters) = (String::with_capacity(text.len()), text.chars());
    while let Some(character) = characters.next() {
        match character {
            '\\' => match characters.next() {
                Some('n') => out.push('\n'),
                Some('r') => out.push('\r'),
                Some('t') => out.push('\t'),
                Some('$') => out.push_str("$$"),
                Some(same @ ('"' | '\\')) => out.push(same),
                Some(other) => out.extend(['\\', other]),
                None => out.push('\\'),
            },
            other => out.push(other),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn env(name: &str) -> Option<String> {
        (name == "HOME").then(|| "/root".to_owned())
    }

    #[test]
    fn variables_are_read_as_compose_reads_them() {
        let text = "# a comment\nA=1\nexport B = two words # more\n\nC='$HOME #'\nD=\"$HOME\\n\\$x\"\nE=$A/${B:-x}#y\nF\nG=\nH=\"two\nlines\" # c\nI: 5\r\nJ=a$\n";
        let found = read(text, false, &env, &Budget::default()).unwrap();
        let found: Vec<(&str, Option<&str>)> =
            found.iter().map(|(name, value)| (name.as_str(), value.as_deref())).collect();
        let wanted = [
            ("A", Some("1")),
            ("B", Some("two words")),
            ("C", Some("$HOME #")),
            ("D", Some("/root\n$x")),
            ("E", Some("1/two words#y")),
            ("F", None),
            ("G", Some("")),
            ("H", Some("two\nlines")),
            ("I", Some("5")),
            ("J", Some("a$")),
        ];
        assert_eq!(found, wanted);
        let raw = read("A=\"$x\" # y\n", true, &env, &Budget::default()).unwrap();
        assert_eq!(raw, [("A".to_owned(), Some("\"$x\" # y".to_owned()))]);
    }

    #[test]
    fn what_cannot_be_read_is_told_with_its_line() {
        for (text, line) in [("\n=1", 2), ("A=1\nB='x", 2), ("A='1\n2'\nb c=1", 3), ("A=${x", 1)] {
            assert_eq!(read(text, false, &env, &Budget::default()).unwrap_err().0, line, "{text}");
        }
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[A='\"$\\\\{}# \n:]{0,40}|.{0,40}") {
            let _ = read(&text, false, &env, &Budget::default());
        }
    }
}
