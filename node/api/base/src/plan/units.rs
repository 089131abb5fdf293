//! Writes values as people write them in stack files.

use std::time::Duration;

use serde_json::Value;
use skep_model::units::exact_size;

/// Digits of a digest that are shown.
const DIGEST_DIGITS: usize = 12;

/// A number in the unit of the key that has it.
pub(super) fn number(field: &str, value: &Value) -> String {
    let ends = |words: &[&str]| words.iter().any(|word| field.ends_with(word));
    match value.as_u64() {
        Some(bytes) if ends(&["bytes", "memswap_limit"]) => exact_size(bytes),
        Some(bits) if ends(&["mode"]) => format!("0{bits:o}"),
        _ => value.to_string(),
    }
}

/// Billionths of a CPU as a decimal number.
pub(super) fn cpus(nanos: u64) -> String {
    Duration::from_nanos(nanos).as_secs_f64().to_string()
}

pub(super) fn image(name: &str) -> String {
    match name.split_once("@sha256:") {
        Some((name, digest)) => format!("{name}@{}", digest.get(..DIGEST_DIGITS).unwrap_or(digest)),
        None => name.to_owned(),
    }
}

/// A command line, with quotes where a word needs them.
pub(super) fn command(words: &[impl AsRef<str>]) -> String {
    let shown = |word: &str| {
        let is_plain = !word.is_empty() && !word.contains(|c: char| c.is_whitespace() || "\"'".contains(c));
        if is_plain { word.to_owned() } else { Value::from(word).to_string() }
    };
    words.iter().map(|word| shown(word.as_ref())).collect::<Vec<_>>().join(" ")
}

/// `MaxAttempts` as `max_attempts`.
pub(super) fn key(name: &str) -> String {
    let letters: Vec<char> = name.replace("CPUs", "Cpus").chars().collect();
    let is_lower = |index: usize| letters.get(index).is_some_and(char::is_ascii_lowercase);
    let mut key = String::new();
    for (index, letter) in letters.iter().enumerate() {
        if index > 0 && letter.is_ascii_uppercase() && (is_lower(index - 1) || is_lower(index + 1)) {
            key.push('_');
        }
        key.push(letter.to_ascii_lowercase());
    }
    key
}
