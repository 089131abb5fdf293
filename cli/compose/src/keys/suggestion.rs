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

/// The number of characters to insert, remove, replace or swap with their neighbour to turn one word into the other
/// (optimal string alignment distance).
fn distance(one: &str, other: &str) -> usize {
    let (one, other): (Vec<char>, Vec<char>) = (one.chars().collect(), other.chars().collect());
    let mut rows: Vec<Vec<usize>> = vec![(0..=other.len()).collect()];
    for (line, a) in one.iter().enumerate() {
        let mut next = vec![line + 1];
        for (column, b) in other.iter().enumerate() {
            let above = &rows[line];
            let mut cell =
                (above[column] + usize::from(a != b)).min(above[column + 1] + 1).min(next[column] + 1);
            if line > 0 && column > 0 && *a == other[column - 1] && one[line - 1] == *b {
                cell = cell.min(rows[line - 1][column - 1] + 1);
            }
            next.push(cell);
        }
        rows.push(next);
    }
    rows[one.len()][other.len()]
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
