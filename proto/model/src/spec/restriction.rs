//! Combines the restrictions of two routes, so that neither a failed release nor a rollback opens a site.

use std::net::IpAddr;

use crate::{Route, address_range, host_matches};

impl Route {
    /// Whether it keeps some clients out.
    pub fn is_restricted(&self) -> bool {
        self.deny || self.internal || self.asks_for_credentials() || !self.allow.is_empty()
    }

    /// This route with the restrictions of both. Where they cannot be combined, as with two lists of users, or lists of
    /// addresses that have none in common, those of `other` hold.
    #[must_use]
    pub fn restricted_by(mut self, other: &Self) -> Self {
        if self.deny || (self.internal && !other.deny) {
            return self;
        }
        if other.deny || other.internal {
            return Self { host: self.host, path: self.path, ..other.clone() };
        }
        self.basic_auth = other.basic_auth.clone().or(self.basic_auth);
        self.forward_auth = other.forward_auth.clone().or(self.forward_auth);
        if !other.allow.is_empty() {
            let common = common_ranges(&self.allow, &other.allow);
            self.allow = if common.is_empty() { other.allow.clone() } else { common };
        }
        self
    }

    /// Whether it admits clients whom `other` keeps out.
    pub fn is_more_open_than(&self, other: &Self) -> bool {
        if self.deny || (self.internal && !other.deny) {
            return false;
        }
        let admits_other_addresses = !other.allow.is_empty()
            && (self.allow.is_empty() || self.allow.iter().any(|range| !is_within(range, &other.allow)));
        other.deny
            || other.internal
            || (other.basic_auth.is_some() && self.basic_auth.is_none())
            || (other.forward_auth.is_some() && self.forward_auth.is_none())
            || admits_other_addresses
    }

    pub fn has_same_name(&self, other: &Self) -> bool {
        self.host == other.host && self.path == other.path
    }

    /// The one of `routes` that a request for this route's URL would take: an exact name before a wildcard, and the
    /// longest path.
    pub fn covering<'r>(&self, routes: impl IntoIterator<Item = &'r Self>) -> Option<&'r Self> {
        let covers = |other: &&Self| host_matches(&other.host, &self.host) && other.covers(&self.path);
        routes.into_iter().filter(covers).max_by_key(|other| (other.host == self.host, other.path.len()))
    }
}

/// The addresses that are in both lists. Two ranges are either apart, or one contains the other.
fn common_ranges(one: &[String], other: &[String]) -> Vec<String> {
    let mut common: Vec<String> = one.iter().filter(|range| is_within(range, other)).cloned().collect();
    for range in other {
        if is_within(range, one) && !is_within(range, &common) {
            common.push(range.clone());
        }
    }
    common
}

fn is_within(range: &str, list: &[String]) -> bool {
    let Some((address, bits)) = address_range(range) else { return false };
    list.iter().filter_map(|outer| address_range(outer)).any(|(outer, outer_bits)| {
        let equal_bits = match (address, outer) {
            (IpAddr::V4(one), IpAddr::V4(other)) => (one.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(one), IpAddr::V6(other)) => (one.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        outer_bits <= bits && equal_bits >= outer_bits.into()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn allowing(list: &str) -> Route {
        Route { allow: list.split_whitespace().map(str::to_owned).collect(), ..Route::default() }
    }

    #[test]
    fn only_the_addresses_of_both_lists_are_admitted() {
        for (own, other, both, is_more_open) in [
            ("", "10.0.0.0/8", "10.0.0.0/8", true),
            ("10.0.0.0/8", "", "10.0.0.0/8", false),
            ("10.0.0.0/8 ::1", "10.1.0.0/16 192.0.2.1", "10.1.0.0/16", true),
            ("10.1.2.3 fd00::/16", "10.0.0.0/8 fd00::/8", "10.1.2.3 fd00::/16", false),
            ("10.0.0.0/8", "10.0.0.0/8", "10.0.0.0/8", false),
            ("::/0", "0.0.0.0/0", "0.0.0.0/0", true),
        ] {
            assert_eq!(allowing(own).restricted_by(&allowing(other)), allowing(both), "{own} and {other}");
            assert_eq!(allowing(own).is_more_open_than(&allowing(other)), is_more_open, "{own} and {other}");
        }
    }

    #[test]
    fn a_route_that_gets_denied_is_still_valid() {
        let open = Route { port: 80, compress: true, ..Route::at("shop.test/admin/users").unwrap() };
        let closed = open.restricted_by(&Route { deny: true, ..Route::at("shop.test/admin").unwrap() });
        assert_eq!((closed.deny, closed.path.as_str()), (true, "/admin/users"));
        assert_eq!(crate::check_route(&closed), Ok(()));
    }
}
