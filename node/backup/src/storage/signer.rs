//! Signed URLs, each of which allows one request to a bucket.

use std::fmt;
use std::time::Duration;

use rusty_s3::{Bucket, S3Action, UrlStyle};
use serde::{Deserialize, Serialize};

use super::checksum::Checksum;
use super::{check_path, join};
use crate::{Error, Location, Result};

/// A URL is used at once, and signed anew for each attempt. S3 allows clocks to differ by as much.
const VALIDITY: Duration = Duration::from_mins(15);
const TOKEN_MAX: usize = 4096;

#[derive(Clone, PartialEq, Eq)]
pub struct Credentials {
    pub access_key: String,
    pub secret_key: String,
    /// Empty unless the credentials are temporary.
    pub session_token: String,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Credentials(..)")
    }
}

/// Paths are relative to a root that only the signer knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    Get(String),
    /// An upload with the header `Content-MD5`, which buckets with Object Lock demand.
    PutWithChecksum {
        path: String,
        md5: Checksum,
    },
    Delete(String),
    /// A page of the files below a directory, or below the root if the prefix is empty.
    List {
        prefix: String,
        token: Option<String>,
    },
}

pub trait Signer: Send + Sync {
    /// The URL for a request.
    ///
    /// # Errors
    /// After [`Error::other`], the request is tried again. Any other error is final.
    fn sign(&self, request: &Request) -> Result<String>;
}

/// Signs with the bucket's credentials, but only for paths below one root. Requests need not be trusted.
#[derive(Debug, Clone)]
pub struct BucketSigner {
    /// If it is an error, that is the answer to every request.
    access: Result<BucketAccess>,
}

#[derive(Debug, Clone)]
struct BucketAccess {
    bucket: Bucket,
    credentials: Credentials,
    /// What all keys start with: empty, or with a slash at the end.
    base: String,
}

impl BucketSigner {
    /// If the location is no bucket or the root is not a valid path, every request is refused.
    pub fn new(location: &Location, credentials: Credentials, root: &str) -> Self {
        Self::below(location, Some(credentials), Some(root))
    }

    /// Without a root, it signs for the whole target.
    pub(crate) fn below(location: &Location, credentials: Option<Credentials>, root: Option<&str>) -> Self {
        Self { access: BucketAccess::new(location, credentials, root) }
    }

    /// Like [`Request::List`], but for one level, with its directories.
    pub(crate) fn sign_children(&self, directory: &str, token: Option<&str>) -> Result<String> {
        self.access()?.list(directory, token, Some("/"))
    }

    fn access(&self) -> Result<&BucketAccess> {
        self.access.as_ref().map_err(Error::clone)
    }
}

impl Signer for BucketSigner {
    fn sign(&self, request: &Request) -> Result<String> {
        let access = self.access()?;
        let (bucket, credentials) = (&access.bucket, access.credentials());
        let key = |path: &str| check_path(path).map(|()| format!("{}{path}", access.base));
        let url = match request {
            Request::Get(path) => bucket.get_object(Some(&credentials), &key(path)?).sign(VALIDITY),
            Request::PutWithChecksum { path, md5 } => {
                let key = key(path)?;
                let mut put = bucket.put_object(Some(&credentials), &key);
                put.headers_mut().insert(Checksum::HEADER, md5.to_string());
                put.sign(VALIDITY)
            }
            Request::Delete(path) => bucket.delete_object(Some(&credentials), &key(path)?).sign(VALIDITY),
            Request::List { prefix, token } => return access.list(prefix, token.as_deref(), None),
        };
        Ok(url.into())
    }
}

impl BucketAccess {
    fn new(location: &Location, credentials: Option<Credentials>, root: Option<&str>) -> Result<Self> {
        let Location::S3 { endpoint, bucket, prefix, region, is_virtual } = location else {
            return Err(Error::Invalid(format!("{location} is not a bucket")));
        };
        let credentials = credentials
            .ok_or_else(|| Error::Invalid(format!("{location} needs an access key and a secret key")))?;
        root.map_or(Ok(()), check_path)?;
        let base = join(prefix, root.unwrap_or_default());
        let style = if *is_virtual { UrlStyle::VirtualHost } else { UrlStyle::Path };
        let bucket = endpoint
            .parse()
            .ok()
            .and_then(|url| Bucket::new(url, style, bucket.clone(), region.clone()).ok())
            .ok_or_else(|| Error::Invalid(format!("{endpoint} is not the address of a server")))?;
        Ok(Self { bucket, credentials, base: if base.is_empty() { base } else { base + "/" } })
    }

