//! Tells a project's configuration from its data.
//!
//! A copy is never written to a host's directory, and keeps what tasks write to it, so a wrong guess loses nothing. In doubt, a path is data.

use std::path::Path;

use skep_model::{Mount, MountKind, ProjectFile, ServiceSpec};

/// The extensions of configuration files and scripts.
const EXTENSIONS: &str = "cfg cnf env html ini js php properties py sh sql template toml xml yaml yml";
/// Those of them in which programs often save their settings.
const SAVED: &str = "cfg env ini json php properties toml xml yaml yml";
/// Where programs have their configuration. Not all of /etc: many images keep their data there.
const PLACES: [&str; 6] =
    ["/etc/caddy", "/etc/grafana", "/etc/nginx", "/etc/prometheus", "/usr/local/etc", "/usr/share/nginx"];

/// The mounts of all services whose sources are in the project.
pub(super) struct ProjectMounts<'s>(Vec<(&'s ServiceSpec, &'s Mount, &'s Path)>);

impl<'s> ProjectMounts<'s> {
    pub(super) fn of(project: &Path, services: impl Iterator<Item = &'s ServiceSpec>) -> Self {
        let mounts = services.flat_map(|spec| spec.task.container.mounts.iter().map(move |it| (spec, it)));
        let paths = mounts.filter_map(|(spec, mount)| Some((spec, mount, host_path(mount)?)));
        Self(paths.filter(|it| it.2.starts_with(project)).collect())
    }

    /// A service that may write to this path, or above or below it.
    pub(super) fn writer(&self, path: &Path) -> Option<&'s ServiceSpec> {
        self.overlapping(path)
            .find(|(spec, mount, source)| !self.is_only_read(spec, mount, source))
            .map(|it| it.0)
    }

    /// The services that mount this path, or one above or below it.
    pub(super) fn users(&self, path: &Path) -> impl Iterator<Item = &'s ServiceSpec> {
        self.overlapping(path).map(|it| it.0)
    }

    fn overlapping(&self, path: &Path) -> impl Iterator<Item = &(&'s ServiceSpec, &'s Mount, &'s Path)> {
        self.0.iter().filter(move |it| it.2.starts_with(path) || path.starts_with(it.2))
    }

    fn is_only_read(&self, spec: &ServiceSpec, mount: &Mount, source: &Path) -> bool {
        if mount.read_only {
            return true;
        }
        let target = Path::new(&mount.target);
        let is_in_place = PLACES.iter().any(|place| target.starts_with(place))
            || mount.target.split('/').any(|name| name.ends_with(".d"));
        if source.is_file() {
            return source.metadata().is_ok_and(|it| it.len() > 0) && (is_in_place || is_config_name(target));
        }
        // Services share a directory to pass files, and a mount inside one creates its mount point there.
        let is_shared = self.0.iter().any(|it| it.2 == source && it.0.name != spec.name);
        let container = &spec.task.container;
        let mut targets = container
            .mounts
            .iter()
            .map(|it| &it.target)
            .chain(container.configs.iter().map(|it| &it.file.path))
            .chain(container.secrets.iter().map(|it| &it.file.path));
        is_in_place
            && !is_shared
            && !targets.any(|other| *other != mount.target && Path::new(other).starts_with(target))
            && source.read_dir().is_ok_and(|mut entries| entries.next().is_some())
    }
}

/// The source of a bind mount, or the directory to which a volume is bound.
pub(super) fn host_path(mount: &Mount) -> Option<&Path> {
    match &mount.kind {
        MountKind::Bind { source, .. } => Some(Path::new(source)),
        MountKind::Volume(volume) => volume.options.get("device").map(Path::new),
        MountKind::Tmpfs { .. } => None,
    }
}

