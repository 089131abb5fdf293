//! Which volumes are deleted with a stack, and who may ask for that.

use std::collections::BTreeSet;

use skep_intent::rules::is_of_removed_stack;
use skep_model::{Grant, NodeId, ServiceSpec, Volume, name_matches};
use skep_store::View;

use super::volumes::{overlap, pattern, patterns};

/// A request to delete the volumes of a stack's services.
#[derive(Clone, Copy, Debug)]
pub struct Disposal<'a> {
    pub stack: &'a str,
    /// The named volumes, which may be templates.
    pub names: &'a [String],
    /// The services, whose anonymous volumes are meant too.
    pub services: &'a [String],
    pub is_confined: bool,
}

/// A volume that such a request means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StackVolume {
    pub name: String,
    pub node: NodeId,
    /// Why it is not deleted.
    pub kept: Option<String>,
}

impl Disposal<'_> {
    /// The volumes on all nodes. `before_removal` counts the services as removed already.
    ///
    /// # Errors
    /// If the caller may not delete the stack's volumes.
    pub fn volumes(&self, view: &View, before_removal: bool) -> Result<Vec<StackVolume>, String> {
        let stack = self.stack;
        let mut marks = view.all_stack_access().filter(|it| name_matches(&it.stack, stack));
        if self.is_confined && !marks.any(|it| it.allows(&Grant::disposable())) {
            return Err(format!(
                "permission denied: the volumes of stack {stack} cannot be deleted, because it is not disposable. An admin \
                 for all stacks can allow it: skep stack allow {stack} --disposable"
            ));
        }
        let claims = view.access_of(stack).volumes;
        let may_delete = |name: &str| !self.is_confined || claims.iter().any(|own| overlap(own, name));
        let staying = || {
            view.services()
                .map(|it| &*it.spec)
                .filter(|it| !(before_removal && self.services.contains(&it.name)))
        };
        let mut found: Vec<StackVolume> = Vec::new();
        for (name, node, owner) in self.places(view, may_delete) {
            let uses = |spec: &&ServiceSpec| {
                owner == Some(&spec.name)
                    || patterns(spec).any(|own| !own.starts_with('*') && overlap(&own, name))
            };
            let is_bound = |spec: &&ServiceSpec| {
                view.volumes_named(name, Some(node))
                    .any(|it| it.service == spec.name && skep_plan::user_of(view, it).is_some())
            };
            let kept = match staying().find(|spec| uses(spec) || is_bound(spec)) {
                _ if owner.is_none() && !may_delete(name) => {
                    Some("it does not belong to the stack".to_owned())
                }
                None if owner.is_none() && is_of_removed_stack(view, stack, name, Some(node)) => Some(
                    "it has the data of another stack. To delete it anyway, use \"skep volume rm\""
                        .to_owned(),
                ),
                Some(user) if self.is_confined && user.stack() != Some(stack) => {
                    Some("another stack uses it".to_owned())
                }
                user => user.map(|user| format!("service {} uses it", user.name)),
            };
            match found.last_mut().filter(|last| last.name == *name && last.node == node) {
                Some(same) => same.kept = same.kept.take().or(kept),
                None => found.push(StackVolume { name: name.clone(), node, kept }),
            }
        }
        Ok(found)
    }

    /// Each volume's name and node, and its service if it is anonymous. Records know a new volume before its node reports it.
    fn places<'v>(
        &self,
        view: &'v View,
        may_delete: impl Fn(&str) -> bool,
    ) -> BTreeSet<(&'v String, NodeId, Option<&'v String>)> {
        let is_named = |record: &Volume| {
            let spec = ServiceSpec { name: record.service.clone(), ..ServiceSpec::default() };
            self.names.iter().any(|name| overlap(&pattern(&spec, name), &record.name))
        };
        let mut places = BTreeSet::new();
        for record in view.volumes().filter(|it| self.has_service(view, &it.service) && !it.is_given_up()) {
            if !record.target.is_empty() || is_named(record) {
                places.insert((
                    &record.name,
                    record.node,
                    (!record.target.is_empty()).then_some(&record.service),
                ));
            }
        }
        for node in view.nodes() {
            let named =
                node.description.volumes.iter().filter(|name| self.names.contains(name) && may_delete(name));
            places.extend(named.map(|name| (name, node.id, None)));
            for volume in node.description.data.iter().flat_map(|data| &data.volumes) {
                let owner = volume.owner.as_ref().filter(|owner| self.has_service(view, &owner.service));
                places.extend(owner.map(|owner| (&volume.name, node.id, Some(&owner.service))));
            }
        }
        places.retain(|(name, node, owner)| !is_left_behind(view, name, *node, owner.is_some()));
        // An anonymous volume that a user has renamed is meant to stay.
        let is_generated = |name: &str| name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
        places.retain(|(name, _, owner)| owner.is_none() || is_generated(name));
        places
    }

    /// For a confined caller, `a_b_db` is no service of `a` if there is or was a stack `a_b`.
    fn has_service(&self, view: &View, service: &String) -> bool {
        let starts = || service.match_indices('_').filter_map(|(at, _)| service.get(..at));
        let is_rival = |other: &str| {
            other.len() > self.stack.len() && (view.has_stack(other) || view.stack_access(other).is_some())
        };
        let is_own = || starts().any(|it| it == self.stack) && !starts().any(is_rival);
        self.services.contains(service) && (!self.is_confined || is_own())
    }
}

/// Whether the volume has data that its service went on without: an anonymous one that a mount has come to hide, or a named one on a
/// host that has come back after its data was given up.
fn is_left_behind(view: &View, name: &str, node: NodeId, is_anonymous: bool) -> bool {
    let mut records = view.data_records().filter(|record| record.name == name);
    if is_anonymous {
        return records.any(|record| record.is_left_behind());
    }
    let nodes = Vec::from_iter(records.map(|record| record.node));
    !nodes.is_empty() && !nodes.contains(&node)
}
