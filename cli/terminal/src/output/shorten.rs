//! Shortens ids, image names and other texts for tables.

use skep_model::ImageName;

/// Length of a shortened id, in characters.
const ID_SHORT: usize = 12;

/// The first twelve characters of an id, without the `sha256:` prefix.
pub fn short_id(id: &str) -> String {
    id.strip_prefix("sha256:").unwrap_or(id).chars().take(ID_SHORT).collect()
}

/// Cuts a text to at most `length` characters, and ends it with an ellipsis if something was cut.
pub fn ellipsis(text: &str, length: usize) -> String {
    if text.chars().count() <= length {
        return text.to_owned();
    }
    let kept: String = text.chars().take(length.saturating_sub(1)).collect();
    kept + "…"
}

/// The word with its first letter in upper case.
pub fn capitalised(word: &str) -> String {
    let mut characters = word.chars();
    characters.next().map(|first| first.to_uppercase().chain(characters).collect()).unwrap_or_default()
}

/// An image reference without its digest, if it has a tag.
pub fn image_name(image: &str) -> String {
    match image.split_once('@') {
        Some((name, _)) if ImageName::split(name).has_version() => name.to_owned(),
        _ => image.to_owned(),
    }
}

/// Adds spaces up to a width in characters. `format!` panics at widths above 65,535.
pub fn padded(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(text.chars().count())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_are_shortened() {
        assert_eq!(short_id("sha256:0123456789abcdef"), "0123456789ab");
        assert_eq!(ellipsis("abcdef", 4), "abc…");
        assert_eq!(ellipsis("äöü", 3), "äöü");
        assert_eq!(capitalised("running"), "Running");
        assert_eq!(image_name("nginx:1@sha256:aa"), "nginx:1");
        assert_eq!(image_name("nginx@sha256:aa"), "nginx@sha256:aa");
    }
}
