//! Makes the entries of the audit log.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Alerting, AuditClass, AuditEntry, AuditResult, Change, Meta, Node, Object, Rights, Timestamp, UnlockKey,
    limits,
};
use skep_store::View;

use super::{Call, Caller, stack_of};

use super::join_tokens::known_join_token;

/// Time between two entries for refused joins with one token.
const REFUSED_JOIN_PAUSE: Duration = Duration::from_secs(600);

pub(super) fn entry(
    call: &Call,
    result: AuditResult,
    detail: &str,
    at: Timestamp,
    random: u64,
) -> AuditEntry {
    AuditEntry {
        id: result.class().id(at, random),
        meta: Meta::default(),
        user: cut(&call.caller.name),
        source: cut(&call.caller.source),
        manager: call.manager.clone(),
        action: call.action.into(),
        target: cut(&call.target),
        stack: cut(&call.stack),
        result,
        detail: cut(detail),
    }
}

pub(crate) fn of_change(
    view: &View,
    call: &Call,
    changes: &[Change],
    at: Timestamp,
    random: u64,
) -> AuditEntry {
    let (mut detail, mut first, mut stacks) = (String::new(), None, BTreeSet::new());
    for change in changes {
        if let Change::Create(Object::StackAccess(new)) | Change::Update(Object::StackAccess(new)) = change
            && new.removed_revision != view.removed_revision(&new.stack)
        {
            continue;
        }
        // The arguments of a command may hold a password.
        if let Change::Create(Object::ServiceRelease(new)) = change
            && view.is_one_off(new.service)
        {
            let container = &new.spec.task.container;
            detail.extend(container.entrypoint.first().or(container.command.first()).cloned());
        }
        let before = view.get(change.key());
        let (verb, object) = match (change, &before) {
            (Change::Create(object), _) => ("created", object),
            (Change::Update(Object::Network(network)), Some(object)) if network.removing => {
                ("removed", object)
            }
            (Change::Update(object), _) => ("updated", object),
            (Change::Remove { .. }, Some(object)) => ("removed", object),
            (Change::Remove { .. }, None) => continue,
        };
        match object {
            Object::Credential(credential) => stacks.extend(credential.rights.stacks.iter().cloned()),
            other => stacks.extend(stack_of(other).map(str::to_owned)),
        }
        let Some((noun, name)) = named(object).filter(|_| detail.len() <= limits::AUDIT_TEXT_BYTES_MAX)
        else {
            continue;
        };
        first.get_or_insert_with(|| name.to_owned());
        let separator = if detail.is_empty() { "" } else { "; " };
        let what = if verb == "removed" { None } else { difference(before.as_ref(), object) };
        detail += &format!(
            "{separator}{verb} {noun} {name}{}",
            what.map(|it| format!(" ({it})")).unwrap_or_default()
        );
    }
    let mut entry = entry(call, AuditResult::Changed, &detail, at, random);
    if entry.target.is_empty() {
        entry.target = first.unwrap_or_default();
    }
    if let Some(stack) = stacks.pop_first().filter(|_| stacks.is_empty() && entry.stack.is_empty()) {
        entry.stack = cut(&stack);
    }
    entry
}

/// The change that records a new node.
pub(crate) fn joined(node: &Node, token: &str, source: &str, at: Timestamp) -> Change {
    let call = join_call(token, source, &node.description.hostname);
    let detail = format!("created node {} ({})", node.id, node.role);
    let entry = entry(&call, AuditResult::Changed, &detail, at, node.id.value() as u64);
    Change::Create(entry.into())
}

/// The change that records a join with a token that is not valid; none if this token has had one lately. Anybody can
/// cause it, so all unknown tokens count as one.
pub(crate) fn refused_join(
    view: &View,
    token: &str,
    hostname: &str,
    source: &str,
    at: Timestamp,
    random: u64,
) -> Option<Change> {
    let (token, reason) = match known_join_token(view, token) {
        Some(known) if known.has_expired(at) => (known.name.as_str(), "the join token has expired"),
        Some(known) => (known.name.as_str(), "the join token is used up"),
        None => ("(unknown)", "the join token is not valid: it may have been rotated or removed"),
    };
    let call = join_call(token, source, hostname);
    let refusals = view.audit(AuditClass::Refusal).rev();
    let mut recent = refusals.take_while(|entry| at.since(entry.meta.created_at) < REFUSED_JOIN_PAUSE);
    let is_due = !recent.any(|entry| entry.action == call.action && entry.user == token);
    is_due.then(|| Change::Create(entry(&call, AuditResult::Denied, reason, at, random).into()))
}

fn join_call(token: &str, source: &str, hostname: &str) -> Call {
    let caller =
        Caller { name: token.into(), source: source.into(), credential: None, rights: Rights::default() };
    let mut call = Call::new(caller, String::new(), "swarm join");
    hostname.clone_into(&mut call.target);
    call
}

/// Names the user in the revision that a deployment or rollback makes.
pub(super) fn sign_revisions(changes: &mut [Change], user: &str) {
    let newest = changes.iter_mut().filter_map(|change| match change {
        Change::Create(Object::StackRevision(record)) => Some(record),
        _ => None,
    });
    if let Some(record) = newest.max_by_key(|record| record.revision) {
        Arc::make_mut(record).user = cut(user);
    }
}

