//! Deploys and removes the secrets and configs of stacks.

use std::collections::BTreeSet;

use skep_model::{
    Change, Content, ContentKey, ContentObject, ObjectKey, STACK_LABEL, Service, ServiceSpec, StackContent,
    StackSpec, Timestamp,
};
use skep_store::{Scratch, View};

use crate::contents::{ContentKind, new_content, referenced_versions, replace_content};

/// The result of a deployment for a stack's secrets or configs. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContentsDeployed {
    /// New ones.
    pub created: Vec<String>,
    /// Those with new content.
    pub updated: Vec<String>,
    /// Those that were removed because the files no longer name them.
    pub removed: Vec<String>,
}

/// Creates a stack's secrets or configs, or updates their content. Of the services that use them, only those
/// selected by `should_update` are updated here.
pub(super) fn deploy_contents<I: ContentKind>(
    scratch: &mut Scratch,
    ids: &[I],
    wanted: &[StackContent],
    now: Timestamp,
    should_update: impl Fn(&Service) -> bool,
) -> ContentsDeployed {
    let mut done = ContentsDeployed::default();
    for (id, StackContent { spec, content }) in ids.iter().zip(wanted) {
        let view = scratch.view();
        let Some(held) = I::named(&view, &spec.name) else {
            done.created.push(spec.name.clone());
            let held = new_content(*id, spec.clone(), content.clone(), now);
            scratch.apply([Change::Create(I::object(held))]);
            continue;
        };
        let next = ContentObject { spec: spec.clone(), ..ContentObject::clone(held) };
        // Whether the content is a template affects what tasks see, just as the content itself does.
        if held.content(held.latest()) == Some(content) && held.spec.templated == spec.templated {
            scratch.apply([Change::Update(I::object(next))]);
        } else {
            done.updated.push(spec.name.clone());
            scratch.apply(replace_content(&view, &next, content.clone(), now, &should_update));
        }
    }
    done
}

/// Removes the secrets or configs that the stack's files no longer name, unless a service needs them,
/// possibly for a rollback. Returns their names.
pub(super) fn prune_contents<I: ContentKind>(
    scratch: &mut Scratch,
    stack: &str,
    wanted: &[StackContent],
) -> Vec<String> {
    let view = scratch.view();
    let referenced = referenced_versions(&view);
    let mut names = Vec::new();
    let mut changes = Vec::new();
    for held in of_stack::<I>(&view, stack) {
        let kept = wanted.iter().any(|content| content.spec.name == held.spec.name);
        if !kept && !is_referenced(held, &referenced) {
            names.push(held.spec.name.clone());
            changes.push(removal(held));
        }
    }
    scratch.apply(changes);
    names
}

/// The names of the secrets or configs that are removed with a stack, and the changes that remove them. Those
/// that its file calls external stay, and so do those that a service outside the stack uses.
pub(super) fn unused_contents<I: ContentKind>(view: &View, stack: &str) -> (Vec<String>, Vec<Change>) {
    if view.is_removed_stack(stack) {
        return Default::default();
    }
    let external = view.stack_named(stack).map(|stored| externals(view, &stored.spec)).unwrap_or_default();
    let is_outside = |spec: &ServiceSpec| spec.labels.get(STACK_LABEL).map(String::as_str) != Some(stack);
    let outside = view.references().filter(|reference| reference.is_needed() && is_outside(reference.spec));
    let referenced: BTreeSet<ContentKey> = outside.flat_map(|reference| reference.spec.contents()).collect();
    of_stack::<I>(view, stack)
        .filter(|held| !is_referenced(held, &referenced) && !external.contains(&held.id.key()))
        .map(|held| (held.spec.name.clone(), removal(held)))
        .unzip()
}

/// The secrets and configs that the services of a file use, but that it does not create.
fn externals(view: &View, file: &StackSpec) -> BTreeSet<ObjectKey> {
    let declares =
        |contents: &[StackContent], name: &str| contents.iter().any(|content| content.spec.name == name);
    let mut keys = BTreeSet::new();
    for service in &file.services {
        for reference in &service.task.container.secrets {
            if !declares(&file.secrets, &reference.name)
                && let Some(secret) = view.secret_named(&reference.name)
            {
                keys.insert(secret.id.key());
            }
        }
        for reference in &service.task.container.configs {
            if !declares(&file.configs, &reference.name)
                && let Some(config) = view.config_named(&reference.name)
            {
                keys.insert(config.id.key());
            }
        }
    }
    keys
}

/// The stack's spec as it is recorded. Contents are left out, because they are stored only in the secrets and
/// configs.
pub(super) fn without_data(spec: &StackSpec) -> StackSpec {
    let mut spec = spec.clone();
    for held in spec.secrets.iter_mut().chain(&mut spec.configs) {
        held.content = Content::default();
    }
    spec
}

fn of_stack<'a, I: ContentKind>(view: &'a View, stack: &str) -> impl Iterator<Item = &'a ContentObject<I>> {
    let is_in_stack =
        move |held: &&ContentObject<I>| held.spec.labels.get(STACK_LABEL).map(String::as_str) == Some(stack);
    I::all(view).map(|held| &**held).filter(is_in_stack)
}

fn is_referenced<I: ContentKind>(held: &ContentObject<I>, referenced: &BTreeSet<ContentKey>) -> bool {
    held.versions.iter().any(|version| referenced.contains(&held.id.version(version.number)))
}

fn removal<I: ContentKind>(held: &ContentObject<I>) -> Change {
    Change::Remove { key: held.id.key(), version: held.meta.version }
}
