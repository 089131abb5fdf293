//! Reads how much of the logs of tasks a node keeps.

use std::time::Duration;

use skep_client::Failure;
use skep_model::units::{parse_age, parse_bytes};
use skep_node::LogLimits;

/// Each setting is given as its flag, and as its text in the configuration file.
pub(super) fn of(
    retention: (Option<Duration>, Option<String>),
    budget: (Option<u64>, Option<String>),
) -> Result<LogLimits, Failure> {
    let invalid = |key: &str, reason| Failure::Invalid(format!("{key}: {reason}"));
    let age = retention.1.as_deref().map(age).transpose().map_err(|why| invalid("log-retention", why))?;
    let bytes = budget.1.as_deref().map(parse_bytes).transpose().map_err(|why| invalid("log-budget", why))?;
    let usual = LogLimits::default();
    Ok(LogLimits {
        age: retention.0.or(age).unwrap_or(usual.age),
        bytes: budget.0.or(bytes).unwrap_or(usual.bytes),
    })
}

pub(super) fn age(text: &str) -> Result<Duration, String> {
    parse_age(text).ok_or_else(|| format!("'{text}' is not a duration like 7d or 12h"))
}
