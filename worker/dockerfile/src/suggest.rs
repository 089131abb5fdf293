//! Finds the word that was probably meant.

/// The end of a message about an unknown word: ": did you mean X?", or nothing if no known word is near.
pub(crate) fn hint(word: &str, known: &[&str]) -> String {
    let length = word.chars().count();
    let allowed = if length < 5 { 1 } else { 2 };
    let near = known
        .iter()
        .filter(|known| known.len().abs_diff(length) <= allowed)
        .map(|known| (distance(word, known), known))
        .filter(|(distance, _)| *distance <= allowed)
        .min();
    near.map_or_else(String::new, |(_, known)| format!(": did you mean {known}?"))
}

/// How many characters must be added, dropped or changed to make one word of the other, whatever their case.
fn distance(left: &str, right: &str) -> usize {
    strsim::levenshtein(&left.to_ascii_lowercase(), &right.to_ascii_lowercase())
}
