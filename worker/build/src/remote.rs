//! Files that `ADD` takes from web servers.

use std::path::PathBuf;

use crate::blocking::blocking;
use crate::build::Build;
use crate::digest::{self, Digest};
use crate::entry::{EntryKind, Look, TreeEntry};
use crate::tree::SelectedFiles;
use crate::{BuildError, StepOutput};

/// The mode that Docker gives to a file from a web server.
const MODE: u32 = 0o600;
/// The name of a file whose URL has none, as BuildKit has it.
const UNNAMED: &str = "__unnamed__";

/// A file on a web server.
pub(crate) struct Remote {
    url: String,
    /// The digest of its content, in hexadecimal digits.
    pub(crate) digest: String,
    /// Whether the Dockerfile says the digest.
    checked: bool,
    /// The file, if it had to be downloaded to find out its digest.
    file: Option<TreeEntry>,
}

/// Whether a source is the URL of a file.
pub(crate) fn is_url(source: &str) -> bool {
    source.starts_with("http://") || source.starts_with("https://")
}

/// Masks the user name and password of every URL in a text. The name alone may be a token.
pub(crate) fn without_logins(text: &str) -> String {
    let mut parts = text.split("://");
    let mut masked = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let authority =
            part.split(|c: char| c.is_whitespace() || "/?#".contains(c)).next().unwrap_or_default();
        match authority.rfind('@') {
            Some(at) => masked.extend(["://********", part.split_at(at).1]),
            None => masked.extend(["://", part]),
        }
    }
    masked
}

/// Refuses addresses of what can't be fetched.
pub(crate) fn check(source: &str) -> Result<(), BuildError> {
    let address = source.split(['#', '?']).next().unwrap_or_default();
    let is_git = ["git@", "git://", "ssh://"].iter().any(|start| source.starts_with(start))
        || (is_url(source) && address.trim_end_matches('/').ends_with(".git"));
    let shown = without_logins(source);
    if is_git {
        return Err(BuildError::Refused(format!(
            "ADD can't clone git repositories: add the archive of a release with --unpack=true, or clone {shown} with \
             RUN git clone"
        )));
    }
    if source.starts_with("ftp://") {
        return Err(BuildError::Refused(format!("ADD takes http and https addresses, not {shown}")));
    }
    Ok(())
}

/// Reads a `--checksum` and returns its digits.
pub(crate) fn checksum(text: &str) -> Result<String, BuildError> {
    let digits = text.strip_prefix("sha256:").map(str::to_ascii_lowercase);
    digits
        .filter(|digits| digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit()))
        .ok_or_else(|| BuildError::Refused(format!("--checksum must be sha256: and 64 digits, not {text:?}")))
}

impl Remote {
    /// Finds out what a URL means now. Nothing is downloaded if `digest` says it, or if the server says that the file
    /// is still the one that an earlier build got.
    pub(crate) async fn find(
        build: &Build<'_>,
        url: &str,
        digest: Option<&String>,
        output: &StepOutput<'_>,
    ) -> Result<Self, BuildError> {
        let url = url.to_owned();
        if let Some(digest) = digest {
            return Ok(Self { url, digest: digest.clone(), checked: true, file: None });
        }
        let build_host = build.cache.build_host;
        let key = Digest::new("url").with(&url).finish();
        let known = build_host.remembered(&key).filter(|_| build.cache.used);
        let known = known.as_deref().and_then(|known| known.split_once(' '));
        let path = build.scratch.path();
        let Some(download) = build_host.download(&url, known.map(|(_, etag)| etag), &path, output).await?
        else {
            let digest = known.map_or_else(String::new, |(digest, _)| digest.to_owned());
            return Ok(Self { url, digest, checked: false, file: None });
        };
        let (file, digest) = received(path, download.modified).await?;
        if let Some(etag) = download.etag {
            build_host.remember(&key, &format!("{digest} {etag}"), None);
        }
        Ok(Self { url, digest, checked: false, file: Some(file) })
    }

    /// The file as something to copy. It is downloaded if that was not necessary before.
    pub(crate) async fn select(
        self,
        build: &Build<'_>,
        output: &StepOutput<'_>,
    ) -> Result<(String, Vec<SelectedFiles>), BuildError> {
        let Self { url, digest, checked, file } = self;
        let file = match file {
            Some(file) => file,
            None => {
                let path = build.scratch.path();
                let shown = without_logins(&url);
                let changed =
                    || BuildError::Refused(format!("{shown} changed during the build: build again"));
                let download = build.cache.build_host.download(&url, None, &path, output).await?;
                let (file, found) = received(path, download.ok_or_else(changed)?.modified).await?;
                if found != digest && checked {
                    let message = format!("{shown} has the checksum sha256:{found}, not sha256:{digest}");
                    return Err(BuildError::Refused(message));
                }
                if found == digest { file } else { return Err(changed()) }
            }
        };
        let selected = SelectedFiles { name: PathBuf::from(name(&url)), entries: vec![file] };
        Ok((url, vec![selected]))
    }
}

/// A file that was downloaded, and its digest.
async fn received(path: PathBuf, modified: Option<u64>) -> Result<(TreeEntry, String), BuildError> {
    let look = Look { time: modified.unwrap_or(0), ..Look::new(MODE, (0, 0)) };
    let entry =
        TreeEntry { name: PathBuf::new(), path: path.clone(), kind: EntryKind::File, look, number: None };
    let digest = blocking(move || digest::of_file(&path)).await?;
    Ok((entry, hex::encode(digest)))
}

/// The last name of a URL's path.
fn name(url: &str) -> String {
    let path = url.split(['?', '#']).next().unwrap_or_default();
    let path = path.split_once("://").and_then(|(_, rest)| rest.split_once('/')).map_or("", |(_, path)| path);
    let path = decoded(path);
    let name = path.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    if matches!(name, "" | "." | "..") || name.contains('\0') { UNNAMED.to_owned() } else { name.to_owned() }
}

/// Replaces `%20` and its like by the characters that they stand for.
fn decoded(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let code = part.get(..2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
        match code.zip(part.get(2..)) {
            Some((byte, rest)) => bytes.extend(std::iter::once(byte).chain(rest.bytes())),
            None => bytes.extend(std::iter::once(b'%').chain(part.bytes())),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::{check, checksum, name};

    #[test]
    fn names_come_from_the_path() {
        let table = [
            ("http://a/b", "b"),
            ("https://a/b/c.tar.gz?x=/y#z", "c.tar.gz"),
            ("http://a/b/", "b"),
            ("http://a/", "__unnamed__"),
            ("http://a", "__unnamed__"),
            ("http://a?b", "__unnamed__"),
            ("http://a/b%20c%2fd%c3%a9%zz", "dé%zz"),
            ("http://a/..", "__unnamed__"),
        ];
        for (url, expected) in table {
            assert_eq!(name(url), expected, "{url}");
        }
    }

    #[test]
    fn repositories_are_refused() {
        for source in ["git@a:b.git", "https://a/b.git", "https://a/b.git#v1:docs", "ssh://a/b", "ftp://a/b"]
        {
            assert!(check(source).unwrap_err().to_string().contains(source), "{source}");
        }
        for source in ["https://a/b", "https://a/b.git.txt", "a.git", "github.com/a/b"] {
            check(source).unwrap();
        }
        assert!(checksum("sha256:1").is_err() && checksum(&"a".repeat(64)).is_err());
        assert_eq!(checksum(&format!("sha256:{}", "A".repeat(64))).unwrap(), "a".repeat(64));
    }
}
