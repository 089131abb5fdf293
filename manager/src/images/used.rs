//! The images that services use, in the forms in which nodes report them.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{ImageName, Kind};
use skep_store::{Hold, View};

use super::pulled::canonical;

/// Collecting them walks all specs. Nodes report far more often than specs change, so the leader keeps the result.
#[derive(Debug, Default)]
pub(crate) struct UsedImages {
    /// The store's version at the last change of a service or spec that this reflects.
    version: u64,
    /// The images of all specs that may run again, as services name them, by digest or else by canonical name.
    pub(super) named: BTreeMap<String, String>,
    /// The canonical names of the images that services run, or that one rollback returns to.
    pub(super) running: BTreeSet<String>,
}

impl UsedImages {
    pub(super) fn of(view: &View) -> Self {
        let specs = view.references().filter(|it| it.hold <= Hold::Previous).map(|it| it.spec);
        let running: BTreeSet<&str> = specs.flat_map(|spec| spec.pulled_images()).collect();
        Self {
            version: last_change(view),
            running: running.into_iter().map(canonical).collect(),
            ..Self::named(crate::dispatcher::needed_images(view))
        }
    }

    pub(super) fn named(images: Vec<String>) -> Self {
        Self { named: images.into_iter().map(|name| (key(&name), name)).collect(), ..Self::default() }
    }

    pub(super) fn is_current(&self, view: &View) -> bool {
        self.version == last_change(view)
    }
}

fn last_change(view: &View) -> u64 {
    view.changed_at(Kind::Service).max(view.changed_at(Kind::ServiceRelease))
}

/// What an image is found by when a service names it like this: its digest, or else its canonical name.
fn key(name: &str) -> String {
    ImageName::split(name).digest.map_or_else(|| canonical(name), str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn services_may_use_short_names() {
        for (name, canonical) in [
            ("web", "docker.io/library/web:latest"),
            ("team/web:2", "docker.io/team/web:2"),
            ("localhost:5000/web", "localhost:5000/web:latest"),
            ("web:1@sha256:a", "sha256:a"),
        ] {
            assert_eq!(key(name), canonical);
        }
    }
}
