//! Keeps what a file merely spells differently from a deployed service. Docker's client sorts lists in its own way, and a service
//! whose spec differs in any way gets new tasks.

use skep_model::{ContentReference, ServiceSpec};

/// Gives `spec` the image's name and the order of lists that `deployed` has, where they mean the same.
pub(super) fn keep_spelling(spec: &mut ServiceSpec, deployed: &ServiceSpec) {
    if spec.has_same_image(deployed) {
        spec.task.container.image.clone_from(&deployed.task.container.image);
    }
    let (own, known) = (&mut spec.task.container, &deployed.task.container);
    // Of two values for one variable, the later one wins.
    keep(&mut own.environment, &known.environment, |variable| variable.split('=').next().map(str::to_owned));
    keep(&mut own.capability_add, &known.capability_add, Clone::clone);
    keep(&mut own.capability_drop, &known.capability_drop, Clone::clone);
    keep(&mut own.ulimits, &known.ulimits, |limit| limit.name.clone());
    keep(&mut own.mounts, &known.mounts, |mount| mount.target.clone());
    // The order of several addresses of one name does matter.
    keep(&mut own.hosts, &known.hosts, |line| line.split_once(' ').map(|(_, name)| name.to_owned()));
    keep_files(&mut own.secrets, &known.secrets);
    keep_files(&mut own.configs, &known.configs);
    for own in &mut spec.task.networks {
        for known in deployed.task.networks.iter().filter(|known| known.target == own.target) {
            keep(&mut own.aliases, &known.aliases, Clone::clone);
        }
    }
    keep_any_order(&mut spec.task.networks, &deployed.task.networks);
    keep_any_order(&mut spec.endpoint.ports, &deployed.endpoint.ports);
}

fn keep_any_order<T: Clone + PartialEq>(own: &mut [T], known: &[T]) {
    if own.len() == known.len() && own.iter().all(|item| known.contains(item)) {
        own.clone_from_slice(known);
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

/// They may have new versions.
fn keep_files<I>(own: &mut [ContentReference<I>], known: &[ContentReference<I>]) {
    let place = |one: &ContentReference<I>| known.iter().position(|other| other.file.path == one.file.path);
    if own.len() == known.len() && own.iter().all(|one| place(one).is_some()) {
        own.sort_by_cached_key(place);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spec(environment: &[&str], hosts: &[&str]) -> ServiceSpec {
        let mut spec = ServiceSpec::default();
        spec.task.container.environment = environment.iter().map(ToString::to_string).collect();
        spec.task.container.hosts = hosts.iter().map(ToString::to_string).collect();
        spec
    }

    #[test]
    fn another_order_is_a_change_only_where_it_has_a_meaning() {
        let deployed = spec(&["A=1", "A=2", "B=3"], &["1.1.1.1 a", "2.2.2.2 a", "3.3.3.3 b"]);
        let mut same = spec(&["B=3", "A=1", "A=2"], &["3.3.3.3 b", "1.1.1.1 a", "2.2.2.2 a"]);
        keep_spelling(&mut same, &deployed);
        assert_eq!(same, deployed);
        let other = spec(&["A=2", "A=1", "B=3"], &["2.2.2.2 a", "1.1.1.1 a", "3.3.3.3 b"]);
        let mut kept = other.clone();
        keep_spelling(&mut kept, &deployed);
        assert_eq!(kept, other);
    }
}
