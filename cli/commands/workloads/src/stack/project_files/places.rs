//! Decides where the data at a relative path is, when the client's own directories mean nothing to the nodes.
//!
//! It is in one volume of the stack, whatever checkout deploys it. But a path that a node has already keeps that place. The
//! swarm records for which relative path such a place stands. Older versions did not, so their paths are recognised by their endings,
//! but only for the same service: a guess must never give a service another one's data.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use skep_model::{Mount, MountKind, MountRole, RELATIVE_PATHS_LABEL, ServiceSpec};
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

/// A relative path as files spell it.
pub(super) fn shown(relative: &Path) -> String {
    if relative.starts_with("..") {
        relative.display().to_string()
    } else {
        format!("./{}", relative.display())
    }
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
        if source == path.source() {
            return true;
        }
        if known.labels.contains_key(RELATIVE_PATHS_LABEL) {
            return known.relative_path_of(&source.to_string_lossy()) == Some(&shown(&path.relative));
        }
        // A service that keeps its data says at least which of its paths are in the project.
        let was_absolute =
            known.is_placed_by_data() && !known.is_in_project(mount) && !path.relative.starts_with("..");
        known.name == path.service && !was_absolute && self.looks_like(source, path)
    }

    /// Whether the directory could be this path in another checkout.
    fn looks_like(&self, directory: &Path, path: &DataPath) -> bool {
        !directory.starts_with(self.project) && directory.ends_with(way_down(&path.relative))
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

    /// The directory in which the stack has had this path: before `skep down`, or in another service. `all` are the paths of the
    /// project, and `taken` the places of the others.
    pub(super) fn recorded_directory(
        &self,
        path: &DataPath,
        all: &[DataPath],
        volumes: &[SwarmVolume],
        taken: &[Option<Place>],
    ) -> Option<PathBuf> {
        let relative = shown(&path.relative);
        let is_own_path = |volume: &SwarmVolume| Path::new(&volume.directory) == path.source();
        let is_exact = |volume: &&SwarmVolume| {
            (volume.stack == self.stack && volume.path_in_file == relative)
                || (volume.service == path.service && is_own_path(volume))
        };
        // On a node, every checkout has directories of its own, so there may be several.
        let exact =
            volumes.iter().filter(is_exact).max_by_key(|it| (it.in_use || it.host_path, is_own_path(it)));
        let found = exact.or_else(|| {
            let mut similar = self.similar_directories(path, all, volumes, taken).into_iter();
            similar.find(|volume| volume.service == path.service && volume.path_in_file.is_empty())
        });
        found.map(|volume| PathBuf::from(&volume.directory))
    }

    /// The directories that end like this path, are not known to be another relative one, and would be left without a service.
    pub(super) fn similar_directories<'v>(
        &self,
        path: &DataPath,
        all: &[DataPath],
        volumes: &'v [SwarmVolume],
        taken: &[Option<Place>],
    ) -> Vec<&'v SwarmVolume> {
        let depth = |path: &DataPath| way_down(&path.relative).components().count();
        let is_former = |volume: &SwarmVolume| {
            let may_be_of_stack = volume.stack == self.stack
                || (volume.stack.is_empty() && volume.service.starts_with(&format!("{}_", self.stack)));
            may_be_of_stack && self.declared.iter().all(|spec| spec.name != volume.service)
        };
        let is_similar = |volume: &&SwarmVolume| {
            let directory = Path::new(&volume.directory);
            // `/shop/db/data` is `./db/data` rather than `./data`.
            let fits_another =
                all.iter().any(|other| depth(other) > depth(path) && self.looks_like(directory, other));
            (volume.service == path.service || is_former(volume))
                && !volume.path_in_file.starts_with('.')
                && depth(path) > 0
                && self.looks_like(directory, path)
                && !fits_another
                && !taken.contains(&Some(Place::Host(directory.to_owned())))
        };
        volumes.iter().filter(is_similar).collect()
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
        known_places(&deployed).deployed_mount(&path(relative)).is_some()
    }

    fn known_places(deployed: &BTreeMap<String, ServiceSpec>) -> KnownPlaces<'_> {
        KnownPlaces { project: Path::new("/home/bob/shop"), stack: "shop", declared: &[], deployed }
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
    fn a_renamed_service_keeps_only_what_is_known_to_be_its_path() {
        for (noted, is_kept) in [(Some("./data"), true), (Some("./redis/data"), false), (None, false)] {
            let source = "/srv/shop/redis/data";
            let mut known = ServiceSpec { name: "shop_redis".into(), ..ServiceSpec::default() };
            known.task.container.mounts.push(Mount { kind: MountKind::bind(source), ..path("data").mount });
            if let Some(relative) = noted {
                known.note_relative_path(source, relative);
            }
            let deployed = BTreeMap::from([(known.name.clone(), known)]);
            assert_eq!(known_places(&deployed).deployed_mount(&path("data")).is_some(), is_kept, "{noted:?}");
        }
    }

    #[test]
    fn a_path_returns_to_its_own_directory_and_to_no_other() {
        let deployed = BTreeMap::new();
        let places = known_places(&deployed);
        for (service, stack, path_in_file, in_project, expected) in [
            ("shop_pg", "shop", "./data", &["data"][..], "found"),
            ("shop_pg", "shop", "./db/data", &["data"], "ignored"),
            ("shop_db", "shop", "./db/data", &["data"], "ignored"),
            ("shop_x_db", "shop_x", "./data", &["data"], "ignored"),
            ("shop_db", "shop", "/srv/shop/db/data", &["data"], "mentioned"),
            // Those of older versions.
            ("shop_db", "", "", &["data"], "found"),
            ("shop_db", "", "", &["data", "db/data"], "ignored"),
            ("shop_x_db", "", "", &["data"], "mentioned"),
            ("blog_db", "", "", &["data"], "ignored"),
        ] {
            let records = [SwarmVolume {
                service: service.into(),
                stack: stack.into(),
                path_in_file: path_in_file.into(),
                directory: "/srv/shop/db/data".into(),
                ..SwarmVolume::default()
            }];
            let all = Vec::from_iter(in_project.iter().copied().map(path));
            let outcome = if places.recorded_directory(&all[0], &all, &records, &[]).is_some() {
                "found"
            } else if places.similar_directories(&all[0], &all, &records, &[]).is_empty() {
                "ignored"
            } else {
                "mentioned"
            };
            assert_eq!(outcome, expected, "{records:?}");
        }
    }
}
