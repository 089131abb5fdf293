//! Decides what a name needs, and when.

use std::time::Duration;

use skep_identity::web::Leaf;
use skep_model::{Certificate, CertificateRequest, ChallengeRecord, Timestamp};
use skep_store::View;

use super::source::{Rank, own_secret};
use super::{AcmeError, RenewalWindow};
use crate::routes::table::content;

const MINUTE: Duration = Duration::from_secs(60);
/// The minutes after each refusal, as Let's Encrypt asks. It allows five failed validations an hour.
const AFTER_REFUSAL: [u32; 4] = [1, 10, 100, 24 * 60];
/// The seconds after each attempt that did not reach the server.
const AFTER_OUTAGE: [u64; 5] = [5, 15, 60, 300, 900];
/// Longest time for which a server's `Retry-After` is followed.
const LIMIT_MAX: Duration = Duration::from_secs(7 * 86_400);
/// A certificate with a shorter life is renewed after half of it, not after two thirds.
const SHORT_LIVED: Duration = Duration::from_secs(10 * 86_400);

/// The attempts with this issuer. Those with another one do not count.
pub(super) fn request_at(certificate: &Certificate, issuer: &str) -> CertificateRequest {
    let own = Some(&certificate.request).filter(|request| request.server == issuer).cloned();
    own.unwrap_or_else(|| CertificateRequest { server: issuer.to_owned(), ..CertificateRequest::default() })
}

/// When the next certificate is to be asked for; none if the stored one is the copy that it should be.
pub(super) fn due_at(view: &View, certificate: &Certificate, issuer: &str) -> Option<Timestamp> {
    let request = Some(&certificate.request).filter(|request| request.server == issuer);
    if let Some(request) = request.filter(|request| request.order.is_some() || request.failures > 0) {
        let is_corrected =
            || ![0, view.cluster().map_or(0, |it| it.spec.acme_fingerprint())].contains(&request.settings);
        return Some(if request.is_limited || !is_corrected() { request.retry_at } else { Timestamp::NEVER });
    }
    match (Rank::of(certificate), Rank::of_issuer(issuer)) {
        (held, next) if held < next => Some(Timestamp::NEVER),
        (Rank::Copy, Rank::Copy) => (certificate.bundle
            != content(view, own_secret(view, &certificate.name)))
        .then_some(Timestamp::NEVER),
        (held, Rank::Staging) if held > Rank::Staging => Some(certificate.expires_at),
        _ => Some(certificate.renew_at),
    }
}

/// The TXT records that no order needs any more.
pub(super) fn stale_records<'c>(
    certificate: &'c Certificate,
    issuer: Option<&str>,
) -> Vec<&'c ChallengeRecord> {
    let order = certificate.request.order.as_ref().filter(|_| Some(&*certificate.request.server) == issuer);
    certificate
        .records
        .iter()
        .filter(|record| order.is_none_or(|order| order.answer != record.value))
        .collect()
}

/// The longest that a name may wait: half of what is left of a certificate that expires then.
pub(super) fn patience(expires_at: Timestamp, now: Timestamp) -> Duration {
    if expires_at > now { (expires_at.since(now) / 2).clamp(MINUTE, LIMIT_MAX) } else { LIMIT_MAX }
}

/// The time of renewal, unless the server names one.
pub(super) fn renew_at(leaf: &Leaf, now: Timestamp) -> Timestamp {
    let life = leaf.expires_at.since(leaf.valid_from);
    // A wrong clock must not lead to one order after the other.
    leaf.valid_from.plus(if life < SHORT_LIVED { life / 2 } else { life * 2 / 3 }).max(now.plus(MINUTE))
}

/// A time in the window. The planned one stays if it is in it. `lot` is a random number from 0 to 1.
pub(super) fn within(window: &RenewalWindow, planned: Timestamp, lot: f64) -> Timestamp {
    let is_inside = (window.start..=window.end).contains(&planned);
    if is_inside { planned } else { window.start.plus(window.end.since(window.start).mul_f64(lot)) }
}

