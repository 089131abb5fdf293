//! The relative paths of a project that hold data, and how a deployed service shows where it has one.
//!
//! The swarm records for which relative path a directory stands. Version 0.5 did not, so its paths are recognised by their endings,
//! but only for the same service: a guess must never give a service another one's data.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use crate::{KEEP_DATA_LABEL, Mount, MountKind, NewSubpath, RELATIVE_PATHS_LABEL, ServiceSpec};

/// A mount of a relative path that is not sent with the release.
#[derive(Clone, Debug)]
pub struct DataPath {
    pub service: String,
    /// As the client has read it, with its own absolute path.
    pub mount: Mount,
    /// The way from the project to its source.
    pub relative: PathBuf,
}

impl DataPath {
    /// Its path on the client.
    pub fn source(&self) -> &Path {
        Path::new(self.mount.bind_source().unwrap_or_default())
    }

    /// As files spell it.
    pub fn shown(&self) -> String {
        shown_relative(&self.relative)
    }

    /// Where it is in the [`project_volume`]. What is above the project belongs to the stack too: two projects that both say
    /// `../data` seldom mean the same.
    pub fn subpath(&self) -> PathBuf {
        let top = match self.relative.components().filter(|part| *part == Component::ParentDir).count() {
            0 => "project".to_owned(),
            1 => "parent".to_owned(),
            levels => format!("parent-{levels}"),
        };
        Path::new(&top).components().chain(self.way_down().components()).collect()
    }

    /// The path without its `..`.
    pub fn way_down(&self) -> PathBuf {
        self.relative.components().filter(|part| matches!(part, Component::Normal(_))).collect()
    }

    /// Whether it leaves the project's directory.
    pub fn is_outside(&self) -> bool {
        self.relative.starts_with("..")
    }
}

/// A relative path as files spell it.
pub fn shown_relative(relative: &Path) -> String {
    if relative.starts_with("..") {
        relative.display().to_string()
    } else {
        format!("./{}", relative.display())
    }
}

/// The volume with the relative paths of a stack that a remote client has deployed.
pub fn project_volume(stack: &str) -> String {
    format!("{stack}_project-directory")
}

impl Mount {
    /// Whether it makes a directory in a volume, because its path was missing when it was deployed.
    pub fn creates_directory(&self) -> bool {
        let MountKind::Volume(volume) = &self.kind else { return false };
        NewSubpath::of(volume).is_some_and(|created| !created.is_file)
    }
}

/// The places that the deployed services of a stack give its relative paths.
#[derive(Clone, Copy, Debug)]
pub struct DeployedPaths<'a> {
    /// The project's directory on the client.
    pub project: &'a Path,
    pub stack: &'a str,
    /// All services of the file.
    pub declared: &'a [ServiceSpec],
    pub deployed: &'a BTreeMap<String, ServiceSpec>,
}

impl<'a> DeployedPaths<'a> {
    /// The mount as which this path is deployed, perhaps from another checkout or under the service's former name.
    pub fn mount_of(&self, path: &DataPath) -> Option<&'a Mount> {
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

    /// Whether a deployed service has this path, or one above or below it, in the [`project_volume`].
    pub fn is_in_volume(&self, path: &DataPath) -> bool {
        let own = path.subpath();
        let mounts = self.deployed.values().flat_map(|known| &known.task.container.mounts);
        mounts
            .filter_map(|mount| self.subpath_of(mount))
            .any(|other| own.starts_with(other) || other.starts_with(&own))
    }

    /// Whether the directory could be this path in another checkout.
    pub fn looks_like(&self, directory: &Path, path: &DataPath) -> bool {
        !directory.starts_with(self.project) && directory.ends_with(path.way_down())
    }

    fn stands_for(&self, known: &ServiceSpec, mount: &Mount, path: &DataPath) -> bool {
        let Some(source) = mount.bind_source().map(Path::new) else {
            return self.subpath_of(mount) == Some(&path.subpath());
        };
        if known.task.container.has_copy_of(mount) {
            return false;
        }
        if source == path.source() {
            return true;
        }
        if known.labels.contains_key(RELATIVE_PATHS_LABEL) {
            return known.relative_path_of(&source.to_string_lossy()) == Some(&path.shown());
        }
        // A service with this label says at least which of its paths are in the project.
        let is_labelled = known.labels.contains_key(KEEP_DATA_LABEL) && known.is_placed_by_data();
        let was_absolute = is_labelled && !known.is_in_project(mount) && !path.is_outside();
        known.name == path.service && !was_absolute && self.looks_like(source, path)
    }

    fn subpath_of<'m>(&self, mount: &'m Mount) -> Option<&'m Path> {
        match &mount.kind {
            MountKind::Volume(volume) if volume.name == project_volume(self.stack) => {
                Some(Path::new(&volume.subpath))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{PROJECT_PATHS_LABEL, VolumeMount};

    fn path(relative: &str) -> DataPath {
        let kind = MountKind::bind(format!("/home/bob/shop/{relative}"));
        let mount = Mount { target: "/d".into(), kind, read_only: false };
        DataPath { service: "shop_db".into(), mount, relative: relative.into() }
    }

    fn is_found(known: ServiceSpec, relative: &str) -> bool {
        let deployed = &BTreeMap::from([(known.name.clone(), known)]);
        let paths =
            DeployedPaths { project: Path::new("/home/bob/shop"), stack: "shop", declared: &[], deployed };
        paths.mount_of(&path(relative)).is_some()
    }

    fn is_kept(kind: MountKind, in_project: &str, relative: &str) -> bool {
        let labels = [(KEEP_DATA_LABEL, "true"), (PROJECT_PATHS_LABEL, in_project)];
        let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let mut known = ServiceSpec { name: "shop_db".into(), labels, ..ServiceSpec::default() };
        known.task.container.mounts.push(Mount { target: "/d".into(), kind, read_only: false });
        is_found(known, relative)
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
                name: project_volume("shop"),
                subpath: subpath.into(),
                ..VolumeMount::default()
            })
        };
        assert!(is_kept(in_volume("project/data"), "", "data"));
        assert!(!is_kept(in_volume("parent/data"), "", "data"));
    }

    #[test]
    fn no_relative_path_leaves_the_volume() {
        let all =
            ["", "a/b", "../a", "../../etc", "/etc", "a/../../b"].map(|relative| path(relative).subpath());
        let expected = ["project", "project/a/b", "parent/a", "parent-2/etc", "project/etc", "parent-2/a/b"];
        assert_eq!(all, expected.map(PathBuf::from));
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
            assert_eq!(is_found(known, "data"), is_kept, "{noted:?}");
        }
    }
}
