//! Who owns a volume.
//!
//! A name proves nothing: `a_b` with the key `c` gives the same one as `a` with `b_c`, and data outlives stacks. So a stack
//! claims a name when it is the first to use it, and the claim is stored.

use skep_model::template::{self, Term};
use skep_model::{Grant, GrantKind, ServiceSpec, StackAccess, limits};
use skep_store::View;

use super::guard::is_own_name;

/// A volume's name with `*` in place of all that differs between tasks.
pub(super) fn pattern(spec: &ServiceSpec, name: &str) -> String {
    let value = |term: &Term<'_>| {
        Some(match term {
            Term::Field(".Service.Name") => spec.name.clone(),
            Term::Field(".Task.Name") => format!("{}.*", spec.name),
            _ => "*".to_owned(),
        })
    };
    let text = template::expand(name, &value).unwrap_or_else(|_| "*".to_owned());
    match (text.split_once('*'), text.rsplit_once('*')) {
        (Some((start, _)), Some((_, end))) => format!("{start}*{end}"),
        _ => text,
    }
}

pub(super) fn patterns(spec: &ServiceSpec) -> impl Iterator<Item = String> {
    spec.named_volumes().map(|(_, volume)| pattern(spec, &volume.name))
}

/// Whether some name fits both.
pub(super) fn overlap(one: &str, other: &str) -> bool {
    match (one.split_once('*'), other.split_once('*')) {
        (None, None) => one == other,
        (Some((start, end)), None) => other.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        (None, Some(_)) => overlap(other, one),
        (Some((start, end)), Some((other_start, other_end))) => {
            (start.starts_with(other_start) || other_start.starts_with(start))
                && (end.ends_with(other_end) || other_end.ends_with(end))
        }
    }
}

/// The specs that the services have, and those that a rollback returns to.
fn specs(view: &View) -> impl Iterator<Item = &ServiceSpec> {
    view.services().flat_map(|it| [Some(&*it.spec), it.previous_spec.as_deref()]).flatten()
}

/// Adds the names that the stack uses before or after a change, as far as they can be nobody else's.
pub(super) fn claim(before: &View, after: &View, access: &mut StackAccess) -> Result<(), String> {
    let stack = access.stack.clone();
    let used = |view: &View| -> Vec<String> {
        view.stack_services(&stack).into_iter().flat_map(|it| patterns(&it.spec)).collect()
    };
    let had = used(before);
    let mut wanted: Vec<String> = had.iter().cloned().chain(used(after)).collect();
    wanted.sort();
    wanted.dedup();
    wanted.retain(|name| access.volumes.binary_search(name).is_err() && is_own_name(after, &stack, name));
    if wanted.is_empty() {
        return Ok(());
    }
    let near =
        |name: &String| name.starts_with(&stack) || name.split_once('*').is_some_and(|it| !it.0.is_empty());
    let of_others = specs(before).filter(|spec| spec.stack() != Some(&stack)).flat_map(patterns);
    let claimed = before
        .all_stack_access()
        .filter(|other| other.stack != stack)
        .flat_map(|other| other.volumes.clone());
    let taken: Vec<String> = of_others.chain(claimed).filter(near).collect();
    let reported = before.nodes().flat_map(|node| &node.description.volumes);
    let is_own = |name: &&String| access.volumes.iter().chain(&had).any(|own| overlap(own, name));
    let mut strays: Vec<&String> =
        reported.chain(before.volumes().map(|it| &it.name)).filter(|it| near(it)).collect();
    strays.retain(|name| !is_own(name));
    wanted.retain(|name| !taken.iter().chain(strays.iter().copied()).any(|other| overlap(name, other)));
    let with_options = with_options(before, access);
    wanted.retain(|name| !with_options.iter().any(|other| overlap(name, other)));
    access.volumes.extend(wanted);
    access.volumes.sort();
    match access.volumes.len() <= limits::OWNED_VOLUMES_MAX {
        true => Ok(()),
        false => Err(format!(
            "permission denied: stack {stack} has used more than {} volume names",
            limits::OWNED_VOLUMES_MAX
        )),
    }
}

/// The stack's volumes that have options which it is not allowed. They stay on the node when a spec no longer has them.
pub(super) fn with_options(view: &View, access: &StackAccess) -> Vec<String> {
    if access.allows(&Grant::new(GrantKind::Setting, "driver_opts")) {
        return Vec::new();
    }
    let services = view.stack_services(&access.stack);
    let specs = services.iter().flat_map(|it| [Some(&*it.spec), it.previous_spec.as_deref()]).flatten();
    let volumes = specs.flat_map(|spec| spec.named_volumes().map(move |(_, volume)| (spec, volume)));
    let with_options = volumes.filter(|(_, volume)| !volume.options.is_empty());
    with_options.map(|(spec, volume)| pattern(spec, &volume.name)).collect()
}

pub(super) fn needed(access: &StackAccess, with_options: &[String], spec: &ServiceSpec) -> Vec<Grant> {
    // A spec that has options itself needs that grant anyway.
    let has_options = spec.named_volumes().any(|(_, volume)| !volume.options.is_empty());
    let is_owned = |name: &String| {
        access.volumes.binary_search(name).is_ok()
            && (has_options || !with_options.iter().any(|other| overlap(name, other)))
    };
    let policies = spec
        .volume_policies
        .iter()
        .filter(|policy| !policy.is_for_all_data())
        .map(|policy| pattern(spec, &policy.volume));
    let foreign = patterns(spec).chain(policies).filter(|name| !is_owned(name));
    // A grant has its `*` at the end.
    foreign
        .map(|name| Grant::new(GrantKind::Volume, name.split_inclusive('*').next().unwrap_or_default()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_stand_for_any_text() {
        let spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        assert_eq!(pattern(&spec, "{{.Service.Name}}-{{.Task.Slot}}x{{.Node.ID}}.d"), "shop_db-*.d");
        assert_eq!(pattern(&spec, "{{index .Service.Labels \"a\"}}"), "*");
        assert!(overlap("a_*", "a_1") && overlap("a_b*", "a_*c") && overlap("a_1", "a_*1"));
        assert!(!overlap("a_*x", "a_1") && !overlap("a_b*", "a_c*") && !overlap("a*a", "a"));
    }
}
