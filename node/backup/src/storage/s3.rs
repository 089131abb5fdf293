//! Files in a bucket, reached only through signed URLs.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use reqwest::{Client, Method};
use rusty_s3::actions::{ListObjectsV2, ListObjectsV2Response};
use tokio::runtime::Handle;

use super::http::{Http, S3Request};
use super::{
    BucketSigner, Checksum, Children, ListedFile, ReadRange, Request, RetryPolicy, Signer, Storage, join,
};
use crate::{Error, Progress, Result};

/// More than any answer but a file has.
const ANSWER: ReadRange = ReadRange::Whole { max_bytes: 8 << 20 };
const AMAZON_NAMESPACE: &str = "http://s3.amazonaws.com/doc/2006-03-01/";

#[derive(Clone)]
pub struct S3Storage {
    http: Http,
    signer: Arc<dyn Signer>,
}

impl S3Storage {
    /// Its calls block on the runtime, so they must not be made from async code.
    pub fn new(handle: Handle, client: Client, signer: Arc<dyn Signer>) -> Self {
        Self { http: Http { handle, client, patience: RetryPolicy::default() }, signer }
    }

    #[must_use]
    pub fn with_patience(mut self, patience: RetryPolicy) -> Self {
        self.http.patience = patience;
        self
    }

    /// One level of a directory. Only who has the credentials can ask for that.
    pub(crate) fn children(&self, signer: &BucketSigner, directory: &str) -> Result<Children> {
        self.pages(directory, |token| signer.sign_children(directory, token), &Progress::default())
    }

    fn pages(
        &self,
        directory: &str,
        sign: impl Fn(Option<&str>) -> Result<String>,
        progress: &Progress,
    ) -> Result<Children> {
        let path = if directory.is_empty() { "its files" } else { directory };
        let call = S3Request { action: "list", path, method: Method::GET, body: None, part: ANSWER };
        let invalid = || Error::Refused(format!("list {path}: its answer is not that of an S3 server"));
        let (mut found, mut token) = (Children::default(), None);
        loop {
            let answer = match self.http.send(&call, || sign(token.as_deref()), progress) {
                Err(Error::Missing(_)) if token.is_none() => return Ok(found),
                other => other?,
            };
            let page = parse_listing(&String::from_utf8_lossy(&answer.body)).ok_or_else(invalid)?;
            // The answer has whole keys. Only the URL tells which part of them is the root.
            let prefix = answer.url.query_pairs().find(|pair| pair.0 == "prefix").unwrap_or_default().1;
            let relative = |key: &str| {
                let rest = key.strip_prefix(&*prefix).ok_or_else(invalid)?;
                Ok(join(directory, rest.trim_end_matches('/')))
            };
            for file in page.contents.iter().filter(|file| !file.key.ends_with('/')) {
                found.files.push(ListedFile {
                    path: relative(&file.key)?,
                    size_bytes: file.size.ok_or_else(invalid)?,
                });
            }
            for common in &page.common_prefixes {
                found.directories.push(relative(&common.prefix)?);
            }
            match page.next_continuation_token {
                None => return Ok(found),
                next if next == token => return Err(invalid()),
                next => token = next,
            }
        }
    }
}

impl Storage for S3Storage {
    fn get(&self, path: &str, part: ReadRange, progress: &Progress) -> Result<Vec<u8>> {
        let call = S3Request { action: "read", path, method: Method::GET, body: None, part };
        Ok(self.http.send(&call, || self.signer.sign(&Request::Get(path.into())), progress)?.body)
    }

    fn put(&self, path: &str, bytes: Bytes, progress: &Progress) -> Result<()> {
        let md5 = Checksum::of(&bytes);
        let call =
            S3Request { action: "write", path, method: Method::PUT, body: Some((bytes, md5)), part: ANSWER };
        let sign = || self.signer.sign(&Request::PutWithChecksum { path: path.into(), md5 });
        self.http.send(&call, sign, progress).map(drop)
    }

    fn delete(&self, path: &str, progress: &Progress) -> Result<()> {
        let call = S3Request { action: "delete", path, method: Method::DELETE, body: None, part: ANSWER };
        match self.http.send(&call, || self.signer.sign(&Request::Delete(path.into())), progress) {
            Ok(_) | Err(Error::Missing(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn list(&self, directory: &str, progress: &Progress) -> Result<Vec<ListedFile>> {
        let sign = |token: Option<&str>| {
            self.signer.sign(&Request::List { prefix: format!("{directory}/"), token: token.map(Into::into) })
        };
        Ok(self.pages(directory, sign, progress)?.files)
    }
}

impl fmt::Debug for S3Storage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("S3Storage").finish_non_exhaustive()
    }
}

/// The parser accepts only Amazon's XML namespace. Google Cloud Storage has another, and some servers have none.
fn parse_listing(xml: &str) -> Option<ListObjectsV2Response> {
    let in_amazon_namespace = || {
        let (prolog, rest) = xml.split_once("<ListBucketResult")?;
        let (attributes, content) = rest.split_once('>')?;
        let others =
            Vec::from_iter(attributes.split_whitespace().filter(|it| !it.starts_with("xmlns="))).join(" ");
        Some(format!("{prolog}<ListBucketResult xmlns=\"{AMAZON_NAMESPACE}\" {others}>{content}"))
    };
    let parse = |xml: &str| ListObjectsV2::parse_response(xml).ok();
    parse(xml).or_else(|| parse(&in_amazon_namespace()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listing_is_read_in_any_namespace() {
        let amazon = format!(" xmlns=\"{AMAZON_NAMESPACE}\"");
        for namespace in [&amazon, " xmlns='http://doc.s3.amazonaws.com/2006-03-01'", ""] {
            let xml = format!(
                "<?xml version='1.0' encoding='UTF-8'?><ListBucketResult{namespace}><Name>b</Name><Prefix/>\
                 <IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>\
                 <Contents><Key>config</Key><Generation>1</Generation><Size>5</Size></Contents>\
                 <CommonPrefixes><Prefix>keys/</Prefix></CommonPrefixes></ListBucketResult>"
            );
            let page = parse_listing(&xml).unwrap();
            assert_eq!((&*page.contents[0].key, page.contents[0].size), ("config", Some(5)));
            assert_eq!(page.common_prefixes[0].prefix, "keys/");
            assert_eq!(page.next_continuation_token.as_deref(), Some("next"));
        }
        assert!(parse_listing("<html><body>Sign in</body></html>").is_none());
    }
}
