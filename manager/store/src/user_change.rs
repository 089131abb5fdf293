//! Decides which changes count as made by users. After such a change, a client must read the object again
//! before it can write it.

use skep_model::{Cluster, Object};

/// Whether a user has changed the object since `before`. Changes that managers make on their own do not
/// count.
pub(crate) fn is_by_user(before: &Object, after: &Object) -> bool {
    match (before, after) {
        // A rollback also counts, even if managers started it. Otherwise a client that still has the old spec
        // could undo the rollback.
        (Object::Service(before), Object::Service(after)) => {
            // Each run of a schedule has a version of its own.
            (before.spec_version != after.spec_version && after.spec.schedule.is_none())
                || before.spec != after.spec
        }
        (Object::Node(before), Object::Node(after)) => before.spec != after.spec,
        (Object::Network(before), Object::Network(after)) => before.spec != after.spec,
        (Object::Cluster(before), Object::Cluster(after)) => is_cluster_by_user(before, after),
        // Only users write these.
        (Object::Secret(_) | Object::Config(_) | Object::Stack(_), _) => true,
        _ => false,
    }
}

/// Managers change a cluster on their own only to complete a root rotation, which changes the root, or to
/// start a new epoch.
fn is_cluster_by_user(before: &Cluster, after: &Cluster) -> bool {
    before.root_ca == after.root_ca && before.epoch == after.epoch
}
