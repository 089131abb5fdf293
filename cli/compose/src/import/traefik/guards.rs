//! Combines the settings by which routes refuse requests.

use std::net::IpAddr;

use skep_model::{RateLimit, Route, address_range};

/// Makes `route` refuse what `other` refuses, too.
///
/// # Errors
/// If one route cannot do that.
pub(super) fn tighten(route: &mut Route, other: &Route) -> Result<(), &'static str> {
    let is_redirected = other.redirect_patterns.iter().any(|it| !route.redirect_patterns.contains(it));
    if route.forwards() && (is_redirected || !other.forwards()) {
        return Err("a route cannot redirect only some of its requests");
    }
    route.allow =
        common_ranges(&route.allow, &other.allow).ok_or("no address is in all of its allow lists")?;
    route.basic_auth = one(&route.basic_auth, &other.basic_auth).ok_or("a route has only one basic_auth")?;
    route.forward_auth =
        one(&route.forward_auth, &other.forward_auth).ok_or("a route has only one forward_auth")?;
    route.rate_limit = route.rate_limit.into_iter().chain(other.rate_limit).reduce(stricter_limit);
    if route.forwards() {
        route.max_body =
            [route.max_body, other.max_body].into_iter().filter(|max| *max > 0).min().unwrap_or(0);
    }
    Ok(())
}

/// Whether `route` refuses all that `other` refuses.
pub(super) fn is_as_strict(route: &Route, other: &Route) -> bool {
    let mut tightened = route.clone();
    tighten(&mut tightened, other).is_ok() && tightened == *route
}

/// The ranges that are in both lists; none if no address is. An empty list stands for all addresses.
pub(super) fn common_ranges(first: &[String], second: &[String]) -> Option<Vec<String>> {
    if first.is_empty() || second.is_empty() {
        return Some([first, second].concat());
    }
    let mut common = Vec::new();
    for range in first {
        if second.iter().any(|outer| contains(outer, range)) {
            common.push(range.clone());
        } else {
            common.extend(second.iter().filter(|inner| contains(range, inner)).cloned());
        }
    }
    (!common.is_empty()).then_some(common)
}

fn contains(outer: &str, inner: &str) -> bool {
    let (Some((outer, length)), Some((inner, inner_length))) = (address_range(outer), address_range(inner))
    else {
        return false;
    };
    let same_bits = match (outer, inner) {
        (IpAddr::V4(outer), IpAddr::V4(inner)) => (outer.to_bits() ^ inner.to_bits()).leading_zeros(),
        (IpAddr::V6(outer), IpAddr::V6(inner)) => (outer.to_bits() ^ inner.to_bits()).leading_zeros(),
        _ => return false,
    };
    length <= inner_length && same_bits >= length.into()
}

/// None if there are two that differ.
fn one<T: Clone + PartialEq>(first: &Option<T>, second: &Option<T>) -> Option<Option<T>> {
    (first.is_none() || second.is_none() || first == second).then(|| first.clone().or_else(|| second.clone()))
}

fn stricter_limit(first: RateLimit, second: RateLimit) -> RateLimit {
    let interval = |limit: RateLimit| limit.period.checked_div(limit.requests);
    let slower = if interval(second) > interval(first) { second } else { first };
    RateLimit { burst: first.burst.min(second.burst), ..slower }
}
