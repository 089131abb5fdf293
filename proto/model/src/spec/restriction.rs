//! Combines the restrictions of two routes, so that neither a failed release nor a rollback opens a site.

use std::net::IpAddr;

use crate::{Route, address_range, host_matches};

impl Route {
    /// Whether it keeps some clients out.
    pub fn is_restricted(&self) -> bool {
        self.deny || self.internal || self.asks_for_credentials() || !self.allow.is_empty()
    }

    /// This route with the restrictions of both. Where they cannot be combined, as with two lists of users, or an address in
    /// place of another, those of `other` hold.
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
        if self.admits_other_addresses_than(other) {
            self.allow = narrowed(&other.allow, &self.allow);
        }
        self
    }

    /// Whether it admits clients whom `other` keeps out.
    pub fn is_more_open_than(&self, other: &Self) -> bool {
        if self.deny || (self.internal && !other.deny) {
            return false;
        }
        other.deny
            || other.internal
            || (other.basic_auth.is_some() && self.basic_auth.is_none())
            || (other.forward_auth.is_some() && self.forward_auth.is_none())
            || self.admits_other_addresses_than(other)
    }

    fn admits_other_addresses_than(&self, other: &Self) -> bool {
        !other.allow.is_empty()
            && (self.allow.is_empty() || self.allow.iter().any(|range| !is_within(range, &other.allow)))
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

/// The list, with each range reduced to the parts of it that the `former` list names. One that is apart from all of those stays: it
/// takes the place of an address that was dropped, and without both, their user would be locked out.
fn narrowed(list: &[String], former: &[String]) -> Vec<String> {
    let mut ranges: Vec<String> = Vec::new();
    for range in list {
        let mut parts =
            Vec::from_iter(former.iter().filter(|part| is_within(part, std::slice::from_ref(range))));
        if parts.is_empty() || is_within(range, former) {
            parts = vec![range];
        }
        parts.retain(|part| !ranges.contains(part));
        ranges.extend(parts.into_iter().cloned());
    }
    ranges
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
    fn lists_of_addresses_are_narrowed_but_a_replaced_address_is_admitted() {
        for (own, other, both, is_more_open) in [
            ("", "10.0.0.0/8", "10.0.0.0/8", true),
            ("10.0.0.0/8", "", "10.0.0.0/8", false),
            ("10.0.0.0/8 ::1", "10.1.0.0/16 192.0.2.1", "10.1.0.0/16 192.0.2.1", true),
            ("10.0.0.1 10.0.0.9", "10.0.0.2 10.0.0.9", "10.0.0.2 10.0.0.9", true),
            ("10.0.0.9", "10.0.0.2 10.0.0.9", "10.0.0.9", false),
            ("10.0.0.0/8 ::1", "0.0.0.0/0", "10.0.0.0/8", true),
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
