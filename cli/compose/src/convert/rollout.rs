//! Converts `deploy.update_config` and `deploy.rollback_config`.

use skep_model::UpdateConfig;
use skep_model::units::parse_duration;

use crate::reader::{Diagnostics, Field};

pub(super) fn rollout(field: &Field<'_>, out: &mut Diagnostics) -> UpdateConfig {
    let mut config = UpdateConfig::default();
    for entry in field.entries(out) {
        match entry.key {
            "parallelism" => config.parallelism = entry.number(out).unwrap_or_default(),
            "delay" => config.delay = entry.parsed(out, parse_duration).unwrap_or_default(),
            "monitor" => config.monitor = entry.parsed(out, parse_duration).unwrap_or_default(),
            "failure_action" => {
                let found = entry.parsed(out, |word| word.parse().map_err(|error| format!("{error}")));
                config.failure_action = found.unwrap_or_default();
            }
            "order" => {
                let found = entry.parsed(out, |word| word.parse().map_err(|error| format!("{error}")));
                config.order = found.unwrap_or_default();
            }
            "max_failure_ratio" => config.max_failure_ppm = entry.parsed(out, ratio).unwrap_or_default(),
            _ => {}
        }
    }
    config
}

/// Parses a ratio into parts per million.
fn ratio(text: &str) -> Result<u32, String> {
    let share = text.parse::<f64>().ok().filter(|share| (0.0..=1.0).contains(share));
    let share = share.ok_or_else(|| format!("'{text}' is not a ratio from 0 to 1"))?;
    Ok((share * 1_000_000.0).round() as u32)
}
