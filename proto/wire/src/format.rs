//! Data formats, and which version of Skep can read which.
//!
//! All managers apply the same changes to the same state. A manager that does not know a field would drop it,
//! and its state would differ. A change that needs a newer format is therefore refused until every manager
//! can read that format (`Cluster::format`). A program that finds data in a newer format stops with an error
//! instead of ignoring it.

use skep_model::{Change, Object, SERVICE_SETTINGS, SettingRow, Transaction};

/// The newest format that this version reads and writes. Increase it when adding the first field or message
/// that the last release does not know, and name the field in the table of settings or in [`needed`].
pub const FORMAT: u32 = 11;
/// The format of the last release. Every peer can read it, and the leader migrates an older state to it before it does
/// anything else. So no other code asks whether the swarm has it.
pub const OLDEST_LIVE_FORMAT: u32 = 10;
/// The first format with [`skep_model::NodeDescription::disk_fault`].
pub const DISK_FAULT_FORMAT: u32 = 11;
const _: () = assert!(
    SettingRow::newest_format(SERVICE_SETTINGS, FORMAT) == FORMAT,
    "a setting names a format that does not exist yet: raise FORMAT, here and in manager/log"
);
/// The number of fields and enum values in `store.proto` and the files that it imports.
const STORED_FIELDS: usize = include!(concat!(env!("OUT_DIR"), "/stored_fields.rs"));
const _: () = assert!(
    STORED_FIELDS - SettingRow::count_with_format(SERVICE_SETTINGS) == 1150,
    "a stored field has no format. For a setting, write `since` in its row and add it to spec.proto. Otherwise raise FORMAT if \
     it is released, let `of_object` name the field, then correct this number"
);

/// The part of a transaction that needs a newer format than `format`, which all managers can read; none if
/// there is none. Written for users. A transaction that raises the swarm's format may already use the new
/// one.
#[must_use]
pub fn too_new(transaction: &Transaction, format: u32) -> Option<&'static str> {
    let (least, what) = needed(transaction);
    let raised =
        objects(transaction).any(|object| matches!(object, Object::Cluster(new) if new.format >= least));
    (least > format.max(OLDEST_LIVE_FORMAT) && !raised).then_some(what)
}

/// The oldest format with which a transaction can be read, and the part that needs it, written for users.
#[must_use]
pub fn needed(transaction: &Transaction) -> (u32, &'static str) {
    objects(transaction).filter_map(of_object).fold((OLDEST_LIVE_FORMAT, ""), Ord::max)
}

fn objects(transaction: &Transaction) -> impl Iterator<Item = &Object> {
    transaction.changes.iter().filter_map(|change| match change {
        Change::Create(object) | Change::Update(object) => Some(object),
        Change::Remove { .. } => None,
    })
}

/// The specs in stacks and revisions are written together with their services.
fn of_object(object: &Object) -> Option<(u32, &'static str)> {
    match object {
        Object::Service(service) => Some(service.spec.needed_format()),
        Object::Cluster(cluster) => Some((cluster.format, "the swarm's new format")),
        Object::Node(node) if !node.description.disk_fault.is_empty() => {
            Some((DISK_FAULT_FORMAT, "the fault of a node's disk"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Service, ServiceId, ServiceSpec, Timestamp};

    use super::*;

    #[test]
    fn every_change_needs_the_format_of_the_last_release_and_none_waits_for_it() {
        let (service, _) = Service::new(ServiceId::new(1), ServiceSpec::default().into(), Timestamp::NEVER);
        let transaction = Transaction { changes: vec![Change::Create(service.into())] };
        assert_eq!(needed(&transaction).0, OLDEST_LIVE_FORMAT);
        assert_eq!(too_new(&transaction, 0), None);
    }
}
