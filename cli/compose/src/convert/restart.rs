//! Converts restart policies.

use skep_model::units::parse_duration;
use skep_model::{RestartCondition, RestartPolicy};

use crate::reader::{Diagnostics, Field};

/// Reads `restart`, Compose's key for single containers.
pub(super) fn restart(field: Option<&Field<'_>>, policy: &mut RestartPolicy, out: &mut Diagnostics) {
    let Some(field) = field.filter(|field| !field.node.is_null()) else { return };
    // Some programs that write such files read an unquoted `no` as false.
    let word = field
        .switch(&mut Diagnostics::default())
        .map_or_else(|| field.text(out), |on| Some(if on { "always" } else { "no" }.to_owned()));
    let Some(word) = word else { return };
    let (name, attempts) = word.split_once(':').unwrap_or((&word, "0"));
    policy.condition = match name {
        "no" | "" => RestartCondition::None,
        "always" | "unless-stopped" => RestartCondition::Any,
        "on-failure" => RestartCondition::OnFailure,
        other => {
            let known = "use no, always, on-failure or unless-stopped";
            return field.refuse(out, format!("'{other}' is not known: {known}"));
        }
    };
    match attempts.parse() {
        Ok(number) => policy.attempts_max = number,
        Err(_) => field.refuse(out, format!("'{attempts}' is not a number of attempts")),
    }
}

/// Reads `deploy.restart_policy`.
pub(super) fn restart_policy(field: &Field<'_>, policy: &mut RestartPolicy, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "condition" => {
                let found = entry.parsed(out, |word| word.parse().map_err(|error| format!("{error}")));
                policy.condition = found.unwrap_or(policy.condition);
            }
            "delay" => policy.delay = entry.parsed(out, parse_duration).unwrap_or_default(),
            "max_attempts" => policy.attempts_max = entry.number(out).unwrap_or_default(),
            "window" => policy.window = entry.parsed(out, parse_duration).unwrap_or_default(),
            _ => {}
        }
    }
}
