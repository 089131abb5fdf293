//! Parses values that several commands take as flags.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::units::parse_duration;

/// Parses `KEY=VALUE` texts. A key alone gets an empty value.
pub(crate) fn pairs(texts: &[String]) -> BTreeMap<String, String> {
    let pair = |text: &String| match text.split_once('=') {
        Some((key, value)) => (key.to_owned(), value.to_owned()),
        None => (text.clone(), String::new()),
    };
    texts.iter().map(pair).collect()
}

/// Parses a duration that must not be zero: managers read zero as "not set".
pub(crate) fn some_time(text: &str) -> Result<Duration, String> {
    match parse_duration(text)? {
        Duration::ZERO => Err("must be greater than zero".into()),
        time => Ok(time),
    }
}
