//! `skep secret create` and `skep config create`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::{self as model, Labels};
use skep_rest::{ContentCreated, ContentSpec};
use skep_terminal::output;
use skep_workload_commands::service::flags::lists::put_pairs;

use super::noun::{Noun, content};

/// Create a secret or config from a file or standard input.
#[derive(Debug, Args)]
pub(crate) struct Create {
    /// Labels.
    #[arg(short, long, value_name = "KEY[=VALUE]")]
    label: Vec<String>,
    /// Render the content as a template for each task; golang is the only driver.
    #[arg(long, value_name = "DRIVER", value_parser = ["golang"])]
    template_driver: Option<String>,
    /// Docker's flag for external secret stores, which Skep does not support.
    #[arg(short, long, hide = true)]
    driver: Option<String>,
    /// Name of the secret or config.
    name: String,
    /// The file to read, or - for standard input.
    #[arg(default_value = "-")]
    file: String,
}

impl Create {
    pub(crate) async fn run(self, noun: Noun, client: &Client) -> Result<(), Failure> {
        if self.driver.is_some() {
            let text = "--driver is not supported: Skep stores secrets itself. Leave it out";
            return Err(Failure::Invalid(text.into()));
        }
        let mut labels = Labels::new();
        put_pairs(&mut labels, &self.label);
        let spec = model::ContentSpec { name: self.name, labels, templated: self.template_driver.is_some() };
        let body = ContentSpec::new(&spec, &content(&self.file)?);
        let created: ContentCreated = client.post(&format!("/{}s/create", noun.word()), &body).await?;
        output::line(created.id)
    }
}