/// Whether the program may rewrite this configuration, or upload into this site. A copy would then hide its changes, so a node keeps the original.
pub(super) fn may_be_rewritten(mount: &Mount) -> bool {
    let extension = Path::new(&mount.target).extension().unwrap_or_default();
    let is_settings = !mount.target.contains("/etc/") && SAVED.split(' ').any(|it| extension == it);
    !mount.read_only && (is_settings || mount.target.starts_with("/usr/share/nginx"))
}

/// Lists the directories that were sent from a node, and are to count as data there once they change. Nothing tells a task's write
/// from an edit, so the places that images only read are listed only for a backup.
pub(super) fn note_kept_originals(spec: &mut ServiceSpec) {
    let container = &spec.task.container;
    let is_kept = |mount: &&Mount| {
        container.has_copy_of(mount)
            && !mount.read_only
            && spec.is_placed_by_data()
            && !spec.is_disposable(&mount.target)
            && (spec.policy_for_all_data().is_some() || !ProjectFile::is_only_read_at(&mount.target))
            && host_path(mount).is_some_and(Path::is_dir)
    };
    let targets =
        Vec::from_iter(container.mounts.iter().filter(is_kept).map(|mount| mount.target.as_str())).join(":");
    if !targets.is_empty() {
        spec.labels.insert(ProjectFile::KEPT_LABEL.into(), targets);
    }
}

fn is_config_name(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    match name.rsplit_once('.') {
        Some((stem, "json")) => stem.contains("config"),
        Some((_, extension)) => {
            extension.starts_with("conf") || EXTENSIONS.split(' ').any(|it| it == extension)
        }
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_outside_etc_may_be_rewritten() {
        let may = |target: &str, read_only| {
            may_be_rewritten(&Mount { target: target.into(), kind: MountKind::bind("/a"), read_only })
        };
        assert!(may("/app/settings.yml", false) && may("/usr/share/nginx/html", false));
        assert!(!may("/app/settings.yml", true) && !may("/etc/app.yml", false) && !may("/init.sql", false));
    }

    #[test]
    fn what_a_service_may_write_is_data() {
        let project = tempfile::tempdir().unwrap();
        let path = |name: &str| project.path().join(name);
        ["dir", "empty"].into_iter().for_each(|name| std::fs::create_dir(path(name)).unwrap());
        for (name, text) in [("file", "x"), ("dir/file", "x"), ("blank", "")] {
            std::fs::write(path(name), text).unwrap();
        }
        let service = |mounts: &str| {
            let mut spec = ServiceSpec { name: mounts.into(), ..ServiceSpec::default() };
            for parts in mounts.split(' ').map(|mount| Vec::from_iter(mount.split(':'))) {
                let kind = MountKind::bind(path(parts[0]).display().to_string());
                spec.task.container.mounts.push(Mount {
                    target: parts[1].into(),
                    kind,
                    read_only: parts.len() > 2,
                });
            }
            spec
        };
        // Commas separate services. The first mount is judged.
        for (stack, is_data) in [
            ("dir:/site:ro", false),
            ("dir:/site:ro,/:/host", false),
            ("dir:/docker-entrypoint-initdb.d", false),
            ("file:/etc/caddy/Caddyfile", false),
            ("file:/redis.conf", false),
            ("file:/app/config.json", false),
            ("file:/app/db.sqlite", true),
            ("file:/app/config.db", true),
            ("file:/etc/traefik/acme.json", true),
            ("blank:/app/state.yml", true),
            ("dir:/config", true),
            ("dir:/etc/letsencrypt", true),
            ("empty:/etc/nginx/certs", true),
            ("dir:/etc/nginx/certs:ro,dir:/etc/nginx/certs", true),
            ("dir:/etc/conf.d file:/etc/conf.d/more", true),
            ("dir/file:/backup:ro,dir:/data", true),
            ("dir:/backup:ro,dir/file:/db", true),
        ] {
            let services: Vec<_> = stack.split(',').map(service).collect();
            let mounts = ProjectMounts::of(project.path(), services.iter());
            assert_eq!(mounts.writer(mounts.0[0].2).is_some(), is_data, "{stack}");
        }
    }
}
