//! Converts resource limits and reservations.

use skep_model::units::{parse_bytes, parse_cpus, parse_duration};
use skep_model::{GenericCount, Limits, Reservations, Resources};

use crate::reader::{Diagnostics, Field};

/// The kernel's default period for CPU quotas, in microseconds.
const CPU_PERIOD_DEFAULT: u64 = 100_000;

/// Limits and reservations in Compose's keys for single containers, such as `mem_limit`.
#[derive(Default)]
pub(super) struct ContainerLimits {
    limits: Limits,
    reserved_bytes: u64,
    /// Maximum of memory and swap together, in bytes; -1 means unlimited.
    both_bytes: Option<i64>,
}

impl ContainerLimits {
    pub(super) fn read(service: &[Field<'_>], out: &mut Diagnostics) -> Self {
        let mut bounds = Self::default();
        let (mut quota, mut period) = (0, 0);
        for entry in service {
            match entry.key {
                "cpus" => bounds.limits.nano_cpus = entry.parsed(out, parse_cpus).unwrap_or_default(),
                "cpu_quota" => quota = entry.parsed(out, microseconds).unwrap_or_default(),
                "cpu_period" => period = entry.parsed(out, microseconds).unwrap_or_default(),
                "mem_limit" => {
                    bounds.limits.memory_bytes = entry.parsed(out, parse_bytes).unwrap_or_default();
                }
                "mem_reservation" => {
                    bounds.reserved_bytes = entry.parsed(out, parse_bytes).unwrap_or_default();
                }
                "memswap_limit" => bounds.both_bytes = entry.parsed(out, signed),
                // Zero and negative numbers mean unlimited.
                "pids_limit" => {
                    bounds.limits.pids = entry.parsed(out, signed).map(positive).unwrap_or_default()
                }
                _ => {}
            }
        }
        if bounds.limits.nano_cpus == 0 {
            let period = if period == 0 { CPU_PERIOD_DEFAULT } else { period };
            bounds.limits.nano_cpus = quota.saturating_mul(1_000_000_000) / period;
        }
        bounds
    }

    pub(super) fn apply(self, resources: &mut Resources) {
        resources.limits = self.limits;
        resources.reservations.memory_bytes = self.reserved_bytes;
        resources.limits.swap_bytes = match self.both_bytes {
            Some(both) if both > 0 && self.limits.memory_bytes != 0 => {
                let swap = positive(both).saturating_sub(self.limits.memory_bytes);
                i64::try_from(swap).ok()
            }
            Some(both) if both < 0 => Some(-1),
            _ => None,
        };
    }
}

fn positive(number: i64) -> u64 {
    u64::try_from(number).unwrap_or_default()
}

/// A number of microseconds, or a duration. A negative number means no limit.
fn microseconds(text: &str) -> Result<u64, String> {
    match text.parse::<i64>() {
        Ok(number) => Ok(positive(number)),
        Err(_) => {
            parse_duration(text).map(|duration| u64::try_from(duration.as_micros()).unwrap_or(u64::MAX))
        }
    }
}

fn signed(text: &str) -> Result<i64, String> {
    match text.parse::<i64>() {
        Ok(number) if number < 0 => Ok(-1),
        _ => parse_bytes(text).map(|bytes| i64::try_from(bytes).unwrap_or(i64::MAX)),
    }
}

/// Reads `deploy.resources`.
pub(super) fn resources(field: &Field<'_>, resources: &mut Resources, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "limits" => limits(&entry, &mut resources.limits, out),
            "reservations" => reservations(&entry, &mut resources.reservations, out),
            _ => {}
        }
    }
}

fn limits(field: &Field<'_>, limits: &mut Limits, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "cpus" => limits.nano_cpus = entry.parsed(out, parse_cpus).unwrap_or_default(),
            "memory" => limits.memory_bytes = entry.parsed(out, parse_bytes).unwrap_or_default(),
            "pids" => limits.pids = entry.parsed(out, signed).map(positive).unwrap_or_default(),
            _ => {}
        }
    }
}

fn reservations(field: &Field<'_>, reservations: &mut Reservations, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "cpus" => reservations.nano_cpus = entry.parsed(out, parse_cpus).unwrap_or_default(),
            "memory" => reservations.memory_bytes = entry.parsed(out, parse_bytes).unwrap_or_default(),
            "generic_resources" => {
                reservations.generic =
                    entry.items(out).iter().filter_map(|item| generic(item, out)).collect();
            }
            _ => {}
        }
    }
}

/// Reads a generic resource: `discrete_resource_spec: {kind: GPU, value: 2}`.
fn generic(item: &Field<'_>, out: &mut Diagnostics) -> Option<GenericCount> {
    let spec = item.entries(out).into_iter().find(|entry| entry.key == "discrete_resource_spec")?;
    let mut count = GenericCount { kind: String::new(), count: 1 };
    for part in spec.entries(out) {
        match part.key {
            "kind" => count.kind = part.text(out).unwrap_or_default(),
            "value" => count.count = part.number(out).unwrap_or_default(),
            _ => {}
        }
    }
    Some(count)
}
