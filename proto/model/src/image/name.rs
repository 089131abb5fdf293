//! Splits image names into their parts, by the rules of <https://github.com/distribution/reference>.

/// Prefix of an image id, which has neither registry nor tag.
const ID_PREFIX: &str = "sha256:";

/// The parts of `[REGISTRY/]PATH[:TAG][@DIGEST]`, as they were written. They are not validated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ImageName<'a> {
    /// Registry and path together.
    pub repository: &'a str,
    pub registry: Option<&'a str>,
    pub path: &'a str,
    pub tag: Option<&'a str>,
    pub digest: Option<&'a str>,
}

impl<'a> ImageName<'a> {
    /// The registry of names that have none.
    pub const DEFAULT_REGISTRY: &'static str = "docker.io";
    /// What precedes the path of Docker's official images.
    pub const OFFICIAL: &'static str = "library/";
    /// The tag of names that have neither tag nor digest.
    pub const DEFAULT_TAG: &'static str = "latest";

    pub fn split(text: &'a str) -> Self {
        let (rest, digest) = match text.split_once('@') {
            Some((rest, digest)) => (rest, Some(digest)),
            None => (text, None),
        };
        // A colon before a slash belongs to the registry's port.
        let (repository, tag) = match rest.rsplit_once(':') {
            Some((repository, tag)) if !tag.contains('/') => (repository, Some(tag)),
            _ => (rest, None),
        };
        let is_registry = |first: &str| {
            first == "localhost" || first.contains(|c: char| c.is_ascii_uppercase() || ".:".contains(c))
        };
        let (registry, path) = match repository.split_once('/') {
            Some((first, path)) if is_registry(first) => (Some(first), path),
            _ => (None, repository),
        };
        Self { repository, registry, path, tag, digest }
    }

    /// Whether it has a tag or a digest.
    pub fn has_version(&self) -> bool {
        self.tag.is_some() || self.digest.is_some()
    }

    /// The registry, also if it was left out.
    pub fn full_registry(&self) -> &'a str {
        self.registry.filter(|registry| *registry != "index.docker.io").unwrap_or(Self::DEFAULT_REGISTRY)
    }

    /// One spelling for a registry, which a login may name by its host or by a URL.
    pub fn registry_at(address: &str) -> String {
        let without_scheme = address.split_once("://").map_or(address, |(_, rest)| rest);
        let host = without_scheme.split('/').next().unwrap_or_default().to_ascii_lowercase();
        match host.strip_suffix(":443").unwrap_or(&host) {
            "index.docker.io" | "registry-1.docker.io" | "registry.hub.docker.com" | "hub.docker.com" => {
                Self::DEFAULT_REGISTRY.to_owned()
            }
            other => other.to_owned(),
        }
    }

    /// The registry of an image, as [`Self::registry_at`] spells it.
    pub fn registry_of(image: &str) -> String {
        Self::registry_at(ImageName::split(image).full_registry())
    }

    /// The path, with `library/` where that was left out.
    pub fn full_path(&self) -> String {
        let is_official = self.full_registry() == Self::DEFAULT_REGISTRY && !self.path.contains('/');
        format!("{}{}", if is_official { Self::OFFICIAL } else { "" }, self.path)
    }
}

/// An image's name as Docker's clients send it: short, and with a tag or digest. The same image then always
/// gives the same spec, so an update by another client does not replace every task.
pub(crate) fn familiar_image(name: &str) -> String {
    if name.is_empty() || name.starts_with(ID_PREFIX) {
        return name.to_owned();
    }
    let short = name
        .strip_prefix(ImageName::DEFAULT_REGISTRY)
        .and_then(|rest| rest.strip_prefix('/'))
        .unwrap_or(name);
    let short = short.strip_prefix(ImageName::OFFICIAL).filter(|rest| !rest.contains('/')).unwrap_or(short);
    if ImageName::split(short).has_version() {
        short.to_owned()
    } else {
        format!("{short}:{}", ImageName::DEFAULT_TAG)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_not_a_tag() {
        let name = ImageName::split("localhost:5000/team/web:1@sha256:00");
        assert_eq!((name.registry, name.path, name.tag), (Some("localhost:5000"), "team/web", Some("1")));
        assert_eq!((name.repository, name.digest), ("localhost:5000/team/web", Some("sha256:00")));
        assert!(!ImageName::split("localhost:5000/web").has_version());
        let name = ImageName::split("index.docker.io/web");
        assert_eq!((name.full_registry(), name.full_path().as_str()), ("docker.io", "library/web"));
    }

    #[test]
    fn names_are_short_and_tagged() {
        for (given, wanted) in [
            ("nginx", "nginx:latest"),
            ("docker.io/library/nginx:1", "nginx:1"),
            ("docker.io/skep/whoami", "skep/whoami:latest"),
            ("localhost:5000/web", "localhost:5000/web:latest"),
            ("web@sha256:00", "web@sha256:00"),
            ("library/a/b", "library/a/b:latest"),
            ("sha256:00", "sha256:00"),
            ("", ""),
        ] {
            assert_eq!(familiar_image(given), wanted);
            assert_eq!(familiar_image(wanted), wanted, "twice is once");
        }
    }
}
