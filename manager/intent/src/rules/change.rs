//! Applies the rules to each service that a decision changes.

use std::cell::LazyCell;

use skep_model::{Service, ServiceId, ServiceSpec, Volume};
use skep_store::View;

use super::left_data::{self, Records};
use super::writers::{self, Writers};
use super::{conversions, dependencies, imports, jobs, replica_limit, routes, settings};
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
    has_followed: &dyn Fn(&Volume) -> bool,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    let writers = LazyCell::new(|| Writers::of(after));
    let records = LazyCell::new(|| Records::of(before, has_followed));
    for id in changed {
        let [old, new] = [before, after]
            .map(|view| view.service(*id).map(AsRef::as_ref).filter(|service| is_lasting(service)));
        let change = ServiceChange { before, after, old, new, declared };
        findings.extend(writers::findings(change, || &writers));
        findings.extend(routes::findings(change));
        findings.extend(dependencies::findings(change));
        findings.extend(imports::finding(change, || &records));
        findings.extend(conversions::finding(change));
        findings.extend(replica_limit::finding(change, || &records));
        findings.extend(jobs::finding(change));
        findings.extend(settings::findings(change));
        findings.extend(left_data::findings(change, || &records));
    }
    findings.sort_by(|one, other| one.subject.cmp(&other.subject));
    findings
}

pub(super) fn is_lasting(service: &Service) -> bool {
    service.pruned.is_none()
}

impl ServiceChange<'_> {
    /// Whether the stack's last file had this service, and the request's file does not.
    pub(super) fn drops(&self, other: &Service) -> bool {
        let last = other.spec.stack().and_then(|stack| self.before.stack_named(stack));
        last.zip(self.declared).is_some_and(|(last, declared)| {
            let name = other.spec.name.as_str();
            last.spec.services.iter().any(|listed| listed.name == name) && !declared.contains(&name)
        })
    }
}

pub(crate) fn runs_same_command(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    let (one, other) = (&one.task.container, &other.task.container);
    one.entrypoint.iter().chain(&one.command).eq(other.entrypoint.iter().chain(&other.command))
}
