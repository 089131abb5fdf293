//! `skep tag` and `skep image tag`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_model::ImageName;

/// Tag an image with another name.
#[derive(Debug, Args)]
pub struct Tag {
    /// Name or id of an image.
    source: String,
    /// The new name.
    target: String,
}

impl Tag {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (repository, tag) = repository_and_tag(&self.target);
        let path = format!("/images/{}/tag", Query::segment(&self.source));
        let query = Query::new(path).with("repo", repository).with("tag", tag);
        client.post::<Nothing>(query.as_str(), &Nothing::Null).await.map(drop)
    }
}

/// A new name as the API takes it. One with a digest stays whole, so that the daemon refuses it.
pub(super) fn repository_and_tag(text: &str) -> (&str, &str) {
    match ImageName::split(text) {
        ImageName { repository, tag, digest: None, .. } => (repository, tag.unwrap_or_default()),
        _ => (text, ""),
    }
}
