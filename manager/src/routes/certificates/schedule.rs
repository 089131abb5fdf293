//! Decides what a name needs, and when.

use std::time::Duration;

use skep_identity::web::Leaf;
use skep_model::{Certificate, CertificateRequest, Timestamp, is_private_name};
use skep_store::View;

use super::{AcmeError, RenewalWindow};

const MINUTE: Duration = Duration::from_secs(60);
/// The minutes after each refusal, as Let's Encrypt asks. It allows five failed validations an hour.
const AFTER_REFUSAL: [u32; 4] = [1, 10, 100, 24 * 60];
/// The seconds after each attempt that did not reach the server.
const AFTER_OUTAGE: [u64; 5] = [5, 15, 60, 300, 900];
/// Longest time for which a server's `Retry-After` is followed.
const LIMIT_MAX: Duration = Duration::from_secs(7 * 86_400);
/// A certificate with a shorter life is renewed after half of it, not after two thirds.
const SHORT_LIVED: Duration = Duration::from_secs(10 * 86_400);

/// The ACME server for a name; empty for the swarm's own authority.
pub(super) fn server_for<'v>(view: &'v View, name: &str) -> &'v str {
    view.cluster().filter(|_| !is_private_name(name)).map_or("", |cluster| cluster.spec.acme_server())
}

/// When the next certificate is to be asked for.
pub(super) fn due_at(certificate: &Certificate, server: &str) -> Timestamp {
    let is_good = !certificate.bundle.0.is_empty() && certificate.issuer == server;
    let request = Some(&certificate.request).filter(|request| request.server == server);
    let is_begun = request.is_some_and(|request| request.order.is_some() || request.failures > 0);
    let wanted = if is_good && !is_begun { certificate.renew_at } else { Timestamp::NEVER };
    wanted.max(request.map_or(Timestamp::NEVER, |request| request.retry_at))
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

/// The request after a failure.
pub(super) fn failed(
    mut request: CertificateRequest,
    error: &AcmeError,
    now: Timestamp,
) -> CertificateRequest {
    let nth = |last: usize| (request.failures as usize).min(last);
    let wait = match error {
        AcmeError::Unavailable(_) | AcmeError::NoAccount(_) => {
            Duration::from_secs(AFTER_OUTAGE[nth(AFTER_OUTAGE.len() - 1)])
        }
        AcmeError::Limited(_, wait) => (*wait).clamp(Duration::from_secs(1), LIMIT_MAX),
        AcmeError::Refused(_) => MINUTE * AFTER_REFUSAL[nth(AFTER_REFUSAL.len() - 1)],
    };
    request.order =
        request.order.filter(|_| matches!(error, AcmeError::Unavailable(_) | AcmeError::Limited(..)));
    let (failures, is_limited) =
        (request.failures.saturating_add(1), matches!(error, AcmeError::Limited(..)));
    CertificateRequest { failures, error: error.to_string(), retry_at: now.plus(wait), is_limited, ..request }
}

#[cfg(test)]
mod tests {
    use skep_model::{AcmeOrder, Content};

    use super::*;

    fn day(number: u64) -> Timestamp {
        Timestamp::NEVER.plus(Duration::from_secs(number * 86_400))
    }

    #[test]
    fn refusals_back_off_and_another_server_is_asked_at_once() {
        let mut certificate = Certificate::new("a.example.com");
        certificate.request.server = "staging".into();
        let waits = [(); 5].map(|()| {
            certificate.request.order = Some(AcmeOrder::default());
            certificate.request =
                failed(certificate.request.clone(), &AcmeError::Refused("no".into()), day(1));
            assert_eq!(certificate.request.order, None);
            due_at(&certificate, "staging").since(day(1)).as_secs() / 60
        });
        assert_eq!(waits, [1, 10, 100, 1_440, 1_440]);
        assert_eq!(due_at(&certificate, "production"), Timestamp::NEVER);
        let begun = CertificateRequest { order: Some(AcmeOrder::default()), ..CertificateRequest::default() };
        let limited =
            failed(begun, &AcmeError::Limited("slow down".into(), Duration::from_secs(86_400)), day(1));
        assert!(limited.order.is_some() && limited.is_limited && limited.retry_at == day(2), "{limited:?}");
    }

    #[test]
    fn renewal_is_after_two_thirds_or_in_the_servers_window() {
        let lasting = |days: u64| {
            renew_at(&Leaf { names: Vec::new(), valid_from: day(1), expires_at: day(1 + days) }, day(1))
        };
        assert_eq!((lasting(90), lasting(6)), (day(61), day(4)));
        let window = RenewalWindow { start: day(10), end: day(12), again: MINUTE };
        assert_eq!((within(&window, day(61), 0.5), within(&window, day(12), 0.5)), (day(11), day(12)));
        let issued = Certificate {
            bundle: Content(vec![1]),
            issuer: "a".into(),
            renew_at: day(61),
            ..Certificate::new("x")
        };
        assert_eq!((due_at(&issued, "a"), due_at(&issued, "b")), (day(61), Timestamp::NEVER));
    }
}
