//! Where a target is.

use std::fmt;
use std::path::{Component, Path, PathBuf};

use reqwest::Url;

use crate::storage::{is_plain, join};
use crate::{Error, Result};

const VIRTUAL: &str = "s3+virtual://";
/// How a location may start, and the scheme that it then has. The last three are restic's.
const SCHEMES: [(&str, &str); 7] = [
    (VIRTUAL, "https"),
    ("s3://", "https"),
    ("s3+https://", "https"),
    ("s3+http://", "http"),
    ("s3:https://", "https"),
    ("s3:http://", "http"),
    ("s3:", "https"),
];
/// Providers whose hosts are named `s3.REGION.` and this.
const REGIONAL: [&str; 5] =
    ["amazonaws.com", "backblazeb2.com", "wasabisys.com", "scw.cloud", "io.cloud.ovh.net"];
/// What servers without regions expect.
const DEFAULT_REGION: &str = "us-east-1";

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Location {
    S3 {
        /// Scheme, host and port, such as `https://s3.example.com`.
        endpoint: String,
        bucket: String,
        /// Without slashes at its ends. It may be empty.
        prefix: String,
        region: String,
        /// Whether requests name the bucket in the host, and not in the path.
        is_virtual: bool,
    },
    Directory(PathBuf),
}

impl Location {
    /// Without a region, that in the name of a well-known host is taken, or else `us-east-1`.
    ///
    /// # Errors
    /// If the text is not a location. The message does not repeat it, since it may contain credentials.
    pub fn parse(text: &str, region: Option<&str>) -> Result<Self> {
        if text.starts_with('/') {
            return directory(Path::new(text), region);
        }
        let known = SCHEMES.iter().find_map(|(start, scheme)| Some((scheme, text.strip_prefix(start)?)));
        let (scheme, rest) = known.ok_or_else(|| {
            invalid("write s3://HOST/BUCKET[/PREFIX], s3+http://HOST/BUCKET[/PREFIX] or an absolute path")
        })?;
        let (host, path) = rest.trim_end_matches('/').split_once('/').unwrap_or((rest, ""));
        let (bucket, prefix) = path.split_once('/').unwrap_or((path, ""));
        if host.contains('@') {
            return Err(invalid("give the credentials apart from it"));
        }
        if bucket.is_empty() {
            return Err(invalid(
                "it needs a host and a bucket, as in s3://s3.eu-west-1.amazonaws.com/BUCKET",
            ));
        }
        if !is_plain(path) {
            return Err(invalid(
                "a bucket and a prefix are names of letters, digits and ._-=@ with / between them",
            ));
        }
        let url = Url::parse(&format!("{scheme}://{host}")).ok().filter(|_| !host.contains(['?', '#', '\\']));
        let url = url.ok_or_else(|| invalid("its host or port is not well formed"))?;
        let region = region.or_else(|| region_in(url.host_str()?)).unwrap_or(DEFAULT_REGION);
        if !is_plain(region) || region.contains('/') {
            return Err(invalid("a region is one word, such as eu-west-1"));
        }
        let endpoint = url.origin().ascii_serialization();
        Ok(Self::S3 {
            endpoint,
            bucket: bucket.into(),
            prefix: prefix.into(),
            region: region.into(),
            is_virtual: text.starts_with(VIRTUAL),
        })
    }

    /// What to give `restic -r` for the repository at this path.
    pub fn restic_url(&self, path: &str) -> String {
        match self {
            Self::S3 { endpoint, bucket, prefix, .. } => {
                format!("s3:{endpoint}/{}", join(bucket, &join(prefix, path)))
            }
            Self::Directory(directory) => directory.join(path).display().to_string(),
        }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::S3 { endpoint, bucket, prefix, is_virtual, .. } => {
                match endpoint.strip_prefix("https://") {
                    Some(host) if *is_virtual => write!(f, "{VIRTUAL}{host}/{}", join(bucket, prefix)),
                    Some(host) => write!(f, "s3://{host}/{}", join(bucket, prefix)),
                    None => write!(f, "s3+{endpoint}/{}", join(bucket, prefix)),
                }
            }
            Self::Directory(directory) => directory.display().fmt(f),
        }
    }
}

fn directory(path: &Path, region: Option<&str>) -> Result<Location> {
    if region.is_some() {
        return Err(invalid("a directory has no region"));
    }
    if path.parent().is_none() || path.components().any(|part| part == Component::ParentDir) {
        return Err(invalid("name a directory below /, without .."));
    }
    Ok(Location::Directory(path.components().collect()))
}

fn region_in(host: &str) -> Option<&str> {
    let (region, provider) = host.strip_prefix("s3.")?.split_once('.')?;
    REGIONAL.contains(&provider).then_some(region)
}

fn invalid(reason: &str) -> Error {
    Error::Invalid(format!("this is not the location of a backup target: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_has_one_form() {
        for (text, shown, restic) in [
            ("s3://s3.example/b", "s3://s3.example/b", "s3:https://s3.example/b/swarm"),
            (
                "s3:https://S3.example:443/b/p/q/",
                "s3://s3.example/b/p/q",
                "s3:https://s3.example/b/p/q/swarm",
            ),
            ("s3:s3.example/b", "s3://s3.example/b", "s3:https://s3.example/b/swarm"),
            ("s3:http://[::1]:9000/b", "s3+http://[::1]:9000/b", "s3:http://[::1]:9000/b/swarm"),
            ("s3+virtual://s3.example/b/", "s3+virtual://s3.example/b", "s3:https://s3.example/b/swarm"),
            ("/mnt//backups/", "/mnt/backups", "/mnt/backups/swarm"),
        ] {
            let location = Location::parse(text, None).unwrap();
            assert_eq!(
                (location.to_string().as_str(), location.restic_url("swarm").as_str()),
                (shown, restic)
            );
            assert_eq!(Location::parse(shown, None), Ok(location));
        }
    }

    #[test]
    fn the_region_comes_from_the_user_or_the_host() {
        for (host, given, expected) in [
            ("s3.eu-west-1.amazonaws.com", None, "eu-west-1"),
            ("s3.eu-west-1.amazonaws.com", Some("other"), "other"),
            ("s3.amazonaws.com", None, "us-east-1"),
            ("s3.home.example", None, "us-east-1"),
        ] {
            let location = Location::parse(&format!("s3://{host}/b"), given).unwrap();
            assert!(matches!(location, Location::S3 { region, .. } if region == expected), "{host}");
        }
    }

    #[test]
    fn wrong_locations_are_refused_without_being_repeated() {
        let buckets =
            ["s3://bucket", "s3:///b", "s3://h/b/../c", "s3://h//p", "s3://h:x/b", "s3://a:hidden@h/b"];
        for text in buckets.into_iter().chain(["", "backups", "/", "/a/../b", "https://h/b", "s3://h?x/b"]) {
            assert!(!Location::parse(text, None).unwrap_err().to_string().contains("hidden"), "{text}");
        }
    }
}
