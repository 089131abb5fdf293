//! Finds the names in a project's files that lead to no data, although they are meant to.

use skep_model::{STACK_LABEL, ServiceId, ServiceSpec, StackSpec, VolumeMount, template};
use skep_plan::user_of;
use skep_store::View;

use super::request::ProjectState;
use super::stored_data::records;
use crate::rules::runs_same_command;
use crate::{Finding, FindingCode};

/// The external volumes that a service gets anew, and that no node has. Its node would create an empty one.
pub(super) fn missing_volumes(view: &View, stack: &StackSpec) -> Vec<Finding> {
    let mut findings = Vec::new();
    for spec in &stack.services {
        let is_missing = |VolumeMount { name, labels, .. }: &&VolumeMount| {
            let mut deployed =
                view.service_named(&spec.name).into_iter().flat_map(|known| known.spec.named_volumes());
            !labels.contains_key(STACK_LABEL)
                && !template::is_template(name)
                && deployed.all(|(_, volume)| volume.name != *name)
                && view.volumes_named(name, None).next().is_none()
                && !view.nodes().any(|node| node.has_volume(name))
        };
        for VolumeMount { name, .. } in spec.named_volumes().map(|(_, volume)| volume).filter(is_missing) {
            let text = format!(
                "No node has its external volume {name}, so it would start on an empty one. Correct the name, or first run \"skep \
                 volume create {name}\"."
            );
            findings.push(Finding::new(FindingCode::MissingVolume, &spec.name, text));
        }
    }
    findings
}

/// A service that still runs on a directory under its former path. To the other rules, the two paths are two places.
pub(super) fn followed_writers(state: &ProjectState<'_>, services: &[ServiceSpec]) -> Vec<Finding> {
    if state.project.nodes.followed.is_empty() {
        return Vec::new();
    }
    let finding = |spec: &ServiceSpec| {
        let mounts = &spec.task.container.mounts;
        if state.deployed.get(&spec.name).is_some_and(|old| old.task.container.mounts == *mounts) {
            return None;
        }
        let reached = records(state.view)
            .filter(|record| state.project.followers_of(record).any(|name| name == spec.name));
        let other = reached.filter_map(|record| user_of(state.view, record)).map(|other| &other.spec).find(
            |other| {
                other.stack() != Some(&state.stack)
                    && !other.mode.is_job()
                    && other.has_same_repository(spec)
                    && runs_same_command(other, spec)
            },
        )?;
        let text = format!(
            "It would run the same program on the same directory as {}, which has it under another path. That corrupts a database. \
             If you have renamed the project's directory, add --name with the stack's former name.",
            other.name
        );
        Some(Finding::new(FindingCode::SecondWriter, &spec.name, text))
    };
    services.iter().filter_map(finding).collect()
}

/// A `name` that is added to the file makes another stack, with other volumes. So does a renamed directory.
pub(super) fn renamed_stack(state: &ProjectState<'_>, services: &[ServiceSpec]) -> Vec<Finding> {
    let (view, stack) = (state.view, &state.stack);
    let (Some(former), true) = (&state.project.default_stack, state.deployed.is_empty()) else {
        return Vec::new();
    };
    let finding = |spec: &ServiceSpec| {
        let former_name = format!("{former}{}", spec.name.strip_prefix(stack)?);
        let mut theirs =
            records(view).filter(|record| record.service == former_name && !record.is_left_behind());
        let left = theirs.find(|record| {
            spec.mount_of(ServiceId::new(0), record).is_none()
                && state.project.followers_of(record).all(|name| name != spec.name)
        })?;
        let text = format!(
            "The project was deployed as {former}. As {stack}, it would start without the data in {}. To keep the stack and its \
             data, add --name {former}, or set COMPOSE_PROJECT_NAME={former} in .env.",
            left.place()
        );
        let is_new = records(view).all(|record| record.service != spec.name);
        is_new.then(|| Finding::new(FindingCode::LostData, &spec.name, text))
    };
    services.iter().filter_map(finding).collect()
}
