//! Keeps what is completed from becoming a command. Names of nodes, stacks and files may be chosen by other people.

/// Whether a character has no effect inside a word in bash, zsh and fish, other than expanding a leading `~`.
pub(super) fn is_plain(character: char) -> bool {
    character.is_alphanumeric() || "_-.,:/@=+~".contains(character)
}

/// A word as bash must see it on the command line. zsh and fish quote what they insert by themselves.
pub(super) fn for_bash(word: &str) -> String {
    word.chars()
        .flat_map(|character| (!is_plain(character)).then_some('\\').into_iter().chain([character]))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_stay_text() {
        assert_eq!(for_bash("~/café/a-1.yml"), "~/café/a-1.yml");
        assert_eq!(for_bash("w;touch${IFS}ran `a` 'b'"), r"w\;touch\$\{IFS\}ran\ \`a\`\ \'b\'");
    }
}
