//! Characters that word processors and web pages put in place of those that a file needs. They look alike, so
//! messages name them.

use crate::problem::Diagnostics;
use crate::yaml::{Node, NodeKind, join};

const QUOTES: [char; 8] = ['“', '”', '„', '‟', '‘', '’', '‚', '‛'];
const SPACES: [char; 3] = ['\u{a0}', '\u{202f}', '\u{3000}'];
const PART_OF_TEXT: &str = "the curly quotes are part of the text: write \" or ' to quote it";

/// Whether a text has a space that is not the normal one.
pub(crate) fn has_odd_space(text: &str) -> bool {
    text.contains(SPACES)
}

/// Warns about unquoted values in curly quotes.
pub(crate) fn warn_of_quotes(node: &Node, path: &str, out: &mut Diagnostics) {
    match &node.kind {
        NodeKind::Scalar(scalar) if scalar.plain && is_in_curly_quotes(&scalar.text) => {
            out.warn(node.at, path, PART_OF_TEXT);
        }
        NodeKind::Scalar(_) => {}
        NodeKind::Sequence(items) => {
            for (index, item) in items.iter().enumerate() {
                warn_of_quotes(item, &format!("{path}[{index}]"), out);
            }
        }
        NodeKind::Mapping(entries) => {
            for entry in entries {
                warn_of_quotes(&entry.value, &join(path, &entry.key), out);
            }
        }
    }
}

/// Warnings for the lines of a file of variables whose value is in curly quotes.
pub(crate) fn variable_warnings(text: &str) -> Vec<String> {
    let value = |line: &str| line.split_once('=').map(|(_, value)| value.trim().to_owned());
    let odd = text.lines().enumerate().filter(|(_, line)| {
        !line.trim_start().starts_with('#') && value(line).is_some_and(|value| is_in_curly_quotes(&value))
    });
    odd.map(|(index, _)| format!("line {}: {PART_OF_TEXT}", index + 1)).collect()
}

fn is_in_curly_quotes(text: &str) -> bool {
    text.chars().count() > 1 && text.starts_with(QUOTES) && text.ends_with(QUOTES)
}

/// What probably makes a text invalid YAML, if there is an error in this line, from 1.
pub(crate) fn likely_cause(text: &str, line: usize) -> Option<String> {
    if text.trim_start().starts_with("```") {
        return Some("remove the lines with ```".to_owned());
    }
    let lines = text.lines().enumerate().take(line).collect::<Vec<_>>();
    lines.into_iter().rev().find_map(|(index, line)| Some(format!("line {} {}", index + 1, odd(line)?)))
}

/// What is wrong in the structure of a line. The texts in it may have any characters.
fn odd(line: &str) -> Option<&'static str> {
    let body = line.trim_start();
    let indent = line.get(..line.len() - body.len()).unwrap_or_default();
    let starts_value = |wanted: &[char]| {
        // The last character before the current one that is not white space.
        let mut before = None;
        line.chars().any(|character| {
            let starts = matches!(before, None | Some(':' | '-' | '[' | ',' | '{'));
            if !character.is_whitespace() {
                before = Some(character);
            }
            starts && wanted.contains(&character)
        })
    };
    if indent.contains('\t') {
        return Some("is indented with a tab: use spaces");
    }
    if starts_value(&SPACES) {
        return Some("has a no-break space: write a normal one");
    }
    starts_value(&QUOTES).then_some("has curly quotes: write \" or ' instead")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_of_an_error_is_what_looks_like_something_else() {
        let causes = [
            ("a:\n\tb: 1", "line 2 is indented with a tab: use spaces"),
            ("a:\u{a0}1\n\nb: 2", "line 1 has a no-break space: write a normal one"),
            ("a: 1\n\u{a0}\u{a0}b: 2", "line 2 has a no-break space: write a normal one"),
            ("a: “b: c”", "line 1 has curly quotes: write \" or ' instead"),
            ("```yaml\na: 1\n```", "remove the lines with ```"),
        ];
        for (text, cause) in causes {
            assert_eq!(likely_cause(text, 3).as_deref(), Some(cause), "{text}");
        }
        assert_eq!(likely_cause("a: 'l’été à\u{a0}Paris'\nb: [", 2), None);
    }

    #[test]
    fn variables_in_curly_quotes_are_reported_with_their_line() {
        let text = "A=1\nB=“two words”\n# C=“x”\nD=\"“kept”\"\nE=it’s";
        let warnings = variable_warnings(text);
        assert_eq!(warnings, [format!("line 2: {PART_OF_TEXT}")]);
    }
}
