//! Applies replicated transactions to the tables, on every replica. This is deterministic: the same tables,
//! index, time and transaction give the same result everywhere.

use std::sync::Arc;

use skep_model::{AuditClass, Change, Meta, NodeId, Object, ObjectKey, Timestamp, Transaction};

use crate::index::name_of;
use crate::name_key::NameKey;
use crate::refused::Refused;
use crate::released_addresses;
use crate::tables::Tables;
use crate::user_change::is_by_user;
use crate::watch::Event;

/// Applies the whole transaction or nothing. `index` becomes the version of every object that it changes.
pub(crate) fn apply(
    tables: &mut Tables,
    index: u64,
    at: Timestamp,
    transaction: Transaction,
) -> Result<Vec<Event>, Refused> {
    check(tables, &transaction)?;
    // A name that is taken shows only while the changes are applied. Earlier ones must then be undone.
    let untouched = (transaction.changes.len() > 1).then(|| tables.clone());
    let changes = transaction.changes.into_iter();
    let events: Result<Vec<_>, _> = changes.map(|change| apply_change(tables, index, at, change)).collect();
    match (&events, untouched) {
        (Ok(_), _) => tables.resting.forget(at),
        (Err(_), Some(untouched)) => *tables = untouched,
        (Err(_), None) => {}
    }
    events
}

/// Whether the transaction fits the current tables. Name conflicts are only found while applying it.
pub(crate) fn check(tables: &Tables, transaction: &Transaction) -> Result<(), Refused> {
    transaction.changes.iter().try_for_each(|change| match change {
        Change::Create(object) => match tables.get(object.key()) {
            Some(_) => Err(Refused::Conflict { key: object.key() }),
            None => Ok(()),
        },
        Change::Update(object) => check_version(tables, object.key(), object.meta().version),
        Change::Remove { key, version } => check_version(tables, *key, *version),
    })
}

fn check_version(tables: &Tables, key: ObjectKey, read: u64) -> Result<(), Refused> {
    match tables.get(key) {
        None => Err(Refused::Missing { key }),
        Some(stored) if stored.meta().version != read => Err(Refused::Conflict { key }),
        Some(_) => Ok(()),
    }
}

/// Changes nothing if it fails.
fn apply_change(tables: &mut Tables, index: u64, at: Timestamp, change: Change) -> Result<Event, Refused> {
    let key = change.key();
    let before = tables.get(key);
    let after = match change {
        Change::Create(object) => {
            let user_version = user_version(index, None, &object);
            Some(object.with_meta(Meta { version: index, created_at: at, updated_at: at, user_version }))
        }
        Change::Update(object) => {
            let created_at = object.meta().created_at;
            let user_version = user_version(index, before.as_ref(), &object);
            let object = with_timeline(object, before.as_ref());
            Some(object.with_meta(Meta { version: index, created_at, updated_at: at, user_version }))
        }
        Change::Remove { .. } => None,
    };
    match &after {
        Some(object) => {
            check_name(tables, object)?;
            tables.put(object.clone());
        }
        None => tables.remove(key),
    }
    if let ObjectKey::AuditEntry(id) = key {
        tables.trim_audit(AuditClass::of(id));
    }
    released_addresses::note(tables, before.as_ref(), after.as_ref(), at);
    tables.changed[key.kind() as usize] = index;
    for object in [&before, &after].into_iter().flatten() {
        tables.node_changed.extend(node_of(object).map(|node| (node, index)));
        tables.recent.note(object, index);
    }
    Ok(Event { key, before, after })
}

/// The node on which the object runs or will run.
fn node_of(object: &Object) -> Option<NodeId> {
    match object {
        Object::Task(task) => task.node,
        Object::Attachment(own) => Some(own.node),
        _ => None,
    }
}

/// See [`Meta::user_version`].
fn user_version(index: u64, before: Option<&Object>, after: &Object) -> u64 {
    match (after, before) {
        (
            Object::Task(_)
            | Object::TaskRecord(_)
            | Object::Attachment(_)
            | Object::ServiceRelease(_)
            | Object::StackRevision(_)
            | Object::Certificate(_)
            | Object::VolumeGroup(_)
            | Object::BackupTarget(_)
            | Object::Credential(_)
            | Object::StackAccess(_)
            | Object::AuditEntry(_)
            | Object::Alerting(_)
            | Object::Volume(_),
            _,
        ) => 0,
        (_, Some(before)) if !is_by_user(before, after) => match before.meta().user_version {
            // An older manager wrote the object, without a user version. The last user change was at this
            // version or earlier.
            0 => before.meta().version,
            known => known,
        },
        _ => index,
    }
}

/// Adds the task's new state to its timeline. The timeline in the written object is ignored.
fn with_timeline(object: Object, before: Option<&Object>) -> Object {
    match (object, before) {
        (Object::Task(mut task), Some(Object::Task(before))) => {
            let moved = task.status.state != before.status.state;
            if moved || task.timeline != before.timeline {
                let step = moved.then_some((task.status.state, task.status.at));
                let timeline = before.timeline.iter().copied().chain(step).collect();
                Arc::make_mut(&mut task).timeline = timeline;
            }
            Object::Task(task)
        }
        (object, _) => object,
    }
}

fn check_name(tables: &Tables, object: &Object) -> Result<(), Refused> {
    let Some(name) = name_of(object) else { return Ok(()) };
    let kind = object.key().kind();
    match tables.indexes.names.get(&NameKey::new(kind, name)) {
        Some(&owner) if owner != object.key() => Err(Refused::NameTaken { kind, name: name.to_owned() }),
        _ => Ok(()),
    }
}
