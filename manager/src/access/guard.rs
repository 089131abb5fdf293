//! Decides whether somebody without all rights may write a transaction.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{
    Change, Credential, Grant, Labels, Object, OperatorSettings, Role, STACK_LABEL, Service, ServiceSpec,
    StackAccess, Task,
};
use skep_store::{Scratch, View};

use super::{Call, Caller, images, settings, shared, volumes};

/// A refusal lists so many of a stack's needs.
const NEEDS_SHOWN: usize = 20;

/// What a stack uses beyond the default: each grant, with the service or network that needs it, and why if the grant's
/// kind does not say it.
#[derive(Debug, Default)]
pub(super) struct Needs {
    grants: BTreeMap<(String, Grant), Option<String>>,
    /// What no grant allows.
    never: Vec<String>,
}

impl Needs {
    pub(super) fn add(&mut self, user: &str, grants: impl IntoIterator<Item = Grant>) {
        self.grants.extend(grants.into_iter().map(|grant| ((user.to_owned(), grant), None)));
    }

    pub(super) fn add_with_reasons(&mut self, user: &str, grants: impl IntoIterator<Item = (Grant, String)>) {
        self.grants.extend(grants.into_iter().map(|(grant, why)| ((user.to_owned(), grant), Some(why))));
    }

    pub(super) fn refuse(&mut self, reason: String) {
        self.never.push(reason);
    }

    /// Names all that is missing at once, so that one round with an admin is enough.
    fn check(mut self, access: &StackAccess) -> Result<(), String> {
        if let Some(reason) = self.never.first() {
            return Err(format!("permission denied: {reason}"));
        }
        self.grants.retain(|(_, grant), _| !access.allows(grant));
        if self.grants.is_empty() {
            return Ok(());
        }
        let (stack, shown) = (&access.stack, || self.grants.iter().take(NEEDS_SHOWN));
        let line = |((user, grant), why): (&(String, Grant), &Option<String>)| {
            let why = why.as_ref().map(|why| format!(", which {why}")).unwrap_or_default();
            format!("  {user}: {}{why}\n", settings::describe(grant))
        };
        let lines: String = shown().map(line).collect();
        let flags: BTreeSet<String> = shown().map(|((_, grant), _)| grant.to_string()).collect();
        Err(format!(
            "permission denied: stack {stack} uses what an admin has not allowed it:\n{lines}Remove that, or ask an admin \
             for all stacks to run: skep stack allow {stack} {}",
            Vec::from_iter(flags).join(" ")
        ))
    }
}

/// The stack that owns an object. Only those with all rights can change the label that says so.
pub fn stack_of(object: &Object) -> Option<&str> {
    match object {
        Object::Service(own) => own.spec.stack(),
        Object::ServiceRelease(own) => own.spec.stack(),
        Object::Network(own) => labelled(&own.spec.labels),
        Object::Secret(own) => labelled(&own.spec.labels),
        Object::Config(own) => labelled(&own.spec.labels),
        Object::Stack(own) => Some(&own.spec.name),
        Object::StackRevision(own) => Some(&own.name),
        Object::StackAccess(own) => Some(&own.stack),
        _ => None,
    }
}

pub(super) fn labelled(labels: &Labels) -> Option<&str> {
    labels.get(STACK_LABEL).map(String::as_str)
}

/// Whether the name is the stack's to take: it begins with the stack's name, and not with that of a longer one.
pub(super) fn is_own_name(view: &View, stack: &str, name: &str) -> bool {
    let mut longer =
        name.match_indices('_').filter(|(at, _)| *at > stack.len()).filter_map(|(at, _)| name.get(..at));
    name.strip_prefix(stack).is_some_and(|rest| rest.starts_with('_'))
        && !longer.any(|other| holds_names(view, other))
}

/// Whether the names that begin with this stack's are reserved for it: while it exists, or an admin has prepared it with
/// grants. The volumes of a removed stack stay its own by their claims.
pub fn holds_names(view: &View, stack: &str) -> bool {
    view.has_stack(stack) || view.stack_access(stack).is_some_and(|access| !access.grants.is_empty())
}

