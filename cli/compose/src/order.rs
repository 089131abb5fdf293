//! Keeps the order of lists in which it has no meaning. Docker's client sorts them in its own way, and a service
//! whose spec differs in any way gets new tasks.

use skep_model::{ContentReference, ServiceSpec};

/// Gives each such list of `spec` the order that it has in `deployed`, if both have the same items.
pub fn keep_order(spec: &mut ServiceSpec, deployed: &ServiceSpec) {
    let (own, known) = (&mut spec.task.container, &deployed.task.container);
    keep(&mut own.environment, &known.environment, Clone::clone);
    keep(&mut own.capability_add, &known.capability_add, Clone::clone);
    keep(&mut own.capability_drop, &known.capability_drop, Clone::clone);
    keep(&mut own.ulimits, &known.ulimits, |limit| limit.name.clone());
    keep(&mut own.mounts, &known.mounts, |mount| mount.target.clone());
    // The order of several addresses of one name does matter.
    keep(&mut own.hosts, &known.hosts, |line| line.split_once(' ').map(|(_, name)| name.to_owned()));
    keep_files(&mut own.secrets, &known.secrets);
    keep_files(&mut own.configs, &known.configs);
    // A deployed spec has the ids of its networks and a new one their names, so only the aliases can be compared.
    for own in &mut spec.task.networks {
        for known in &deployed.task.networks {
            keep(&mut own.aliases, &known.aliases, Clone::clone);
        }
    }
}

fn keep<T: Clone + PartialEq, K: Ord>(own: &mut [T], known: &[T], key: impl Fn(&T) -> K) {
    let sorted = |items: &[T]| {
        let mut items = items.to_vec();
        items.sort_by_cached_key(&key);
        items
    };
    if own.len() == known.len() && sorted(own) == sorted(known) {
        own.clone_from_slice(known);
    }
}

/// Ids and versions are left for the manager to fill in.
fn keep_files<I>(own: &mut [ContentReference<I>], known: &[ContentReference<I>]) {
    let place = |one: &ContentReference<I>| known.iter().position(|other| other.file.path == one.file.path);
    if own.len() == known.len() && own.iter().all(|one| place(one).is_some()) {
        own.sort_by_cached_key(place);
    }
}
