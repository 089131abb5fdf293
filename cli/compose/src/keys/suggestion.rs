//! Finds the key that the user probably meant.

/// Longer words get no suggestion.
const WORD_BYTES_MAX: usize = 64;

/// The most similar word, if at most two characters differ.
pub fn nearest<'a>(word: &str, words: &[&'a str]) -> Option<&'a str> {
    let near = words
        .iter()
        .filter(|known| word.len() <= WORD_BYTES_MAX && known.len().abs_diff(word.chars().count()) <= 2)
        .map(|known| (distance(word, known), *known))
        .filter(|(changes, known)| *changes <= 2 && *changes < known.len().div_ceil(2));
    near.min().map(|(_, known)| known)
}

/// The number of characters to insert, remove or replace to turn one word into the other (Levenshtein
/// distance).
fn distance(one: &str, other: &str) -> usize {
    let mut row: Vec<usize> = (0..=other.chars().count()).collect();
    for (line, a) in one.chars().enumerate() {
        let mut diagonal = line;
        let mut left = line + 1;
        let mut next = vec![left];
        for (above, b) in row.iter().skip(1).zip(other.chars()) {
            let cell = (diagonal + usize::from(a != b)).min(above + 1).min(left + 1);
            diagonal = *above;
            left = cell;
            next.push(cell);
        }
        row = next;
    }
    row.last().copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn near_words_are_found() {
        assert_eq!(nearest("imgae", &["image", "ports"]), Some("image"));
        assert_eq!(nearest("replica", &["replicas", "mode"]), Some("replicas"));
        assert_eq!(nearest("foo", &["image", "user"]), None);
        assert_eq!(distance("kitten", "sitting"), 3);
        assert_eq!(distance("", "abc"), 3);
    }
}
