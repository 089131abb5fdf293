//! `skep push` and `skep image push`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::{ImageName, ImageReference};
use skep_terminal::output;
use skep_terminal::registry_login::logged_in;

use super::transfer::follow;

/// Upload an image to a registry.
#[derive(Debug, Args)]
pub struct Push {
    /// Push all tags of an image to the repository.
    #[arg(short, long)]
    all_tags: bool,
    /// Suppress verbose output.
    #[arg(short, long)]
    quiet: bool,
    /// Accepted for Docker's scripts and ignored: images are not signed.
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    disable_content_trust: Option<bool>,
    /// NAME[:TAG].
    image: String,
}

impl Push {
    pub(super) fn of(image: &str, quiet: bool) -> Self {
        Self { all_tags: false, quiet, disable_content_trust: None, image: image.to_owned() }
    }

    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let image: ImageReference =
            self.image.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
        if image.digest().is_some() {
            return Err(Failure::Invalid("cannot push a digest reference: name the image by its tag".into()));
        }
        let named = ImageName::split(&self.image).has_version();
        if self.all_tags && named {
            return Err(Failure::Invalid(
                "tag can't be used with --all-tags/-a: name the repository alone".into(),
            ));
        }
        let repository = image.repository();
        if !self.all_tags && !named && !self.quiet {
            output::line("Using default tag: latest")?;
        }
        let path = format!("/images/{}/push", Query::segment(&repository));
        let tag = if self.all_tags { None } else { Some(image.tag().unwrap_or("latest")) };
        let query = Query::new(path).with_some("tag", tag);
        follow(logged_in(client, image.domain())?.begin(query.as_str()).await?, self.quiet).await?;
        if self.quiet { output::line(image.canonical()) } else { Ok(()) }
    }
}
