//! Makes the output of programs fit for places that are not a terminal.

/// Removes the control sequences of ECMA-48: each ends with its first letter or sign from `@` to `~`.
pub fn without_colours(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let first = parts.next();
    let later =
        parts.map(|part| part.split_once(|sign| ('@'..='~').contains(&sign)).map_or("", |(_, rest)| rest));
    first.into_iter().chain(later).collect()
}
