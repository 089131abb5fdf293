//! `skep import` and `skep image import`.

use std::path::{Path, PathBuf};

use clap::Args;
use skep_client::{Client, Failure, Query, body_from, body_from_stdin};

use super::progress::{Verbosity, follow};
use super::tag::repository_and_tag;

/// Create an image from a tar archive of a root file system.
#[derive(Debug, Args)]
pub struct Import {
    /// Apply a Dockerfile instruction to the image, e.g. 'CMD ["/bin/sh"]'.
    #[arg(short, long, value_name = "INSTRUCTION")]
    change: Vec<String>,
    /// The tar archive, or - for standard input.
    file: PathBuf,
    /// Name and tag for the image.
    name: Option<String>,
}

impl Import {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut query = Query::new("/images/create").with("fromSrc", "-");
        if let Some(name) = &self.name {
            let (repository, tag) = repository_and_tag(name);
            query = query.with("repo", repository).with("tag", tag);
        }
        for change in &self.change {
            query = query.with("changes", change);
        }
        let body = if self.file == Path::new("-") {
            body_from_stdin()?
        } else {
            let file = tokio::fs::File::open(&self.file).await;
            body_from(file.map_err(|error| Failure::file(&self.file, error))?)
        };
        follow(client.upload(query.as_str(), body).await?, Verbosity::with(false)).await.map(drop)
    }
}
