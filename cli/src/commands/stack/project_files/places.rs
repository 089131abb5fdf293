//! Decides where the data at a relative path is, when the client's own directories mean nothing to the nodes.
//!
//! It is in one volume of the stack, whatever checkout deploys it. But a path that a node has already keeps that place.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use skep_model::{Mount, MountKind, MountRole, ServiceSpec};
use skep_rest::SwarmVolume;

/// A mount of a relative path that is not sent.
#[derive(Clone, Debug)]
pub(super) struct DataPath {
    pub(super) service: String,
    pub(super) mount: Mount,
    /// The way from the project to its source.
    pub(super) relative: PathBuf,
}

impl DataPath {
    /// Its path on the client.
    pub(super) fn source(&self) -> &Path {
        Path::new(self.mount.bind_source().unwrap_or_default())
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// At this path of a node.
    Host(PathBuf),
    /// In the stack's volume.
    StackVolume,
}

/// The volume with the relative paths of a stack.
pub(super) fn stack_volume(stack: &str) -> String {
    format!("{stack}_project-directory")
}

/// Where a relative path is in that volume. What is above the project belongs to the stack too: two projects that both say
/// `../data` seldom mean the same.
pub(super) fn subpath(relative: &Path) -> PathBuf {
    let top = match relative.components().filter(|part| *part == Component::ParentDir).count() {
        0 => "project".to_owned(),
        1 => "parent".to_owned(),
        levels => format!("parent-{levels}"),
    };
    Path::new(&top).components().chain(way_down(relative).components()).collect()
}

/// The path without its `..`.
fn way_down(relative: &Path) -> PathBuf {
    relative.components().filter(|part| matches!(part, Component::Normal(_))).collect()
}

/// The places that relative paths have already.
#[derive(Debug)]
pub(super) struct KnownPlaces<'a> {
    pub(super) project: &'a Path,
    pub(super) stack: &'a str,
    pub(super) declared: &'a [ServiceSpec],
    pub(super) deployed: &'a BTreeMap<String, ServiceSpec>,
}

impl<'a> KnownPlaces<'a> {
    /// The mount as which this path is deployed, perhaps from another checkout or under the service's former name.
    pub(super) fn deployed_mount(&self, path: &DataPath) -> Option<&'a Mount> {
        let is_renamed = |known: &&ServiceSpec| self.declared.iter().all(|spec| spec.name != known.name);
        let candidates: Vec<&ServiceSpec> = match self.deployed.get(&path.service) {
            Some(own) => vec![own],
            None => self.deployed.values().filter(is_renamed).collect(),
        };
        candidates.into_iter().find_map(|known| {
            let mount = known.task.container.mounts.iter().find(|mount| mount.target == path.mount.target)?;
            self.stands_for(known, mount, path).then_some(mount)
        })
    }

    fn stands_for(&self, known: &ServiceSpec, mount: &Mount, path: &DataPath) -> bool {
        let Some(source) = mount.bind_source().map(Path::new) else {
            return self.subpath_of(mount) == Some(&subpath(&path.relative));
        };
        if known.role_of(mount) == MountRole::Configuration {
            return false;
        }
        if source.starts_with(self.project) || mount.bind_source() == path.mount.bind_source() {
            return mount.bind_source() == path.mount.bind_source();
        }
        // Without labels, a service does not say which of its paths were in the project.
        let was_in_project = known.is_in_project(mount) || !known.keeps_data();
        source.ends_with(way_down(&path.relative)) && (was_in_project || path.relative.starts_with(".."))
    }

    fn subpath_of<'m>(&self, mount: &'m Mount) -> Option<&'m Path> {
        match &mount.kind {
            MountKind::Volume(volume) if volume.name == stack_volume(self.stack) => {
                Some(Path::new(&volume.subpath))
            }
            _ => None,
        }
    }

    /// Whether a deployed service has this path, or one above or below it, in the stack's volume.
    pub(super) fn is_in_volume(&self, path: &DataPath) -> bool {
        let own = subpath(&path.relative);
        let mounts = self.deployed.values().flat_map(|known| &known.task.container.mounts);
        mounts
            .filter_map(|mount| self.subpath_of(mount))
            .any(|other| own.starts_with(other) || other.starts_with(&own))
    }

    /// The directory in which the path's service has written: before it was removed or renamed, or at another target. `all` are
    /// the paths of the project, and `taken` the places of the others.
    pub(super) fn recorded_directory(
        &self,
        path: &DataPath,
        all: &[DataPath],
        volumes: &[SwarmVolume],
        taken: &[Option<Place>],
    ) -> Option<PathBuf> {
        let ends_like = |directory: &Path, path: &DataPath| {
            let down = way_down(&path.relative);
            directory.ends_with(&down).then(|| down.components().count()).filter(|length| *length > 0)
        };
        let is_former = |service: &str| {
            let is_of_stack = service.strip_prefix(self.stack).is_some_and(|rest| rest.starts_with('_'));
            is_of_stack && self.declared.iter().all(|spec| spec.name != service)
        };
        let is_own =
            |it: &&SwarmVolume| !it.directory.is_empty() && !it.host_path && it.service == path.service;
        let is_left = |it: &&SwarmVolume| {
            !it.directory.is_empty() && !it.host_path && !it.in_use && is_former(&it.service)
        };
        let records = volumes.iter().filter(is_own).chain(volumes.iter().filter(is_left));
        let fits = |directory: &&Path| {
            // `/shop/db/data` is `./db/data` rather than `./data`.
            let longest = all.iter().filter_map(|other| ends_like(directory, other)).max();
            let is_other_path = directory.starts_with(self.project) && *directory != path.source();
            let is_taken = taken.contains(&Some(Place::Host(directory.to_path_buf())));
            longest.is_some() && ends_like(directory, path) == longest && !is_other_path && !is_taken
        };
        records.map(|it| Path::new(&it.directory)).find(fits).map(Path::to_owned)
    }
}

