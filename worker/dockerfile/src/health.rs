//! `HEALTHCHECK`.

use std::time::Duration;

use skep_model::units::parse_duration;

use crate::input::Input;
use crate::problem::Fault;
use crate::suggest::hint;
use crate::tree::{Check, Command, Healthcheck, Kind};

const FLAGS: [&str; 5] = ["interval", "timeout", "start-period", "start-interval", "retries"];

pub(crate) fn healthcheck(input: &mut Input<'_, '_>) -> Result<Kind, Fault> {
    let interval = time(input, "interval")?;
    let timeout = time(input, "timeout")?;
    let start_period = time(input, "start-period")?;
    let start_interval = time(input, "start-interval")?;
    let retries = retries(input)?;
    input.flags.finish(&FLAGS)?;
    let (word, rest) = input.rest.first_word();
    if word.text.eq_ignore_ascii_case("NONE") {
        if !rest.text.is_empty() {
            return Err(rest.fault("HEALTHCHECK NONE takes nothing more"));
        }
        return Ok(Kind::Healthcheck(Healthcheck::None));
    }
    if !word.text.eq_ignore_ascii_case("CMD") {
        let message =
            format!("HEALTHCHECK needs CMD and a command, or NONE{}", hint(word.text, &["CMD", "NONE"]));
        return Err(word.fault(message));
    }
    let command = input.command(rest)?;
    if command == Command::Exec(Vec::new()) {
        return Err(rest.fault("HEALTHCHECK needs a command"));
    }
    let check = Check { command, interval, timeout, start_period, start_interval, retries };
    Ok(Kind::Healthcheck(Healthcheck::Check(check)))
}

fn time(input: &mut Input<'_, '_>, name: &str) -> Result<Option<Duration>, Fault> {
    let Some((text, at)) = input.flags.placed(name)? else { return Ok(None) };
    match duration(&text) {
        Some(time) if time.is_zero() || time >= Duration::from_millis(1) => Ok(Some(time)),
        Some(_) => Err(at.fault(format!("--{name} must be at least 1ms"))),
        None => Err(at.fault(format!("--{name} must be a time such as 30s or 1m30s, not {text:?}"))),
    }
}

fn retries(input: &mut Input<'_, '_>) -> Result<Option<u32>, Fault> {
    let Some((text, at)) = input.flags.placed("retries")? else { return Ok(None) };
    match text.parse::<u32>() {
        Ok(number) if i32::try_from(number).is_ok() => Ok(Some(number)),
        _ => Err(at.fault(format!("--retries must be a number, not {text:?}"))),
    }
}

/// Go allows a sign, and counts nanoseconds in a signed number.
fn duration(text: &str) -> Option<Duration> {
    let duration = parse_duration(text.strip_prefix('+').unwrap_or(text)).ok()?;
    i64::try_from(duration.as_nanos()).is_ok().then_some(duration)
}
