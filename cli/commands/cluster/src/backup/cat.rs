//! `skep backup cat`.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::saved::{check_output, write_archive};

/// Print a dump: the output that a backup's command has written. Pipe it into the database to restore it.
#[derive(Debug, Args)]
pub struct Cat {
    /// Write to a file instead of standard output.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Id from "skep backup ls".
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    id: String,
}

impl Cat {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        check_output(self.output.as_deref())?;
        let dump = client.stream(&format!("/backups/{}/dump", Query::segment(&self.id))).await?;
        write_archive(dump, self.output.as_deref()).await
    }
}