/// The place that follows for a path from that of another one, if one contains the other.
pub(super) fn place_beside(relative: &Path, other: &Path, other_place: &Place) -> Option<Place> {
    let (own, theirs) = (subpath(relative), subpath(other));
    let Place::Host(there) = other_place else {
        return (own.starts_with(&theirs) || theirs.starts_with(&own)).then_some(Place::StackVolume);
    };
    if let Ok(below) = own.strip_prefix(&theirs) {
        return Some(Place::Host(there.components().chain(below.components()).collect()));
    }
    let levels_up = theirs.strip_prefix(&own).ok()?.components().count();
    there.ancestors().nth(levels_up).map(|above| Place::Host(above.to_owned()))
}

#[cfg(test)]
mod tests {
    use skep_model::{KEEP_DATA_LABEL, PROJECT_PATHS_LABEL, VolumeMount};

    use super::*;

    fn path(relative: &str) -> DataPath {
        let kind = MountKind::bind(format!("/home/bob/shop/{relative}"));
        let mount = Mount { target: "/d".into(), kind, read_only: false };
        DataPath { service: "shop_db".into(), mount, relative: relative.into() }
    }

    fn is_kept(kind: MountKind, in_project: &str, relative: &str) -> bool {
        let labels = [(KEEP_DATA_LABEL, "true"), (PROJECT_PATHS_LABEL, in_project)];
        let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let mut known = ServiceSpec { name: "shop_db".into(), labels, ..ServiceSpec::default() };
        known.task.container.mounts.push(Mount { target: "/d".into(), kind, read_only: false });
        let deployed = BTreeMap::from([(known.name.clone(), known)]);
        let project = Path::new("/home/bob/shop");
        let places = KnownPlaces { project, stack: "shop", declared: &[], deployed: &deployed };
        places.deployed_mount(&path(relative)).is_some()
    }

    #[test]
    fn a_deployed_path_keeps_its_place_unless_the_file_has_changed_it() {
        assert!(is_kept(MountKind::bind("/home/ann/work/shop/data"), "/d", "data"));
        assert!(is_kept(MountKind::bind("/home/ann/media"), "", "../media"));
        assert!(!is_kept(MountKind::bind("/home/ann/work/shop/rows"), "/d", "data"));
        assert!(!is_kept(MountKind::bind("/srv/data"), "", "data"), "it was an absolute path");
        assert!(!is_kept(MountKind::bind("/home/bob/shop/old/data"), "/d", "data"));
        let in_volume = |subpath: &str| {
            MountKind::Volume(VolumeMount {
                name: stack_volume("shop"),
                subpath: subpath.into(),
                ..VolumeMount::default()
            })
        };
        assert!(is_kept(in_volume("project/data"), "", "data"));
        assert!(!is_kept(in_volume("parent/data"), "", "data"));
    }

    #[test]
    fn no_relative_path_leaves_the_volume() {
        let all = ["", "a/b", "../a", "../../etc"].map(|relative| subpath(Path::new(relative)));
        assert_eq!(all, ["project", "project/a/b", "parent/a", "parent-2/etc"].map(PathBuf::from));
    }

    #[test]
    fn nested_paths_stay_nested() {
        let host = |path: &str| Place::Host(path.into());
        let beside =
            |own: &str| place_beside(Path::new(own), Path::new("data/db"), &host("/srv/shop/data/db"));
        assert_eq!(beside("data"), Some(host("/srv/shop/data")));
        assert_eq!(beside("data/db/wal"), Some(host("/srv/shop/data/db/wal")));
        assert_eq!(beside("data/uploads"), None);
    }

    #[test]
    fn a_removed_or_renamed_service_returns_to_its_directory() {
        let deployed = BTreeMap::new();
        let places = KnownPlaces {
            project: Path::new("/home/bob/shop"),
            stack: "shop",
            declared: &[],
            deployed: &deployed,
        };
        let all = [path("data"), path("db/data")];
        for (service, is_found) in [("shop_db", true), ("shop_pg", true), ("blog_db", false)] {
            let records = [SwarmVolume {
                service: service.into(),
                directory: "/srv/shop/db/data".into(),
                ..SwarmVolume::default()
            }];
            let found = all.clone().map(|path| places.recorded_directory(&path, &all, &records, &[]));
            assert_eq!(found, [None, is_found.then(|| "/srv/shop/db/data".into())]);
        }
    }
}
