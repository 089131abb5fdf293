//! Finds the key that the user probably meant.

use strsim::osa_distance;

/// Longer words get no suggestion.
const WORD_BYTES_MAX: usize = 64;

/// The most similar word, if at most two characters differ. Two swapped neighbours count as one.
pub fn nearest<'a>(word: &str, words: &[&'a str]) -> Option<&'a str> {
    let near = words
        .iter()
        .filter(|known| word.len() <= WORD_BYTES_MAX && known.len().abs_diff(word.chars().count()) <= 2)
        .map(|known| (osa_distance(word, known), *known))
        .filter(|(changes, known)| *changes <= 2 && *changes < known.len().div_ceil(2));
    near.min().map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn near_words_are_found() {
        assert_eq!(nearest("imgae", &["image", "ports"]), Some("image"));
        assert_eq!(nearest("replica", &["replicas", "mode"]), Some("replicas"));
        assert_eq!(nearest("foo", &["image", "user"]), None);
        assert_eq!(osa_distance("kitten", "sitting"), 3);
        assert_eq!(osa_distance("", "abc"), 3);
    }
}
