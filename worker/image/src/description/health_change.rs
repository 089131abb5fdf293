//! Parses the Dockerfile instruction `HEALTHCHECK`.

use skep_model::units::parse_duration;

use crate::Healthcheck;

/// Parses `NONE`, or `[--interval=30s ...] CMD command`.
///
/// # Errors
/// A text that says what is wrong.
pub(crate) fn healthcheck(text: &str) -> Result<Healthcheck, String> {
    let mut check = Healthcheck::default();
    let mut rest = text.trim();
    while let Some(flag) = rest.strip_prefix("--") {
        let (flag, after) = flag.split_once(char::is_whitespace).ok_or("it has no CMD")?;
        let (name, value) = flag.split_once('=').ok_or(format!("'--{flag}' has no value"))?;
        match name {
            "interval" => check.interval = nanos(value)?,
            "timeout" => check.timeout = nanos(value)?,
            "start-period" => check.start_period = nanos(value)?,
            "start-interval" => check.start_interval = nanos(value)?,
            "retries" => check.retries = value.parse().map_err(|_| format!("'{value}' is not a number"))?,
            _ => return Err(format!("'--{name}' is not known")),
        }
        rest = after.trim_start();
    }
    let (word, command) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
    let test = match (word.to_ascii_uppercase().as_str(), command.trim()) {
        ("NONE", "") => vec!["NONE".to_owned()],
        ("CMD", "") => return Err("CMD has no command".to_owned()),
        ("CMD", command) => match serde_json::from_str::<Vec<String>>(command) {
            Ok(words) => std::iter::once("CMD".to_owned()).chain(words).collect(),
            Err(_) => vec!["CMD-SHELL".to_owned(), command.to_owned()],
        },
        _ => return Err(format!("'{word}' is neither CMD nor NONE")),
    };
    Ok(Healthcheck { test: Some(test), ..check })
}

fn nanos(text: &str) -> Result<u64, String> {
    let nanos = parse_duration(text).ok().and_then(|duration| duration.as_nanos().try_into().ok());
    nanos.ok_or_else(|| format!("'{text}' is not a time like 30s or 1m"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_and_every_flag() {
        let check =
            healthcheck("--interval=1m30s --retries=2 --start-interval=500ms CMD wget -q x || exit 1")
                .unwrap();
        assert_eq!((check.interval, check.retries, check.start_interval), (90_000_000_000, 2, 500_000_000));
        assert_eq!(check.test.unwrap(), ["CMD-SHELL", "wget -q x || exit 1"]);
        let check = healthcheck("--timeout=3s --start-period=1h CMD [\"a\", \"b c\"]").unwrap();
        assert_eq!((check.timeout, check.start_period), (3_000_000_000, 3_600_000_000_000));
        assert_eq!(check.test.unwrap(), ["CMD", "a", "b c"]);
        assert_eq!(healthcheck("none").unwrap().test.unwrap(), ["NONE"]);
    }

    #[test]
    fn what_is_wrong_is_said() {
        for (text, reported) in [
            ("true", "'true' is neither"),
            ("CMD", "CMD has no command"),
            ("--retries=x CMD a", "'x' is not a number"),
            ("--interval=5 CMD a", "'5' is not a time"),
            ("--interval= CMD a", "'' is not a time"),
            ("--interval=9999999999h CMD a", "'9999999999h' is not a time"),
            ("--every=1s CMD a", "'--every' is not known"),
            ("--retries CMD a", "'--retries' has no value"),
            ("--retries=1", "it has no CMD"),
        ] {
            assert!(healthcheck(text).unwrap_err().starts_with(reported), "{text}");
        }
    }
}