/// Returns the changes that record what the stacks own afterwards.
pub(super) fn admit(before: &View, changes: &[Change], call: &Call) -> Result<Vec<Change>, String> {
    let mut stacks = BTreeMap::<String, ChangedObjects>::new();
    for change in changes {
        let old = before.get(change.key());
        let new = match change {
            Change::Create(object) | Change::Update(object) => Some(object),
            Change::Remove { .. } => None,
        };
        let Some(stack) = deployed(before, old.as_ref(), new, &call.caller)? else { continue };
        let touched = stacks.entry(stack.clone()).or_default();
        touched.runs_other_specs |= matches!(new, Some(Object::Service(_)));
        new.into_iter()
            .for_each(|new| shared::of_object(before, &stack, old.as_ref(), new, &mut touched.needs));
    }
    super::reservations::check(before, changes)?;
    let mut after = Scratch::new(before.clone());
    after.apply(changes.iter().filter(|_| !stacks.is_empty()).cloned());
    let (after, mut claims) = (after.view(), Vec::new());
    for (stack, ChangedObjects { mut needs, runs_other_specs }) in stacks {
        let mut access = StackAccess { delegated: true, ..before.access_of(&stack) };
        access.removed_revision = after.removed_revision(&stack);
        volumes::claim(before, &after, &mut access)?;
        // All of them: services of a stack share networks and volumes, so each is as powerful as the strongest.
        let services = if runs_other_specs { after.stack_services(&stack) } else { Vec::new() };
        for service in &services {
            shared::of_kept_exposure(&after, &stack, service, &mut needs);
        }
        of_specs(&after, &access, services.iter().map(|service| &*service.spec), &mut needs);
        shared::of_forward_auth(before, &after, &mut access, &mut needs);
        for service in services {
            needs.add(&service.spec.name, images::needed(before, &stack, &service.spec, call));
        }
        needs.check(&access)?;
        claims.extend(match before.stack_access(&stack) {
            None => Some(Change::Create(access.into())),
            Some(known) => (**known != access).then(|| Change::Update(access.into())),
        });
    }
    Ok(claims)
}

#[derive(Default)]
struct ChangedObjects {
    needs: Needs,
    runs_other_specs: bool,
}

fn of_specs<'s>(
    view: &View,
    access: &StackAccess,
    specs: impl IntoIterator<Item = &'s ServiceSpec>,
    needs: &mut Needs,
) {
    let with_options = volumes::with_options(view, access);

    for spec in specs {
        needs.add(&spec.name, spec.needed_grants());
        needs.add(&spec.name, volumes::needed(access, &with_options, spec));
        shared::of_spec(view, &access.stack, spec, needs);
    }
}

/// Whether the spec is within what its stack is allowed.
pub(super) fn check_specs<'s>(
    view: &View,
    stack: &str,
    specs: impl IntoIterator<Item = &'s ServiceSpec>,
) -> Result<(), String> {
    let (mut access, mut needs) = (view.access_of(stack), Needs::default());
    volumes::claim(view, view, &mut access)?;
    of_specs(view, &access, specs, &mut needs);
    needs.check(&access)
}

/// Whether somebody with the role deploy may get into this task. That is as good as deploying it.
///
/// # Errors
/// What the task or its stack has beyond the stack's grants.
pub fn check_inside(view: &View, task: &Task, caller: &Caller) -> Result<(), String> {
    let spec = view.task_spec(task);
    let Some((spec, stack)) = spec.and_then(|spec| Some((spec, spec.stack()?))) else {
        return Err(caller.lacks("a task that belongs to no stack", Role::Admin, None));
    };
    let others = view.stack_services(stack).into_iter().map(|service| &*service.spec);
    check_specs(view, stack, others.chain([&**spec]))
}

/// Whether the stack's services are within its grants. Those with the role deploy can then get into all of them.
pub fn is_within_grants(view: &View, stack: &str) -> bool {
    check_specs(view, stack, view.stack_services(stack).into_iter().map(|service| &*service.spec)).is_ok()
}

fn check_one_off(view: &View, spec: &ServiceSpec, caller: &Caller) -> Result<(), String> {
    let what = format!("running a command of service {}", spec.name);
    let stack = spec.stack().ok_or_else(|| caller.lacks(&what, Role::Admin, None))?;
    if caller.rights.role < Role::Deploy || !caller.rights.covers(Some(stack)) {
        return Err(caller.lacks(&what, Role::Deploy, Some(stack)));
    }
    check_specs(view, stack, view.stack_services(stack).into_iter().map(|service| &*service.spec))
}

