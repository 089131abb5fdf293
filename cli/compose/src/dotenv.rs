//! Reads files of variables in Compose's syntax: `NAME=value` on each line, `#` for comments, quotes, and
//! `$NAME` except in single quotes.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use skep_model::Budget;
use skep_model::limits::VARIABLE_FILE_BYTES_MAX;

use crate::caller::{Caller, Dialect};
use crate::interpolate::{Variables, interpolate, metered};
use crate::look_alike::variable_warnings;
use crate::reader::{Diagnostics, Field};

/// What a file of variables says.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct VariableFile {
    /// The variables in order. One without a value takes the caller's.
    pub variables: Vec<(String, Option<String>)>,
    /// What is probably not meant as it is read. Each starts with its line.
    pub warnings: Vec<String>,
}

/// How a file of variables is read.
#[derive(Clone, Copy)]
pub(crate) struct Syntax<'a> {
    /// None if values are left unchanged.
    pub(crate) dialect: Option<Dialect>,
    /// Variables for `$NAME` that win over the file's own. They must be [`metered`].
    pub(crate) above: Variables<'a>,
    /// Variables for `$NAME` that the file's own win over. They must be [`metered`].
    pub(crate) below: Variables<'a>,
}

/// Reads the text of a `.env` file. `$NAME` is looked up in `env`, then in the file, then in `earlier` files.
///
/// # Errors
/// The line number, from 1, and what is wrong with it.
pub fn read_variables(
    text: &str,
    env: Variables<'_>,
    earlier: Variables<'_>,
) -> Result<VariableFile, (usize, String)> {
    let budget = Budget::default();
    let (above, below) = (metered(env, &budget), metered(earlier, &budget));
    read(text, Syntax { dialect: Some(Dialect::Compose), above: &above, below: &below }, &budget)
}

/// Reads the variables of a file that a stack file names at `place`, where its problems are reported. After one of the
/// `harmless` errors, it counts as empty.
pub(crate) fn read_file(
    path: &str,
    harmless: &[ErrorKind],
    syntax: Syntax<'_>,
    caller: Caller<'_>,
    place: &Field<'_>,
    out: &mut Diagnostics,
) -> Vec<(String, Option<String>)> {
    match caller.text(path, VARIABLE_FILE_BYTES_MAX).map(|text| read(&text, syntax, &out.budget)) {
        Ok(Ok(VariableFile { variables, warnings })) => {
            warnings.iter().for_each(|warning| place.warn(out, format!("{path}, {warning}")));
            return variables;
        }
        Ok(Err((line, message))) => place.refuse(out, format!("{path}, line {line}: {message}")),
        Err(error) if harmless.contains(&error.kind()) => {}
        Err(error) => place.refuse(out, error.to_string()),
    }
    Vec::new()
}

fn read(text: &str, syntax: Syntax<'_>, budget: &Budget) -> Result<VariableFile, (usize, String)> {
    let mut file = VariableFile { variables: Vec::new(), warnings: variable_warnings(text) };
    // The index of the last variable with each name.
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let (mut rest, mut line) = (text, 1);
    while !rest.is_empty() {
        let (statement, after) = statement(rest, syntax.dialect.is_none()).map_err(|why| (line, why))?;
        if let Some(Statement { name, value, stray }) = statement {
            budget.spend(1, 0).map_err(|over| (line, format!("the file {over}")))?;
            let own = |wanted: &str| file.variables.get(*places.get(wanted)?)?.1.clone();
            let known = |wanted: &str| {
                let own = || metered(&own, budget)(wanted);
                (syntax.above)(wanted).or_else(own).or_else(|| (syntax.below)(wanted))
            };
            let (value, mut warnings) = match value {
                RawValue::Missing => (Ok(None), Vec::new()),
                RawValue::Literal(text) => (Ok(Some(text)), Vec::new()),
                RawValue::Bare(text) => some(interpolate(text, &known, budget)),
                RawValue::Quoted(text) => some(interpolate(&unescaped(text, syntax.dialect), &known, budget)),
            };
            if stray {
                warnings.push("the text after the closing quote is not part of the value".to_owned());
            }
            let value = value.map_err(|why| (line, format!("{name}: {why}")))?;
            file.warnings.extend(warnings.iter().map(|warning| format!("line {line}: {warning}")));
            places.insert(name, file.variables.len());
            file.variables.push((name.to_owned(), value));
        }
        line += rest.get(..rest.len() - after.len()).unwrap_or_default().matches('\n').count();
        rest = after;
    }
    Ok(file)
}