/// The request after a failure. `expires_at` is of the certificate that serves meanwhile.
pub(super) fn failed(
    request: CertificateRequest,
    error: &AcmeError,
    expires_at: Timestamp,
    now: Timestamp,
) -> CertificateRequest {
    let CertificateRequest { failures, outages, .. } = request;
    let nth = |count: u32, steps: usize| (count as usize).min(steps - 1);
    let wait = match error {
        AcmeError::Unavailable(_) | AcmeError::NoAccount(_) => {
            Duration::from_secs(AFTER_OUTAGE[nth(failures, AFTER_OUTAGE.len())])
        }
        AcmeError::Limited { wait, .. } => (*wait).max(Duration::from_secs(1)),
        AcmeError::Refused(_) => {
            MINUTE * AFTER_REFUSAL[nth(failures.saturating_sub(outages), AFTER_REFUSAL.len())]
        }
    };
    let goes_on = matches!(error, AcmeError::Unavailable(_) | AcmeError::Limited { .. });
    CertificateRequest {
        order: request.order.filter(|order| goes_on && !order.url.is_empty()),
        failures: failures.saturating_add(1),
        outages: outages.saturating_add(u32::from(!matches!(error, AcmeError::Refused(_)))),
        error: error.to_string(),
        retry_at: now.plus(wait.min(patience(expires_at, now))),
        is_limited: matches!(error, AcmeError::Limited { .. }),
        ..request
    }
}

#[cfg(test)]
mod tests {
    use skep_model::AcmeOrder;

    use super::*;

    fn day(number: u64) -> Timestamp {
        Timestamp::NEVER.plus(Duration::from_secs(number * 86_400))
    }

    #[test]
    fn refusals_back_off_by_their_own_count_and_never_past_the_expiry() {
        let minutes = |expires_at: Timestamp| {
            let mut request = CertificateRequest::default();
            for _ in 0..3 {
                request = failed(request, &AcmeError::Unavailable("503".into()), expires_at, day(1));
            }
            [(); 5].map(|()| {
                request.order = Some(AcmeOrder { url: "order".into(), ..AcmeOrder::default() });
                request = failed(request.clone(), &AcmeError::Refused("no".into()), expires_at, day(1));
                assert_eq!(request.order, None);
                request.retry_at.since(day(1)).as_secs() / 60
            })
        };
        assert_eq!(minutes(Timestamp::NEVER), [1, 10, 100, 1_440, 1_440]);
        assert_eq!(minutes(day(1).plus(MINUTE * 120)), [1, 10, 60, 60, 60]);
    }

    #[test]
    fn a_limit_keeps_the_order_and_is_followed_while_the_certificate_lasts() {
        let order = Some(AcmeOrder { url: "order".into(), ..AcmeOrder::default() });
        let limit =
            AcmeError::Limited { reason: "slow down".into(), wait: day(4).since(day(0)), for_all: false };
        for (expires_at, retry_at) in [(day(30), day(5)), (day(3), day(2))] {
            let begun = CertificateRequest { order: order.clone(), ..CertificateRequest::default() };
            let limited = failed(begun, &limit, expires_at, day(1));
            assert!(
                limited.order == order && limited.is_limited && limited.retry_at == retry_at,
                "{limited:?}"
            );
        }
    }

    #[test]
    fn renewal_is_after_two_thirds_or_in_the_servers_window() {
        let lasting = |days: u64| {
            renew_at(&Leaf { names: Vec::new(), valid_from: day(1), expires_at: day(1 + days) }, day(1))
        };
        assert_eq!((lasting(90), lasting(6)), (day(61), day(4)));
        let window = RenewalWindow { start: day(10), end: day(12), again: MINUTE };
        assert_eq!((within(&window, day(61), 0.5), within(&window, day(12), 0.5)), (day(11), day(12)));
    }
}
