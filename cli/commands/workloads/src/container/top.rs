//! `skep container top`.

use clap::Args;
use serde::Deserialize;
use skep_client::{Client, Failure, Query};
use skep_terminal::output;

/// Display the running processes of a container.
#[derive(Debug, Args)]
pub struct Top {
    /// Its name or id.
    pub container: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Processes {
    titles: Vec<String>,
    processes: Vec<Vec<String>>,
}

impl Top {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = format!("/containers/{}/top", Query::segment(&self.container));
        let found: Processes = client.get(&path).await?;
        let rows: Vec<&Vec<String>> = std::iter::once(&found.titles).chain(&found.processes).collect();
        // The last column may be long, so it has no width.
        let width =
            |column: usize| rows.iter().filter_map(|row| row.get(column)).map(String::len).max().unwrap_or(0);
        let widths: Vec<usize> = (0..found.titles.len().saturating_sub(1)).map(width).collect();
        for row in rows {
            let cell = |(index, text): (usize, &String)| {
                output::padded(text, widths.get(index).copied().unwrap_or(0))
            };
            output::line(row.iter().enumerate().map(cell).collect::<Vec<_>>().join("   "))?;
        }
        Ok(())
    }
}
