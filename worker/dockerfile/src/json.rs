//! Arrays of strings, as JSON writes them.

use crate::work;

/// The strings of a JSON array, or nothing if the text is anything else.
pub(crate) fn strings(text: &str) -> Option<Vec<String>> {
    work::spend(text.len());
    serde_json::from_str(text.trim()).ok()
}

/// Whether a text looks as if an array of strings was meant. `[ "$A" = b ]` does not: it is a shell's test.
pub(crate) fn is_attempt(text: &str) -> bool {
    let Some(inner) = text.strip_prefix('[').and_then(|text| text.strip_suffix(']')) else { return false };
    inner.starts_with(['"', '\'']) || (inner.trim_start().starts_with(['"', '\'']) && inner.contains(','))
}
