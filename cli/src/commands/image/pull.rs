//! `skep pull` and `skep image pull`.

use clap::Args;
use skep_image::Reference;
use skep_model::ImageName;

use super::transfer::{follow, logged_in};
use crate::client::{Client, Query};
use crate::failure::Failure;
use crate::output;

/// Download an image from a registry.
#[derive(Debug, Args)]
pub(crate) struct Pull {
    /// Download all tagged images in the repository.
    #[arg(short, long)]
    all_tags: bool,
    /// Pull the image for this platform, e.g. linux/arm64.
    #[arg(long, value_name = "PLATFORM")]
    platform: Option<String>,
    /// Print only the image's name.
    #[arg(short, long)]
    quiet: bool,
    /// Accepted for Docker's scripts and ignored: images are always checked by their digests.
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    disable_content_trust: Option<bool>,
    /// NAME[:TAG] or NAME@DIGEST.
    image: String,
}

/// Pulls an image without showing progress, for commands that need it. Without a platform, it is the node's.
///
/// # Errors
/// If the image's name is invalid or the pull fails.
pub(crate) async fn pull(client: &Client, image: &str, platform: Option<&str>) -> Result<(), Failure> {
    let image: Reference = image.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
    let tag = image.digest().or_else(|| image.tag()).unwrap_or("latest");
    let query = Query::new("/images/create").with("fromImage", image.repository()).with("tag", tag);
    let query = query.with_some("platform", platform);
    follow(logged_in(client, image.domain())?.begin(query.as_str()).await?, true).await
}

impl Pull {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let image: Reference = self.image.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
        let named = ImageName::split(&self.image).has_version();
        if self.all_tags && named {
            return Err(Failure::Invalid(
                "tag can't be used with --all-tags/-a: name the repository alone".into(),
            ));
        }
        let tag = image.digest().or_else(|| image.tag()).unwrap_or("latest");
        if !self.all_tags && !named && !self.quiet {
            output::line(format!("Using default tag: {tag}"))?;
        }
        let query = Query::new("/images/create")
            .with("fromImage", image.repository())
            .with_some("tag", Some(tag).filter(|_| !self.all_tags))
            .with_some("platform", self.platform.as_deref());
        let lines = logged_in(client, image.domain())?.begin(query.as_str()).await?;
        follow(lines, self.quiet).await?;
        if self.all_tags {
            return output::line(image.repository());
        }
        output::line(image.canonical())
    }
}
