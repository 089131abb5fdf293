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
    use skep_model::{FileTarget, Mount, MountKind, NetworkTarget, ServiceNetwork, Ulimit};

    use super::*;

    fn texts(items: &[&str]) -> Vec<String> {
        items.iter().map(ToString::to_string).collect()
    }

    /// Each list whose order has no meaning gets an item for each of these names.
    fn spec(names: [&str; 2]) -> ServiceSpec {
        let mut spec = ServiceSpec::default();
        let container = &mut spec.task.container;
        for name in names {
            container.environment.push(format!("{name}=1"));
            container.capability_add.push(name.into());
            container.capability_drop.push(name.into());
            container.ulimits.push(Ulimit { name: name.into(), soft: 1, hard: 1 });
            container.mounts.push(Mount {
                target: format!("/{name}"),
                kind: MountKind::bind("/srv"),
                read_only: false,
            });
            container.hosts.extend([format!("1.1.1.1 {name}"), format!("2.2.2.2 {name}")]);
            let file = FileTarget { path: name.into(), ..FileTarget::default() };
            container.configs.push(ContentReference { id: None, name: name.into(), version: 0, file });
            let target = NetworkTarget::Name(name.into());
            spec.task.networks.push(ServiceNetwork {
                target,
                aliases: texts(&names),
                options: Default::default(),
            });
        }
        spec
    }

    #[test]
    fn another_order_changes_no_service() {
        let (mut same, deployed) = (spec(["b", "a"]), spec(["a", "b"]));
        keep_spelling(&mut same, &deployed);
        assert_eq!(same, deployed);
    }

    #[test]
    fn another_value_is_kept_and_so_is_an_order_that_has_a_meaning() {
        let mut deployed = spec(["a", "b"]);
        deployed.task.container.environment = texts(&["A=1", "A=2"]);
        let mut changed = deployed.clone();
        let container = &mut changed.task.container;
        container.environment.swap(0, 1);
        container.hosts.swap(0, 1);
        container.ulimits[0].soft = 5;
        let mut kept = changed.clone();
        keep_spelling(&mut kept, &deployed);
        assert_eq!(kept, changed);
    }
}
