//! `skep commit`.

use clap::Args;
use serde::Deserialize;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::output;

/// Create a new image from a container's changes.
#[derive(Debug, Args)]
pub struct Commit {
    /// Author of the image.
    #[arg(short, long, value_name = "TEXT")]
    author: Option<String>,
    /// Apply a Dockerfile instruction to the image, e.g. 'CMD ["/bin/sh"]'.
    #[arg(short, long, value_name = "INSTRUCTION")]
    change: Vec<String>,
    /// Commit message.
    #[arg(short, long, value_name = "TEXT")]
    message: Option<String>,
    /// Pause the container during the commit; --pause=false to let it run.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_missing_value = "true", default_value = "true", value_name = "BOOL")]
    pause: bool,
    /// Its name or id.
    container: String,
    /// The image's name.
    #[arg(value_name = "NAME[:TAG]")]
    image: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CommitResponse {
    id: String,
}

impl Commit {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut query = Query::new("/commit")
            .with("container", &self.container)
            .with_some("repo", self.image.as_deref())
            .with_some("author", self.author.as_deref())
            .with_some("comment", self.message.as_deref())
            .with("pause", if self.pause { "1" } else { "0" });
        for change in &self.change {
            query = query.with("changes", change);
        }
        let made: CommitResponse = client.post(query.as_str(), &Nothing::Null).await?;
        output::line(made.id)
    }
}
