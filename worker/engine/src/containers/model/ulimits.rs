//! The resource limits of processes, in the form that the keeper takes.

use skep_keeper::config::{ProcessConfig, Rlimit};
use skep_model::Ulimit;

/// Adds those of the daemon's limits that the process does not set itself.
pub(crate) fn add_ulimits(process: &mut ProcessConfig, defaults: &[Ulimit]) {
    for default in defaults {
        if !process.rlimits.iter().any(|own| own.name == default.name) {
            process.rlimits.push(rlimit(default));
        }
    }
}

pub(crate) fn rlimit(limit: &Ulimit) -> Rlimit {
    // Negative means unlimited.
    let value = |bound: i64| u64::try_from(bound).unwrap_or(u64::MAX);
    Rlimit { name: limit.name.clone(), soft: value(limit.soft), hard: value(limit.hard) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_containers_own_limit_wins() {
        let limit = |name: &str, soft| Ulimit { name: name.into(), soft, hard: -1 };
        let mut process =
            ProcessConfig { rlimits: vec![rlimit(&limit("nofile", 5))], ..ProcessConfig::default() };
        add_ulimits(&mut process, &[limit("nofile", 9), limit("core", 0)]);
        assert_eq!(process.rlimits, [rlimit(&limit("nofile", 5)), rlimit(&limit("core", 0))]);
    }
}
