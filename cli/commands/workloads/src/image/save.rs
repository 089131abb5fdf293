//! `skep save` and `skep image save`.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::saved::{check_output, write_archive};

/// Save one or more images to a tar archive, or to standard output.
#[derive(Debug, Args)]
pub struct Save {
    /// Write to a file instead of standard output.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Names or ids.
    #[arg(required = true)]
    images: Vec<String>,
}

impl Save {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        check_output(self.output.as_deref())?;
        let query =
            self.images.iter().fold(Query::new("/images/get"), |query, name| query.with("names", name));
        write_archive(client.stream(query.as_str()).await?, self.output.as_deref()).await
    }
}
