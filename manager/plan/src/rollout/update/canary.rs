//! Canaries: which updates get one, how many tasks it has, and what its requests say about it.
//!
//! The new version is compared with the old one in the same minutes, never with a fixed limit. So a fault that hits
//! both, such as a database that is down, is not held against it.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{CanaryState, Service, ServiceSpec, Task, TaskState, Traffic, limits};
use skep_store::View;

use super::slot::{Slot, slots};
use super::staleness::Staleness;
use crate::rollout::release::with_rotated_secrets;

/// By how many standard deviations the canary must be worse at the end of its time.
pub(super) const CERTAIN: f64 = 3.0;
/// The same before that. It is higher, because chance gets another try with each look.
const CERTAIN_EARLY: f64 = 4.5;
/// Fewer bad requests than this prove nothing, whatever their share.
const BAD_MIN: u64 = 3;
/// The share of errors must be higher by this much. With enough requests, any difference would be certain.
const MORE_ERRORS: f64 = 0.005;
/// The same for abandoned requests, some of which are the clients' own doing.
const MORE_ABANDONED: f64 = 0.02;
/// The same for responses with 4xx.
const MORE_CLIENT_ERRORS: f64 = 0.05;
/// The same before the end of the trial. One scanner can cause many of them in a moment.
const MORE_CLIENT_ERRORS_EARLY: f64 = 0.5;
/// The same for slow responses.
const MORE_SLOW: f64 = 0.1;
/// A response is slow if it takes this long, and twice as long as 90% of the old version's do.
const SLOW_MIN: Duration = Duration::from_millis(25);

/// Whether an update begins with a canary: an old version runs, and its container differs. A restart or a rotation needs
/// none, nor does the return to the proven release, or to an older version that still serves.
pub(super) fn is_called_for(view: &View, service: &Service, slots: &[Slot<'_>]) -> bool {
    let running =
        slots.iter().flat_map(|slot| &slot.stale).filter(|task| task.status.state == TaskState::Running);
    let mut specs = running.filter_map(|task| view.task_spec(task));
    let oldest = oldest_running_version(slots.iter().flat_map(|slot| &slot.stale));
    let proven = view.release(service.id, service.proven);
    let is_known = proven.is_some_and(|proven| !has_other_container(view, &proven.spec, service))
        || oldest_running_version(slots.iter().flat_map(|slot| &slot.fresh)) < oldest;
    service.spec.canary.is_some()
        && !is_known
        && specs.any(|old| old.is_proxied() && has_other_container(view, old, service))
}

/// Whether the update that the service is about to get begins with a canary.
pub fn begins_with_canary(view: &View, service: &Service) -> bool {
    service.update.is_none()
        && is_called_for(view, service, &slots(view, service, &Staleness::new(view, service)))
}

/// A rotated secret is an operator's setting, and no release to be tried.
pub(super) fn has_other_container(view: &View, spec: &ServiceSpec, service: &Service) -> bool {
    let container = |spec: &ServiceSpec| with_rotated_secrets(view, spec.clone()).task.container;
    spec.task.container != service.spec.task.container && container(spec) != container(&service.spec)
}

/// The lowest spec version of those of these tasks that run.
fn oldest_running_version<'t>(tasks: impl Iterator<Item = &'t &'t Arc<Task>>) -> u64 {
    let running = tasks.filter(|task| task.status.state == TaskState::Running);
    running.map(|task| task.spec_version).min().unwrap_or(u64::MAX)
}

/// The spec version of a slot's first task. Until a canary is promoted, that is the old one: so every slot has a task of
/// it, and the canary is never all that a slot can go back to.
pub(crate) fn version_during_canary(view: &View, service: &Service) -> u64 {
    let may_be_tried = service.spec.canary.is_some() && (service.update.is_none() || service.is_on_trial());
    if !may_be_tried {
        return service.spec_version;
    }
    let oldest = view.wanted_versions(service.id).map(|(version, _)| version).min();
    let differs = |version: &u64| {
        view.release(service.id, *version)
            .is_some_and(|old| old.spec.is_proxied() && has_other_container(view, &old.spec, service))
    };
    oldest.filter(differs).unwrap_or(service.spec_version)
}

