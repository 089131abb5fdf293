//! Escapes control characters in texts of users, containers and registries, so that they cannot control the
//! terminal. The form `\u001b` is also valid in JSON.

use std::borrow::Cow;

/// Escapes control characters except newlines and tabs.
pub(super) fn escaped(text: &str) -> Cow<'_, str> {
    written(text, |character| character == '\n' || character == '\t')
}

/// Escapes control characters except tabs.
pub(super) fn with_tabs(text: &str) -> Cow<'_, str> {
    written(text, |character| character == '\t')
}

/// Escapes all control characters. Use this for texts that other people chose: a newline in them could fake a
/// line of our own output.
pub fn one_line(text: &str) -> Cow<'_, str> {
    written(text, |_| false)
}

fn written(text: &str, stays: impl Fn(char) -> bool) -> Cow<'_, str> {
    let controls = |character: char| controls(character) && !stays(character);
    if !text.contains(controls) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        match character {
            '\n' if controls('\n') => out.push_str("\\n"),
            '\t' if controls('\t') => out.push_str("\\t"),
            other if controls(other) => out.push_str(&format!("\\u{:04x}", u32::from(other))),
            other => out.push(other),
        }
    }
    Cow::Owned(out)
}

/// Control characters, and characters that change the text's direction.
fn controls(character: char) -> bool {
    character.is_control() || matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_controls_the_terminal() {
        for (text, lines, one) in [
            ("web\t1\n", "web\t1\n", "web\\t1\\n"),
            ("\x1b[2Jgone\r", "\\u001b[2Jgone\\u000d", "\\u001b[2Jgone\\u000d"),
            ("\u{9b}31m\x7f\u{202e}", "\\u009b31m\\u007f\\u202e", "\\u009b31m\\u007f\\u202e"),
            ("größer, 大きい ✓", "größer, 大きい ✓", "größer, 大きい ✓"),
        ] {
            assert_eq!((&*escaped(text), &*one_line(text)), (lines, one), "{text:?}");
        }
        assert_eq!(with_tabs("Env:\tA=1\nPorts:"), "Env:\tA=1\\nPorts:");
    }

    #[test]
    fn json_means_the_same() {
        let value = serde_json::json!({ "a\u{7f}": "b\u{9b}\x1b\n" });
        let read: serde_json::Value = serde_json::from_str(&escaped(&value.to_string())).unwrap();
        assert_eq!(read, value);
    }
}
