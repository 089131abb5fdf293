//! Checks that routes can get their certificates and their users.

use std::time::Duration;

use skep_identity::web;
use skep_model::{
    ClusterSpec, Content, Route, SecretReference, ServiceSpec, Timestamp, host_matches, route_users,
};

use crate::ControlError;

/// A certificate that was just made may come from a machine whose clock is a little ahead.
const ISSUER_CLOCK_AHEAD_MAX: Duration = Duration::from_secs(300);

/// Checks that a swarm with these settings can get the certificates of a spec's routes.
pub fn check_wildcards(settings: &ClusterSpec, spec: &ServiceSpec) -> Result<(), ControlError> {
    let mut ordered = spec.routes.iter().filter(|route| !route.plain && route.certificate.is_none());
    let Some(Route { host, .. }) = ordered.find(|route| !settings.can_certify(&route.host)) else {
        return Ok(());
    };
    Err(ControlError::Precondition(format!(
        "service {} needs a wildcard certificate for {host}, which takes DNS-01: name its domain in skep swarm update --acme-dns, give the route a 'certificate', or list the names",
        spec.name
    )))
}

/// Refuses new content for a route's certificate that is not valid now. No rollback would bring the old one back.
pub fn refuse_invalid_certificates<'c>(
    spec: &ServiceSpec,
    new_content: impl Fn(&SecretReference) -> Option<&'c Content>,
    now: Timestamp,
) -> Result<(), ControlError> {
    for route in &spec.routes {
        if let Some(secret) = &route.certificate
            && let Some(content) = new_content(secret)
            && let Ok(leaf) = web::read(&content.0)
            && let Some(reason) = why_invalid(&leaf, now)
        {
            return Err(ControlError::Precondition(format!(
                "secret {} cannot be the certificate of {}: {reason}",
                secret.name,
                route.url()
            )));
        }
    }
    Ok(())
}

fn why_invalid(leaf: &web::Leaf, now: Timestamp) -> Option<&'static str> {
    if leaf.expires_at <= now {
        Some("it has expired")
    } else if leaf.valid_from > now.plus(ISSUER_CLOCK_AHEAD_MAX) {
        Some("it is not valid yet")
    } else {
        None
    }
}

/// Checks the secrets of a spec's routes, as far as `content` knows them.
pub fn check_secrets<'c>(
    spec: &ServiceSpec,
    content: impl Fn(&SecretReference) -> Option<&'c Content>,
) -> Result<(), ControlError> {
    for route in &spec.routes {
        let unfit = |secret: &SecretReference, what: &str, reason: String| {
            let text = format!("secret {} cannot be the {what} of {}: {reason}", secret.name, route.url());
            ControlError::Precondition(text)
        };
        if let Some(secret) = &route.basic_auth
            && let Some(users) = content(secret)
        {
            route_users(&String::from_utf8_lossy(&users.0))
                .map_err(|reason| unfit(secret, "basic_auth", reason))?;
        }
        if let Some(secret) = &route.certificate
            && let Some(bundle) = content(secret)
        {
            check_certifies(bundle, &route.host).map_err(|reason| unfit(secret, "certificate", reason))?;
        }
    }
    Ok(())
}

fn check_certifies(bundle: &Content, host: &str) -> Result<(), String> {
    let names = web::read(&bundle.0)?.names;
    if names.iter().any(|name| host_matches(name, host)) {
        return Ok(());
    }
    Err(format!("its subjectAltName has other DNS names: [{}]", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use skep_model::{ClusterId, FileTarget};

    use super::*;

    #[test]
    fn a_certificate_is_accepted_only_while_it_is_valid() {
        let day = |number: u32| Timestamp::from_nanos(0).plus(Duration::from_hours(24) * (20_000 + number));
        let cluster = ClusterId::new(1);
        let root = web::new_root(cluster, "", day(0)).unwrap();
        let bundle = Content(web::issue(cluster, &root, "shop.internal", day(10)).unwrap().into_bytes());
        let file = FileTarget { path: "tls".into(), uid: "0".into(), gid: "0".into(), mode: 0o444 };
        let certificate = Some(SecretReference { id: None, name: "tls".into(), version: 0, file });
        let routes = vec![Route { certificate, ..Route::at("shop.internal").unwrap() }];
        let spec = ServiceSpec { routes, ..ServiceSpec::default() };
        let check = |number| refuse_invalid_certificates(&spec, |_| Some(&bundle), day(number));
        assert!(check(5).unwrap_err().to_string().ends_with("it is not valid yet"));
        check(10).unwrap();
        assert!(check(2_000).unwrap_err().to_string().ends_with("it has expired"));
    }
}
