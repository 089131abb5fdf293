//! Splits command lines.

/// Splits a command line into words as a shell does, without expanding anything. `#` at the start of a word
/// begins a comment, which ends with the line.
///
/// # Errors
/// If a quote is never closed, or the text ends in a backslash.
pub fn split_command(text: &str) -> Result<Vec<String>, String> {
    let words = shell_words::split(text).map_err(|_| format!("a quote is never closed: '{text}'"))?;
    // A last backslash means that the rest is missing. A space after the text changes the words only if one escapes it.
    let is_cut_short = shell_words::split(&format!("{text} ")).is_ok_and(|longer| longer != words);
    if is_cut_short {
        return Err(format!("'{text}' ends in a backslash"));
    }
    Ok(words)
}

/// Splits a command line as Compose does, for which `#` is a character like any other.
pub(crate) fn split_without_comments(text: &str) -> Result<Vec<String>, String> {
    // No argument of a program can contain NUL, so that is free to stand in.
    if text.contains('\0') {
        return Err("must not contain a NUL character".into());
    }
    let restore = |text: String| text.replace('\0', "#");
    Ok(split_command(&text.replace('#', "\0")).map_err(restore)?.into_iter().map(restore).collect())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn words_of_a_shell() {
        let cases: [(&str, &[&str]); 12] = [
            ("echo hi\n# a comment 'here\nmore", &["echo", "hi", "more"]),
            ("a#b '#' \\# #", &["a#b", "#", "#"]),
            ("nginx -g 'daemon off;'", &["nginx", "-g", "daemon off;"]),
            ("sh -c \"echo \\\"hi\\\" there\"", &["sh", "-c", "echo \"hi\" there"]),
            ("a\\ b  c", &["a b", "c"]),
            ("'' x", &["", "x"]),
            ("one'two'\"three\"", &["onetwothree"]),
            ("", &[]),
            ("serve \\\n  --port 80\n", &["serve", "--port", "80"]),
            ("end\\\\", &["end\\"]),
            ("end # c:\\", &["end"]),
            ("\"a\\nb\"", &["a\\nb"]),
        ];
        for (text, wanted) in cases {
            assert_eq!(split_command(text).unwrap(), wanted, "{text}");
        }
        assert!(split_command("'open").is_err());
        assert!(split_command("end\\").is_err());
    }

    proptest! {
        #[test]
        fn quoted_words_come_back(words in proptest::collection::vec("[ -&(-~]{0,8}", 0..6)) {
            let text = words.iter().map(|word| format!("'{word}'")).collect::<Vec<_>>().join(" ");
            prop_assert_eq!(split_command(&text).unwrap(), words);
        }
    }
}