/// How many more slots may get a new task.
pub(super) fn room(service: &Service, slots: &[Slot<'_>]) -> usize {
    let Some(canary) = service.spec.canary else { return usize::MAX };
    if !service.is_on_trial() {
        return usize::MAX;
    }
    let wanted = (slots.len() as u64 * u64::from(canary.share_ppm)).div_ceil(1_000_000) as usize;
    wanted.saturating_sub(slots.iter().filter(|slot| !slot.fresh.is_empty()).count())
}

/// Judges a canary by the requests of both versions, and says why. `left` is what remains of its time.
pub fn judge_canary(old: &Traffic, new: &Traffic, left: Duration) -> (CanaryState, String) {
    let figures = format!("new version: {new}; old version: {old}");
    let is_enough = old.requests.min(new.requests) >= limits::CANARY_REQUESTS_MIN;
    let is_final = left.is_zero() && is_enough;
    let slow_from = old.percentile(90).map_or(Duration::MAX, |usual| usual * 2).max(SLOW_MIN);
    // Only buckets that begin at that time or later count.
    let bounds = Traffic::BOUNDS_MICROS.map(Duration::from_micros);
    let slow_from = bounds.into_iter().find(|bound| *bound >= slow_from).unwrap_or(Duration::MAX);
    let slow = [old, new].map(|side| (side.slower_than(slow_from), side.slower_than(Duration::ZERO)));
    if let Some(failures) = excess_failures(old, new, is_final) {
        (CanaryState::Failed, format!("the canary had more {failures} ({figures})"))
    } else if !left.is_zero() {
        // Latency counts only at the end: a new task is slow until its caches are warm.
        (CanaryState::Trying, format!("trying the canary for {}s more ({figures})", left.as_secs().max(1)))
    } else if !is_enough {
        let least = limits::CANARY_REQUESTS_MIN;
        (
            CanaryState::TooFewRequests,
            format!("the canary waits until each version has had {least} requests ({figures})"),
        )
    } else if is_worse(slow, MORE_SLOW, CERTAIN) {
        (CanaryState::Failed, format!("the canary was slower ({figures})"))
    } else {
        (CanaryState::Promoted, format!("the canary was promoted ({figures})"))
    }
}

/// The kind of failure that the new version has more of. Each count includes the graver kinds, so a version that
/// answers 400 where the old one crashed is not worse.
fn excess_failures(old: &Traffic, new: &Traffic, is_final: bool) -> Option<&'static str> {
    let deviations = if is_final { CERTAIN } else { CERTAIN_EARLY };
    let has_more = |count: fn(&Traffic) -> u64, least| {
        is_worse([old, new].map(|side| (count(side), side.requests)), least, deviations)
    };
    if has_more(|side| side.errors, MORE_ERRORS) {
        Some("errors")
    } else if has_more(|side| side.errors.saturating_add(side.abandoned), MORE_ABANDONED) {
        Some("abandoned requests")
    } else {
        let least = if is_final { MORE_CLIENT_ERRORS } else { MORE_CLIENT_ERRORS_EARLY };
        has_more(Traffic::unsuccessful, least).then_some("4xx responses")
    }
}

/// A one-sided z-test of two proportions, each given as the bad ones and all.
pub(super) fn is_worse(sides: [(u64, u64); 2], least: f64, deviations: f64) -> bool {
    let [(old_bad, old), (new_bad, new)] = sides.map(|(bad, all)| (bad.min(all) as f64, all as f64));
    let excess = new_bad / new - old_bad / old;
    let pooled = (old_bad + new_bad) / (old + new);
    let deviation = (pooled * (1.0 - pooled) * (1.0 / old + 1.0 / new)).sqrt();
    sides[1].0 >= BAD_MIN && excess >= least && excess >= deviations * deviation
}

#[cfg(test)]
mod tests {
    use skep_runtime::Random;

    use super::*;

    /// Runs a trial of 300 looks with 90 and 10 requests each. These per mille of them fail.
    fn trial(random: &Random, failing: impl Fn(u64) -> [u128; 2]) -> CanaryState {
        let mut sides = [Traffic::default(), Traffic::default()];
        for look in (0..300).rev() {
            for ((side, requests), failing) in sides.iter_mut().zip([90, 10]).zip(failing(look)) {
                side.requests += requests;
                side.errors += (0..requests).filter(|_| random.id() % 1_000 < failing).count() as u64;
            }
            match judge_canary(&sides[0], &sides[1], Duration::from_secs(look)).0 {
                CanaryState::Trying => {}
                verdict => return verdict,
            }
        }
        CanaryState::Trying
    }

    #[test]
    fn five_percent_fail_it_and_an_outage_of_both_versions_does_not() {
        let random = Random::seeded(35);
        let outage = |look| if (100..160).contains(&look) { 800 } else { 1 };
        for _ in 0..30 {
            assert_eq!(trial(&random, |_| [0, 50]), CanaryState::Failed);
            assert_eq!(trial(&random, |look| [outage(look), outage(look) + 50]), CanaryState::Failed);
            assert_eq!(trial(&random, |look| [outage(look); 2]), CanaryState::Promoted);
        }
    }

    #[test]
    fn client_errors_and_abandoned_requests_count_beyond_those_of_the_old_version() {
        let of = |[errors, client_errors, abandoned]: [u64; 3]| Traffic {
            requests: 260,
            errors,
            client_errors,
            abandoned,
            ..Traffic::default()
        };
        for (old, new, left, verdict) in [
            ([0, 0, 0], [0, 260, 0], 60, "the canary had more 4xx responses"),
            ([0, 0, 0], [0, 40, 0], 60, "trying"),
            ([0, 0, 0], [0, 40, 0], 0, "the canary had more 4xx responses"),
            ([0, 0, 0], [0, 0, 20], 0, "the canary had more abandoned requests"),
            ([0, 90, 20], [0, 99, 24], 0, "the canary was promoted"),
            ([50, 0, 0], [0, 50, 0], 0, "the canary was promoted"),
        ] {
            let (_, said) = judge_canary(&of(old), &of(new), Duration::from_secs(left));
            assert!(said.starts_with(verdict), "{said}");
        }
    }

    #[test]
    fn a_slow_canary_fails_and_one_without_requests_waits() {
        let taking = |bucket: usize, requests| {
            let latency = [vec![0; bucket], vec![requests]].concat();
            Traffic { requests, latency, ..Traffic::default() }
        };
        let verdict = |new: Traffic| judge_canary(&taking(5, 900), &new, Duration::ZERO);
        assert_eq!(verdict(taking(6, 100)).0, CanaryState::Promoted);
        assert_eq!(verdict(taking(5, 99)).0, CanaryState::TooFewRequests);
        assert_eq!(verdict(Traffic::default()).0, CanaryState::TooFewRequests);
        let slower = "the canary was slower (new version: 100 requests, 0.0% errors, p95 100ms; old version: 900 requests, 0.0% errors, p95 10ms)";
        assert_eq!(verdict(taking(8, 100)), (CanaryState::Failed, slower.into()));
    }
}
