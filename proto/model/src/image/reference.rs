//! Names of images, parsed by the rules of <https://github.com/distribution/reference>.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use crate::ImageName;

/// The image that every daemon makes from its own binary, so that examples and tests need no registry.
pub const BUILTIN_IMAGE: &str = "skep/whoami";

const PATH_MAX_BYTES: usize = 255;
const TAG_MAX_BYTES: usize = 128;

/// An image's name with a tag, a digest or both. `nginx`, `library/nginx:latest` and
/// `docker.io/library/nginx` are the same name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ImageReference {
    domain: String,
    path: String,
    tag: Option<String>,
    digest: Option<String>,
}

/// A text is not an [`ImageReference`].
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("invalid reference format: '{text}': {reason}")]
pub struct InvalidReference {
    pub text: String,
    pub reason: &'static str,
}

impl ImageReference {
    /// Whether `image` is `name` with a digest.
    pub fn is_pin_of(image: &str, name: &str) -> bool {
        let canonical = |name: &str| name.parse::<Self>().ok().map(|name| name.canonical());
        image.split_once('@').is_some_and(|(tagged, _)| canonical(tagged) == canonical(name))
    }

    /// The registry, with its port if one is given: `docker.io`, `localhost:5000`.
    pub fn domain(&self) -> &str {
        &self.domain
    }

    /// The name within the registry: `library/nginx`.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The tag. A name without tag and digest has the tag `latest`.
    pub fn tag(&self) -> Option<&str> {
        self.tag.as_deref()
    }

    /// The digest of the manifest, `sha256:` and 64 digits.
    pub fn digest(&self) -> Option<&str> {
        self.digest.as_deref()
    }

    /// The same repository with another tag, and no digest.
    #[must_use]
    pub fn with_tag(&self, tag: &str) -> Self {
        Self { tag: Some(tag.to_owned()), digest: None, ..self.clone() }
    }

    /// The name without tag and digest: `docker.io/library/nginx`.
    pub fn repository(&self) -> String {
        format!("{}/{}", self.domain, self.path)
    }

    /// The complete name: `docker.io/library/nginx:latest`.
    pub fn canonical(&self) -> String {
        self.with_tag_and_digest(&self.repository())
    }

    /// The name with only the digest, as images store it: `docker.io/library/nginx@sha256:...`.
    pub fn by_digest(&self) -> Option<String> {
        self.digest.as_ref().map(|digest| format!("{}@{digest}", self.repository()))
    }

    fn with_tag_and_digest(&self, name: &str) -> String {
        let tag = self.tag.as_ref().map(|tag| format!(":{tag}")).unwrap_or_default();
        let digest = self.digest.as_ref().map(|digest| format!("@{digest}")).unwrap_or_default();
        format!("{name}{tag}{digest}")
    }
}

/// The short form, without the default registry and `library/`.
impl fmt::Display for ImageReference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A path that begins like a registry would be parsed as one.
        if self.domain != ImageName::DEFAULT_REGISTRY || ImageName::split(&self.path).registry.is_some() {
            return out.write_str(&self.canonical());
        }
        let short = self.path.strip_prefix(ImageName::OFFICIAL).filter(|rest| !rest.contains('/'));
        out.write_str(&self.with_tag_and_digest(short.unwrap_or(&self.path)))
    }
}

impl FromStr for ImageReference {
    type Err = InvalidReference;

    fn from_str(text: &str) -> Result<Self, InvalidReference> {
        read(text).map_err(|reason| InvalidReference { text: text.to_owned(), reason })
    }
}

/// Whether this text names the built-in image.
pub fn is_builtin_image(text: &str) -> bool {
    let canonical = |text: &str| text.parse::<ImageReference>().ok().map(|reference| reference.canonical());
    canonical(text).is_some_and(|name| canonical(BUILTIN_IMAGE) == Some(name))
}

/// Whether the text is a SHA-256 digest without its prefix: 64 lowercase hexadecimal digits.
pub fn is_sha256_hex(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

fn read(text: &str) -> Result<ImageReference, &'static str> {
    if is_sha256_hex(text) {
        return Err("64 hexadecimal digits are an image's id, not a name");
    }
    let name = ImageName::split(text);
    let digest = name.digest.map(read_digest).transpose()?;
    let mut tag = name.tag.map(read_tag).transpose()?;
    check_domain(name.full_registry())?;
    check_path(name.path)?;
    if tag.is_none() && digest.is_none() {
        tag = Some(ImageName::DEFAULT_TAG.to_owned());
    }
    Ok(ImageReference { domain: name.full_registry().to_owned(), path: name.full_path(), tag, digest })
}

