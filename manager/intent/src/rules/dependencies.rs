//! Warns of changes that break the connections between the services of a stack.

use skep_model::Service;
use skep_store::View;

use super::change::ServiceChange;
use crate::{Finding, FindingCode};

pub(super) fn findings(change: ServiceChange<'_>) -> Vec<Finding> {
    let (Some(old), Some(new)) = (change.old, change.new) else { return Vec::new() };
    let name = &new.spec.name;
    let mut findings = Vec::new();
    if old.spec.task.networks != new.spec.task.networks
        && let Some(text) = cut_off_dependant(change.before, old, new)
    {
        findings.push(Finding::new(FindingCode::CutOffDependant, name, text));
    }
    findings
}

/// A service that depends on this one gets its own new networks only afterwards.
fn cut_off_dependant(before: &View, old: &Service, new: &Service) -> Option<String> {
    let reaches = |client: &Service, server: &Service| {
        client
            .spec
            .task
            .networks
            .iter()
            .any(|own| server.spec.task.networks.iter().any(|theirs| theirs.target == own.target))
    };
    let is_cut_off = |other: &Service| {
        other.spec.depends_on.iter().any(|entry| entry.service == old.spec.name)
            && reaches(other, old)
            && !reaches(other, new)
    };
    let dependant = before.stack_services(old.spec.stack()?).into_iter().find(|other| is_cut_off(other))?;
    Some(format!(
        "The running tasks of {} will not reach it. To avoid that, remove the old network in a later deployment.",
        dependant.spec.name
    ))
}
