//! Applies the rules to each service that a decision changes.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use skep_model::{Service, ServiceId};
use skep_store::View;

use super::writers::{self, Writers};
use super::{dependencies, left_data, routes, settings};
use crate::Finding;

/// What a decision does to one service. A service that is pruned counts as removed.
#[derive(Clone, Copy)]
pub(super) struct ServiceChange<'a> {
    pub(super) before: &'a View,
    pub(super) after: &'a View,
    pub(super) old: Option<&'a Service>,
    pub(super) new: Option<&'a Service>,
    /// The names of the services in the request's file, if it has one.
    pub(super) declared: Option<&'a [&'a str]>,
}

pub(crate) fn findings(
    before: &View,
    after: &View,
    changed: &[ServiceId],
    declared: Option<&[&str]>,
) -> Vec<Finding> {
    let (mut findings, mut with_other_data) = (Vec::new(), BTreeSet::new());
    let writers = LazyCell::new(|| Writers::of(after));
    for id in changed {
        let [old, new] = [before, after]
            .map(|view| view.service(*id).map(AsRef::as_ref).filter(|service| is_lasting(service)));
        let change = ServiceChange { before, after, old, new, declared };
        findings.extend(writers::findings(change, || &writers));
        findings.extend(routes::findings(change));
        findings.extend(dependencies::findings(change));
        findings.extend(settings::findings(change));
        with_other_data.extend(left_data::concerned(change));
    }
    findings.extend(left_data::findings(before, after, &with_other_data));
    findings.sort_by(|one, other| one.subject.cmp(&other.subject));
    findings
}

pub(super) fn is_lasting(service: &Service) -> bool {
    service.pruned.is_none()
}