fn check_domain(domain: &str) -> Result<(), &'static str> {
    let wrong = "the registry before the first '/' must be a host name or address, with a port if needed, e.g. \
                 registry.example.com:5000";
    // An IPv6 address is in brackets, because it contains colons.
    let (host, port) = match domain.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((address, "")) => (address, None),
        Some((address, port)) => (address, Some(port.strip_prefix(':').ok_or(wrong)?)),
        None => domain.split_once(':').map_or((domain, None), |(host, port)| (host, Some(port))),
    };
    let host_is_good = if domain.starts_with('[') {
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b':')
    } else {
        host.split('.').all(|part| {
            let good = part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
            good && !part.is_empty() && !part.starts_with('-') && !part.ends_with('-')
        })
    };
    let port_is_good = port.is_none_or(|port| !port.is_empty() && port.bytes().all(|b| b.is_ascii_digit()));
    if host_is_good && port_is_good { Ok(()) } else { Err(wrong) }
}

fn check_path(path: &str) -> Result<(), &'static str> {
    if path.contains(|c: char| c.is_ascii_uppercase()) {
        return Err("the repository name must be lowercase");
    }
    if path.len() > PATH_MAX_BYTES {
        return Err("the repository name must not be longer than 255 characters");
    }
    let is_letter_or_digit = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    let part_is_good = |part: &str| {
        let edges = part.bytes().next().is_some_and(is_letter_or_digit)
            && part.bytes().last().is_some_and(is_letter_or_digit);
        edges && part.bytes().all(|byte| is_letter_or_digit(byte) || b"._-".contains(&byte))
    };
    if path.split('/').all(part_is_good) {
        return Ok(());
    }
    Err(
        "a repository name consists of lowercase letters, digits, '.', '_' and '-', with '/' between its parts; each part \
         starts and ends with a letter or digit",
    )
}

fn read_tag(tag: &str) -> Result<String, &'static str> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    if tag.is_empty() {
        return Err("the tag after ':' is missing");
    }
    if tag.len() > TAG_MAX_BYTES || tag.starts_with(['.', '-']) || !tag.bytes().all(is_allowed) {
        return Err(
            "a tag consists of up to 128 letters, digits, '.', '_' and '-', and does not start with '.' or '-'",
        );
    }
    Ok(tag.to_owned())
}

fn read_digest(text: &str) -> Result<String, &'static str> {
    match text.strip_prefix("sha256:") {
        Some(digits) if is_sha256_hex(digits) => Ok(text.to_owned()),
        _ => Err("after '@' a digest must follow: sha256: and 64 hexadecimal digits"),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parsed(text: &str) -> ImageReference {
        text.parse().unwrap()
    }

    #[test]
    fn short_and_long_names_are_the_same() {
        for same in [
            "nginx",
            "nginx:latest",
            "library/nginx",
            "docker.io/library/nginx:latest",
            "docker.io/nginx",
            "index.docker.io/nginx",
        ] {
            assert_eq!(parsed(same).canonical(), "docker.io/library/nginx:latest", "{same}");
            assert_eq!(parsed(same).to_string(), "nginx:latest");
        }
        assert_eq!(parsed("localhost:5000/a/b:1").to_string(), "localhost:5000/a/b:1");
    }

    #[test]
    fn every_part_is_reported() {
        let digest = format!("sha256:{}", "0a".repeat(32));
        let both = parsed(&format!("[::1]:5000/a/b:1.25@{digest}"));
        assert_eq!((both.domain(), both.path()), ("[::1]:5000", "a/b"));
        assert_eq!((both.tag(), both.digest()), (Some("1.25"), Some(digest.as_str())));
        let pinned = parsed(&format!("nginx@{digest}"));
        assert_eq!((pinned.tag(), pinned.digest()), (None, Some(digest.as_str())));
        assert_eq!(pinned.to_string(), format!("nginx@{digest}"));
        assert_eq!(pinned.canonical(), format!("docker.io/library/nginx@{digest}"));
        assert_eq!(parsed("HOST/a").domain(), "HOST");
        assert_eq!(parsed("library/a/b").to_string(), "library/a/b:latest");
    }

    #[test]
    fn bad_names_are_refused_with_the_reason() {
        let id = "0a".repeat(32);
        let short_digest = format!("a@sha256:{}", "0".repeat(63));
        for (bad, reason) in [
            ("", "consists of"),
            ("UPPER", "lowercase"),
            ("a/Upper:1", "lowercase"),
            ("nginx:", "tag after ':' is missing"),
            ("a//b", "consists of"),
            ("-a", "consists of"),
            ("a:.x", "a tag consists of"),
            ("a b", "consists of"),
            ("host:port/a", "the registry"),
            ("-x.io/a", "the registry"),
            (id.as_str(), "id, not a name"),
            (short_digest.as_str(), "digest"),
            ("a@", "digest"),
        ] {
            let text = bad.parse::<ImageReference>().unwrap_err().to_string();
            assert!(text.contains(reason), "{bad}: {text}");
        }
    }

    proptest! {
        #[test]
        fn no_text_panics_and_good_ones_read_back(text in "[a-zA-Z0-9.:/@_-]{0,40}|.{0,40}") {
            if let Ok(reference) = text.parse::<ImageReference>() {
                prop_assert_eq!(reference.to_string().parse::<ImageReference>().unwrap(), reference);
            }
        }
    }
}
