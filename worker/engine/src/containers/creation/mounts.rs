//! Turns a container's mounts into its stored record and into the keeper's configuration. Does no I/O.

use std::path::{Path, PathBuf};

use skep_keeper::config::{Bind, Mount as KeeperMount, Propagation as KeeperPropagation, Recursion as Below};
use skep_model::{Mount, MountKind, Propagation, Recursion};

use crate::volumes::stored_mount::StoredMount;
use crate::volumes::{data_of, volume_name};

/// The record of a mount of the container with this id.
pub(crate) fn stored(container: &str, mount: &Mount, volumes: &Path) -> StoredMount {
    let common =
        StoredMount { target: mount.target.clone(), read_only: mount.read_only, ..StoredMount::default() };
    match &mount.kind {
        MountKind::Bind { source, propagation, .. } => StoredMount {
            kind: "bind".into(),
            source: source.clone(),
            propagation: propagation.to_string(),
            ..common
        },
        MountKind::Volume(volume) => {
            let name = volume_name(container, volume, &mount.target);
            StoredMount {
                kind: "volume".into(),
                source: data_of(volumes, &name).display().to_string(),
                subpath: volume.subpath.clone(),
                anonymous: volume.name.is_empty(),
                name,
                ..common
            }
        }
        MountKind::Tmpfs { .. } => StoredMount { kind: "tmpfs".into(), ..common },
    }
}

/// The keeper's configuration for a mount of the container with this id.
pub(crate) fn made(container: &str, mount: &Mount, volumes: &Path) -> KeeperMount {
    let (target, readonly) = (PathBuf::from(&mount.target), mount.read_only);
    match &mount.kind {
        MountKind::Bind { source, propagation, recursion } => {
            let (propagation, propagation_below) = spread(*propagation);
            let recursion = below(*recursion);
            KeeperMount::Bind(Bind {
                readonly,
                recursion,
                propagation,
                propagation_below,
                ..Bind::new(source, target)
            })
        }
        MountKind::Volume(volume) => {
            let source = data_of(volumes, &volume_name(container, volume, &mount.target));
            KeeperMount::Bind(Bind {
                readonly,
                within: PathBuf::from(&volume.subpath),
                fill: !volume.no_copy && volume.subpath.is_empty(),
                ..Bind::new(source, target)
            })
        }
        MountKind::Tmpfs { size_bytes, mode, options } => KeeperMount::Tmpfs {
            target,
            size_bytes: size_bytes.filter(|&bytes| bytes != 0),
            mode: *mode,
            options: options.iter().cloned().chain(readonly.then(|| "ro".into())).collect(),
        },
    }
}

fn spread(propagation: Propagation) -> (KeeperPropagation, bool) {
    match propagation {
        Propagation::RPrivate => (KeeperPropagation::Private, true),
        Propagation::Private => (KeeperPropagation::Private, false),
        Propagation::RShared => (KeeperPropagation::Shared, true),
        Propagation::Shared => (KeeperPropagation::Shared, false),
        Propagation::RSlave => (KeeperPropagation::Slave, true),
        Propagation::Slave => (KeeperPropagation::Slave, false),
    }
}

fn below(recursion: Recursion) -> Below {
    match recursion {
        Recursion::Enabled | Recursion::ReadOnly => Below::ReadOnly,
        Recursion::Writable => Below::Writable,
        Recursion::Disabled => Below::None,
    }
}

#[cfg(test)]
mod tests {
    use skep_model::VolumeMount;

    use super::*;

    #[test]
    fn a_volume_is_a_directory_that_may_be_filled() {
        let mount = |volume| Mount { target: "/d".into(), kind: MountKind::Volume(volume), read_only: true };
        let named = VolumeMount { name: "data".into(), ..VolumeMount::default() };
        let KeeperMount::Bind(bind) = made("c", &mount(named.clone()), Path::new("/v")) else {
            panic!("a bind")
        };
        assert_eq!((bind.source.to_str(), bind.fill, bind.readonly), (Some("/v/data/_data"), true, true));
        let part = VolumeMount { subpath: "a/b".into(), ..named.clone() };
        let KeeperMount::Bind(bind) = made("c", &mount(part), Path::new("/v")) else { panic!("a bind") };
        assert_eq!((bind.within.to_str(), bind.fill), (Some("a/b"), false));
        let no_copy = VolumeMount { no_copy: true, ..named };
        let KeeperMount::Bind(bind) = made("c", &mount(no_copy), Path::new("/v")) else { panic!("a bind") };
        assert!(!bind.fill);
        let own = stored("c", &mount(VolumeMount::default()), Path::new("/v"));
        assert!(own.anonymous && own.name.len() == 64);
        assert_eq!(own, stored("c", &mount(VolumeMount::default()), Path::new("/v")), "it is found again");
        assert_ne!(own.name, stored("d", &mount(VolumeMount::default()), Path::new("/v")).name);
    }

    #[test]
    fn a_bind_mount_spreads_as_asked() {
        let kind = MountKind::Bind {
            source: "/s".into(),
            propagation: Propagation::Slave,
            recursion: Recursion::Disabled,
        };
        let mount = Mount { target: "/t".into(), kind, read_only: false };
        let KeeperMount::Bind(bind) = made("c", &mount, Path::new("/v")) else { panic!("a bind") };
        assert_eq!(
            (bind.propagation, bind.propagation_below, bind.recursion),
            (KeeperPropagation::Slave, false, Below::None)
        );
        assert_eq!(stored("c", &mount, Path::new("/v")).propagation, "slave");
    }
}
