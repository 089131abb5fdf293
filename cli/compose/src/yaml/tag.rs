//! The tags of YAML values, such as `!reset`.

/// The most characters of an unknown tag that are kept for its message.
const SHOWN_MAX: usize = 64;

/// A tag that says more than the type of a value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Tag {
    /// `!reset`: removes what earlier files say.
    Reset,
    /// `!override`: replaces what earlier files say instead of being merged with it.
    Override,
    /// Any other tag, as it is written.
    Unknown(String),
}

impl Tag {
    /// None for YAML's own tags for the types that stack files have.
    pub(super) fn of(tag: &saphyr_parser::Tag) -> Option<Self> {
        let written = match tag.is_yaml_core_schema() {
            true => format!("!!{}", tag.suffix),
            false => format!("{}{}", tag.handle, tag.suffix),
        };
        match written.as_str() {
            "!" | "!!str" | "!!int" | "!!float" | "!!bool" | "!!null" | "!!timestamp" | "!!map" | "!!seq"
            | "!!merge" => None,
            "!reset" => Some(Self::Reset),
            "!override" => Some(Self::Override),
            _ => Some(Self::Unknown(written.chars().take(SHOWN_MAX).collect())),
        }
    }

    /// Whether a scalar without quotes can still be a number, a boolean or null with this tag.
    pub(super) fn keeps_type(tag: &saphyr_parser::Tag) -> bool {
        let is_typed = tag.is_yaml_core_schema() && tag.suffix != "str";
        is_typed || matches!(Self::of(tag), Some(Self::Reset | Self::Override))
    }
}