/// What users call the object; none for those that only go with another one.
fn named(object: &Object) -> Option<(&'static str, &str)> {
    let name = match object {
        Object::Service(own) => &own.spec.name,
        Object::Network(own) => &own.spec.name,
        Object::Secret(own) => &own.spec.name,
        Object::Config(own) => &own.spec.name,
        Object::Node(own) => &own.description.hostname,
        Object::BackupTarget(own) => &own.name,
        Object::Certificate(own) => &own.name,
        Object::VolumeGroup(own) => return Some(("volume", &own.volumes.first()?.name)),
        Object::Credential(own) => return Some((own.kind.word(), &own.name)),
        Object::StackAccess(own) => return Some(("grants of", &own.stack)),
        Object::Cluster(_) => return Some(("swarm", "settings")),
        Object::Alerting(_) => return Some(("settings of", "alerts")),
        _ => return None,
    };
    Some((object.key().kind().word(), name))
}

/// What an auditor wants to know of a change, and cannot be secret.
fn difference(before: Option<&Object>, after: &Object) -> Option<String> {
    let changed = |what: &str, old: String, new: String| (old != new).then(|| format!("{what} {new}"));
    let parts: Vec<Option<String>> = match (before, after) {
        (None, Object::Credential(new)) => {
            vec![Some(
                new.kind
                    .joins_as()
                    .map_or_else(|| new.rights.to_string(), |role| format!("to join as {role}")),
            )]
        }
        (_, Object::StackAccess(new)) => {
            let old = if let Some(Object::StackAccess(old)) = before { &old.grants[..] } else { &[] };
            let added = new.grants.iter().filter(|it| !old.contains(it)).map(|it| format!("allowed {it}"));
            let removed = old.iter().filter(|it| !new.grants.contains(it)).map(|it| format!("revoked {it}"));
            added.chain(removed).map(Some).collect()
        }
        (Some(Object::Service(old)), Object::Service(new)) => {
            let [old_image, new_image] = [old, new].map(|it| {
                let image = &it.spec.task.container.image;
                image.get(..image.find('@').map_or(image.len(), |at| at + 20)).unwrap_or(image).to_owned()
            });
            let [old_count, new_count] =
                [old, new].map(|it| it.spec.mode.replicas().unwrap_or_default().to_string());
            let is_restart = old.spec.task.force_update != new.spec.task.force_update;
            vec![
                changed("image", old_image, new_image),
                changed("replicas", old_count, new_count),
                is_restart.then(|| "restart".into()),
            ]
        }
        (Some(Object::Node(old)), Object::Node(new)) => vec![
            changed("role", old.spec.role.to_string(), new.spec.role.to_string()),
            changed("availability", old.spec.availability.to_string(), new.spec.availability.to_string()),
        ],
        (Some(Object::Cluster(old)), Object::Cluster(new)) => vec![
            (old.join_tokens.worker != new.join_tokens.worker).then(|| "new worker join token".into()),
            (old.join_tokens.manager != new.join_tokens.manager).then(|| "new manager join token".into()),
            (old.unlock_key != new.unlock_key).then(|| {
                if new.unlock_key == UnlockKey::default() { "autolock off" } else { "new unlock key" }.into()
            }),
            (old.root_rotation != new.root_rotation).then(|| "root CA rotation".into()),
            (old.spec.acme_dns != new.spec.acme_dns).then(|| "DNS providers".into()),
            (old.spec.acme_eab != new.spec.acme_eab).then(|| "external account binding".into()),
            new.quotas.iter().find(|it| !old.quotas.contains(it)).map(|it| format!("set {it}")),
            old.quotas.iter().find(|it| !new.quotas.contains(it)).map(|it| format!("removed {it}")),
        ],
        (Some(Object::Alerting(old)), Object::Alerting(new)) => of_alerting(old, new),
        (None, Object::Alerting(new)) => of_alerting(&Alerting::new(new.id), new),
        _ => Vec::new(),
    };
    Some(parts.into_iter().flatten().collect::<Vec<_>>().join(", ")).filter(|text| !text.is_empty())
}

fn of_alerting(old: &Alerting, new: &Alerting) -> Vec<Option<String>> {
    let set = new
        .receivers
        .iter()
        .filter(|it| !old.receivers.contains(it))
        .map(|it| format!("set receiver {}", it.name));
    let removed = old.receivers.iter().filter(|it| new.receiver(&it.name).is_none());
    let place =
        |it: &skep_model::Silence| if it.place.is_empty() { "all".to_owned() } else { it.place.clone() };
    let silenced = new.silences.iter().filter(|it| !old.silences.contains(it));
    let ended = old.silences.iter().filter(|it| new.silences.iter().all(|own| own.place != it.place));
    set.chain(removed.map(|it| format!("removed receiver {}", it.name)))
        .chain(silenced.map(|it| format!("silenced {}", place(it))))
        .chain(ended.map(|it| format!("no longer silenced {}", place(it))))
        .map(Some)
        .collect()
}

/// A caller chooses some of these texts. They must not forge lines in a log, or fill it.
fn cut(text: &str) -> String {
    let kept = text.get(..text.floor_char_boundary(limits::AUDIT_TEXT_BYTES_MAX)).unwrap_or_default();
    kept.replace(char::is_control, " ") + if kept.len() < text.len() { "..." } else { "" }
}