    fn credentials(&self) -> rusty_s3::Credentials {
        let Credentials { access_key, secret_key, session_token } = &self.credentials;
        // An empty token is left out of the URL.
        rusty_s3::Credentials::new_with_token(access_key, secret_key, session_token)
    }

    /// The prefix always ends with a slash, so `db.1` never matches `db.10`.
    fn list(&self, directory: &str, token: Option<&str>, delimiter: Option<&str>) -> Result<String> {
        let mut prefix = self.base.clone();
        if !directory.is_empty() {
            let directory = directory.strip_suffix('/').unwrap_or(directory);
            check_path(directory)?;
            prefix.extend([directory, "/"]);
        }
        let credentials = self.credentials();
        let mut list = self.bucket.list_objects_v2(Some(&credentials));
        list.with_prefix(prefix);
        if let Some(token) = token {
            if token.len() > TOKEN_MAX {
                return Err(Error::Invalid("the token of a list is too long".into()));
            }
            list.with_continuation_token(token);
        }
        if let Some(delimiter) = delimiter {
            list.with_delimiter(delimiter);
        }
        Ok(list.sign(VALIDITY).into())
    }
}

#[cfg(test)]
mod tests {
    use reqwest::Url;

    use super::*;

    fn signer(root: &str) -> BucketSigner {
        let credentials = Credentials {
            access_key: "access".into(),
            secret_key: "secret".into(),
            session_token: String::new(),
        };
        BucketSigner::new(&Location::parse("s3://s3.example/bucket/site", None).unwrap(), credentials, root)
    }

    fn list(prefix: &str, token: Option<&str>) -> Request {
        Request::List { prefix: prefix.into(), token: token.map(Into::into) }
    }

    #[test]
    fn only_paths_below_the_root_are_signed() {
        let url = signer("db.1").sign(&Request::Get("keys/a".into())).unwrap();
        assert!(url.starts_with("https://s3.example/bucket/site/db.1/keys/a?"), "{url}");
        let long = "a".repeat(2000);
        let wrong =
            ["..", "../db.2/config", "a/../..", ".", "/a", "/", "a//b", "%2e%2e/a", "..%2fa", "..\\a"];
        for path in wrong.into_iter().chain(["a?acl", "a#b", "a b", "a\n", "a\0", "．．/a", &long]) {
            let owned = || path.to_owned();
            for request in [
                Request::Get(owned()),
                Request::PutWithChecksum { path: owned(), md5: Checksum::of(&[]) },
                Request::Delete(owned()),
                list(path, None),
            ] {
                assert!(matches!(signer("db.1").sign(&request), Err(Error::Invalid(_))), "{request:?}");
            }
            assert!(signer(path).sign(&list("", None)).is_err(), "{path}");
        }
        assert!(signer("db.1").sign(&Request::Delete(String::new())).is_err());
        assert!(signer("").sign(&list("", None)).is_err());
    }

    #[test]
    fn a_list_cannot_match_a_sibling() {
        for (prefix, signed) in
            [("", "site/db.1/"), ("data", "site/db.1/data/"), ("data/", "site/db.1/data/")]
        {
            let url =
                Url::parse(&signer("db.1").sign(&list(prefix, Some("a&prefix=site/"))).unwrap()).unwrap();
            let prefixes: Vec<_> =
                url.query_pairs().filter(|pair| pair.0 == "prefix").map(|pair| pair.1).collect();
            assert_eq!(prefixes, [signed]);
        }
    }

    #[test]
    fn the_bucket_can_be_in_the_host_and_a_token_in_the_query() {
        let credentials =
            Credentials { access_key: "a".into(), secret_key: "s".into(), session_token: "t+".into() };
        let location = Location::parse("s3+virtual://s3.example/bucket/site", None).unwrap();
        let request = Request::Get("config".into());
        let url = BucketSigner::new(&location, credentials, "db").sign(&request).unwrap();
        assert!(url.starts_with("https://bucket.s3.example/site/db/config?"), "{url}");
        assert!(url.contains("&X-Amz-Security-Token=t%2B&"), "{url}");
        assert!(!signer("db").sign(&request).unwrap().contains("Token"));
    }
}
