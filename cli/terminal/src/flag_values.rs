//! Parses values that several commands take as flags.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::Ulimit;
use skep_model::units::parse_duration;

/// Parses `KEY=VALUE` texts. A key alone gets an empty value.
pub fn pairs(texts: &[String]) -> BTreeMap<String, String> {
    let pair = |text: &String| match text.split_once('=') {
        Some((key, value)) => (key.to_owned(), value.to_owned()),
        None => (text.clone(), String::new()),
    };
    texts.iter().map(pair).collect()
}

/// Parses a duration that must not be zero: managers read zero as "not set".
pub fn some_time(text: &str) -> Result<Duration, String> {
    match parse_duration(text)? {
        Duration::ZERO => Err("must be greater than zero".into()),
        time => Ok(time),
    }
}

/// Parses `NAME=SOFT[:HARD]`.
pub fn ulimit(text: &str) -> Result<Ulimit, String> {
    let wrong = || format!("'{text}' is not a limit like nofile=1024:4096");
    let (name, values) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(wrong)?;
    let (soft, hard) = values.split_once(':').unwrap_or((values, values));
    let number = |text: &str| text.parse::<i64>().ok().filter(|number| *number >= -1).ok_or_else(wrong);
    let limit = Ulimit { name: name.to_owned(), soft: number(soft)?, hard: number(hard)? };
    let above = limit.hard != -1 && (limit.soft == -1 || limit.soft > limit.hard);
    if above { Err(format!("'{text}': the soft limit is above the hard one")) } else { Ok(limit) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ulimits_are_read() {
        let limit = |soft, hard| Ok(Ulimit { name: "nofile".into(), soft, hard });
        assert_eq!(ulimit("nofile=10:20"), limit(10, 20));
        assert_eq!(ulimit("nofile=10"), limit(10, 10));
        assert_eq!(ulimit("nofile=10:-1"), limit(10, -1));
        for bad in ["nofile", "nofile=", "nofile=20:10", "nofile=-1:10", "=1", "nofile=x"] {
            assert!(ulimit(bad).is_err(), "{bad}");
        }
    }
}