/// Checks the role for one change. Returns the stack if the change deploys something in it.
fn deployed(
    view: &View,
    old: Option<&Object>,
    new: Option<&Object>,
    caller: &Caller,
) -> Result<Option<String>, String> {
    let Some(object) = old.or(new) else { return Ok(None) };
    // A step or run that is stopped counts as its service, with nothing changed.
    if let (Some(Object::Task(step)), Some(Object::Task(new))) = (old, new)
        && let Some(owner) = view.owner(step.service).filter(|_| !new.is_wanted())
    {
        let owner = Object::Service(owner.clone());
        return deployed(view, Some(&owner), Some(&owner), caller);
    }
    // A one-off command is as good as getting into a task of its service.
    if let (None, Object::Task(task)) = (old, object)
        && let Some(owner) = view.service(task.service.one_offs())
    {
        return check_one_off(view, &owner.spec, caller).map(|()| None);
    }
    let role = match (old, new, object) {
        (_, _, Object::Credential(credential)) => {
            return delegate(view, credential, old.is_none(), caller).map(|()| None);
        }
        (Some(Object::Service(old)), Some(Object::Service(new)), _) if is_operated(old, new) => Role::Operate,
        // A revision has the spec of its service, and a record is updated only to lift a time limit.
        (None, _, Object::ServiceRelease(_)) | (Some(_), Some(_), Object::StackRevision(_)) => Role::Operate,
        (_, _, Object::Service(_) | Object::Network(_) | Object::Secret(_) | Object::Config(_)) => {
            Role::Deploy
        }
        (_, _, Object::Stack(_) | Object::StackRevision(_)) => Role::Deploy,
        (_, Some(Object::StackAccess(new)), _) if only_keeps_revision(view, new) => Role::Deploy,
        _ => {
            return Err(caller.lacks(
                &format!("changing a {}", object.key().kind().word()),
                Role::Admin,
                None,
            ));
        }
    };
    let (stack, word) = (stack_of(object), object.key().kind().word());
    let what = shared::name_of(object).map_or_else(|| format!("a {word}"), |name| format!("{word} {name}"));
    if role == Role::Deploy && stack.is_none() {
        return Err(match old {
            None => format!(
                "permission denied: {what} must belong to a stack: put it in the stack file, or add --label {STACK_LABEL}=STACK"
            ),
            Some(_) => {
                caller.lacks(&format!("changing {what}, which belongs to no stack,"), Role::Admin, None)
            }
        });
    }
    if caller.rights.role < role || !caller.rights.covers(stack) {
        return Err(caller.lacks(&format!("changing {what}"), role, stack));
    }
    if new.is_some_and(|new| stack_of(new) != stack) {
        return Err(caller.lacks(&format!("moving {what} to another stack"), Role::Admin, None));
    }
    if let Some(Err(invalid)) = stack.filter(|_| old.is_none()).map(skep_model::validate_stack_name) {
        return Err(format!("permission denied: the stack of {what} is invalid: {invalid}"));
    }
    Ok(stack.filter(|_| role == Role::Deploy).map(str::to_owned))
}

fn only_keeps_revision(view: &View, new: &StackAccess) -> bool {
    *new == StackAccess { removed_revision: new.removed_revision, ..view.access_of(&new.stack) }
}

/// Whether the service is only scaled or restarted, or its update or job is steered.
fn is_operated(old: &Service, new: &Service) -> bool {
    let mut spec = OperatorSettings::of(&new.spec).apply(ServiceSpec::clone(&old.spec));
    if spec.mode.word() == new.spec.mode.word() {
        spec.mode = new.spec.mode;
    }
    spec == *new.spec && old.registry_login == new.registry_login
}

/// An admin of some stacks manages the users and tokens that have no more than the admin.
fn delegate(view: &View, credential: &Credential, is_new: bool, caller: &Caller) -> Result<(), String> {
    let is_within = credential.kind.joins_as().is_none() && caller.rights.include(&credential.rights);
    if caller.rights.role < Role::Admin || !is_within {
        return Err(caller.lacks(
            &format!("managing {} {}", credential.kind.word(), credential.name),
            Role::Admin,
            None,
        ));
    }
    let own_end = caller.credential.and_then(|id| view.credential(id)?.expires_at);
    if is_new && own_end.is_some_and(|own| credential.expires_at.is_none_or(|end| end > own)) {
        return Err(format!(
            "permission denied: {} must not outlast {}: set an earlier --expires",
            credential.name, caller.name
        ));
    }
    Ok(())
}
