//! The volumes that an image declares (`VOLUME`). Does no I/O.

use std::path::{Path, PathBuf};

use skep_image::Config;
use skep_model::{ContainerSpec, Invalid, Mount, MountKind, VolumeMount, validate_mount_target};

/// Adds an anonymous volume at each path that the image declares, unless the spec mounts something there. It
/// is removed with the container; data that should stay needs a named mount.
///
/// # Errors
/// When nothing can be mounted at one of the paths.
pub(crate) fn with_image_volumes(mut spec: ContainerSpec, config: &Config) -> Result<ContainerSpec, Invalid> {
    for path in &config.volumes {
        // As in Docker, a path that is not absolute starts at the root.
        let target: PathBuf = Path::new("/").join(path).components().collect();
        if spec.mounts.iter().all(|mount| Path::new(&mount.target) != target) {
            let target = target.display().to_string();
            validate_mount_target("the image's VOLUME", &target)?;
            spec.mounts.push(Mount {
                target,
                kind: MountKind::Volume(VolumeMount::default()),
                read_only: false,
            });
        }
    }
    Ok(spec)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_mounted_at_the_same_place_wins() {
        let mounts = vec![Mount { target: "/a/b/".into(), kind: MountKind::bind("/x"), read_only: true }];
        let spec = ContainerSpec { mounts: mounts.clone(), ..ContainerSpec::default() };
        let config = Config { volumes: vec!["/a/./b".into(), "a".into(), "/a/".into()], ..Config::default() };
        let made = with_image_volumes(spec, &config).unwrap().mounts;
        let own = VolumeMount::default();
        assert_eq!(made[0], mounts[0]);
        assert_eq!((made[1].target.as_str(), made[1].kind.clone()), ("/a", MountKind::Volume(own)));
        assert_eq!(made.len(), 2);
    }

    #[test]
    fn what_no_mount_can_be_at_is_refused() {
        for path in [".", "/", ""] {
            let config = Config { volumes: vec![path.into()], ..Config::default() };
            let reported = with_image_volumes(ContainerSpec::default(), &config).unwrap_err().to_string();
            assert!(reported.contains("VOLUME: '/' is not an absolute path below /"), "{reported}");
        }
    }
}