fn some<T>((value, warnings): (Result<String, String>, T)) -> (Result<Option<String>, String>, T) {
    (value.map(Some), warnings)
}

/// `NAME=value` as it is written.
struct Statement<'t> {
    name: &'t str,
    value: RawValue<'t>,
    /// Whether more than a comment follows the closing quote.
    stray: bool,
}

enum RawValue<'t> {
    Missing,
    /// In single quotes, or in a raw file.
    Literal(String),
    /// Without quotes.
    Bare(&'t str),
    /// In double quotes.
    Quoted(&'t str),
}

/// Splits a text into its first statement and the lines after it. An empty line or a comment is no statement.
fn statement(text: &str, raw: bool) -> Result<(Option<Statement<'_>>, &str), String> {
    let (first, after) = text.split_once('\n').unwrap_or((text, ""));
    if is_blank(first) {
        return Ok((None, after));
    }
    let first = if raw { first.trim() } else { without_export(first.trim()) };
    let parts = first.split_once(if raw { &['='][..] } else { &['=', ':'][..] });
    let name = parts.map_or(first, |(name, _)| name).trim();
    if name.is_empty() || name.contains(char::is_whitespace) {
        return Err(format!("'{name}' is not a valid variable name: use NAME=value"));
    }
    let whole = |value| Ok((Some(Statement { name, value, stray: false }), after));
    let Some((_, value)) = parts else { return whole(RawValue::Missing) };
    if raw {
        return whole(RawValue::Literal(value.trim_start().to_owned()));
    }
    let Some(quote) = value.trim_start().chars().next().filter(|c| matches!(c, '\'' | '"')) else {
        return whole(RawValue::Bare(without_comment(value).trim()));
    };
    // A quoted value may continue on the following lines.
    let opened = text.split_once(quote).map_or("", |(_, opened)| opened);
    let (inner, tail) = closed(opened, quote).ok_or_else(|| format!("{name}: a {quote} is never closed"))?;
    let (tail, after) = tail.split_once('\n').unwrap_or((tail, ""));
    let value =
        if quote == '"' { RawValue::Quoted(inner) } else { RawValue::Literal(inner.replace("\\'", "'")) };
    Ok((Some(Statement { name, value, stray: !is_blank(tail) }), after))
}

/// Whether the first line of a text has at most a comment.
fn is_blank(text: &str) -> bool {
    let start = text.trim_start_matches(|c: char| c.is_whitespace() && c != '\n');
    start.is_empty() || start.starts_with(['#', '\n'])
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

/// Splits a text at its closing quote. A backslash escapes a quote, except a single one that ends its line, as in
/// `'C:\data\'`.
fn closed(text: &str, quote: char) -> Option<(&str, &str)> {
    let mut escaped = false;
    for (index, character) in text.char_indices() {
        if character == quote {
            let tail = text.get(index + 1..)?;
            if !escaped || (quote == '\'' && is_blank(tail) && !tail.starts_with('#')) {
                return Some((text.get(..index)?, tail));
            }
        }
        escaped = !escaped && character == '\\';
    }
    None
}

/// Replaces escape sequences in a text from double quotes. An escaped dollar sign is doubled, so that it is
/// not taken for a variable later.
fn unescaped(text: &str, dialect: Option<Dialect>) -> String {
    let (mut out, mut rest) = (String::with_capacity(text.len()), text);
    while let Some((before, after)) = rest.split_once('\\') {
        out.push_str(before);
        let rare = || rare_escape(after).filter(|_| dialect == Some(Dialect::Compose));
        let (character, length) = match after.chars().next() {
            Some('n') => ('\n', 1),
            Some('r') => ('\r', 1),
            Some('t') => ('\t', 1),
            Some(same @ ('"' | '\\' | '$')) => (same, 1),
            _ => rare().unwrap_or(('\\', 0)),
        };
        out.extend(std::iter::repeat_n(character, if character == '$' { 2 } else { 1 }));
        rest = after.get(length..).unwrap_or_default();
    }
    out + rest
}

/// The character and length of an escape sequence that only Compose knows, such as `b` or `0101` after a backslash.
fn rare_escape(text: &str) -> Option<(char, usize)> {
    match text.chars().next()? {
        'a' => Some(('\x07', 1)),
        'b' => Some(('\x08', 1)),
        'f' => Some(('\x0c', 1)),
        'v' => Some(('\x0b', 1)),
        '0' => Some((u8::from_str_radix(text.get(..4)?, 8).ok()?.into(), 4)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn env(name: &str) -> Option<String> {
        (name == "HOME").then(|| "/root".to_owned())
    }

    fn read(text: &str, dialect: Option<Dialect>) -> Result<VariableFile, (usize, String)> {
        super::read(text, Syntax { dialect, above: &|_| None, below: &env }, &Budget::default())
    }

    #[test]
    fn quotes_can_be_escaped() {
        for (text, wanted) in [
            (r"A='a\'b'", "a'b"),
            (r"A='a\'#b'", "a'#b"),
            (r"A='a\\'", r"a\\"),
            ("A='C:\\data\\' # c\nB='b'", r"C:\data\"),
            (r#"A="a\"b\x\b\0101""#, "a\"b\\x\x08A"),
        ] {
            let file = read(text, Some(Dialect::Compose)).unwrap();
            assert_eq!((file.variables[0].1.as_deref(), file.warnings.len()), (Some(wanted), 0), "{text}");
        }
        assert_eq!(
            read(r#"A="\bin""#, Some(Dialect::Stack)).unwrap().variables[0].1.as_deref(),
            Some(r"\bin")
        );
    }

    #[test]
    fn text_that_is_lost_gives_a_warning() {
        let warnings = read("A='a\nb'c\nB=pass$word\n", Some(Dialect::Stack)).unwrap().warnings;
        let stray = "line 1: the text after the closing quote is not part of the value";
        assert_eq!(warnings, [stray, "line 3: the variable word is not set, so it is empty"]);
    }

    #[test]
    fn the_environment_wins_inside_a_dot_env_file() {
        let file = read_variables("HOME=/own\nA=$HOME$B", &env, &|_| Some("/earlier".to_owned())).unwrap();
        assert_eq!(file.variables[1].1.as_deref(), Some("/root/earlier"));
    }

    #[test]
    fn variables_are_read_as_compose_reads_them() {
        let text = "# a comment\nA=1\nexport B = two words # more\n\nC='$HOME #'\nD=\"$HOME\\n\\$x\"\nE=$A/${B:-x}#y\nF\nG=\nH=\"two\nlines\" # c\nI: 5\r\nJ=a$\n";
        let found = read(text, Some(Dialect::Stack)).unwrap().variables;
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
        let raw = read("A=\"$x\" # y\n", None).unwrap().variables;
        assert_eq!(raw, [("A".to_owned(), Some("\"$x\" # y".to_owned()))]);
    }

    #[test]
    fn what_cannot_be_read_is_reported_with_its_line() {
        for (text, line) in [("\n=1", 2), ("A=1\nB='x", 2), ("A='1\n2'\nb c=1", 3), ("A=${x", 1)] {
            assert_eq!(read(text, Some(Dialect::Stack)).unwrap_err().0, line, "{text}");
        }
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[A='\"$\\\\{}# \n:]{0,40}|.{0,40}") {
            let _ = read(&text, Some(Dialect::Compose));
        }
    }
}
