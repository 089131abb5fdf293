//! `skep context update`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::Contexts;
use skep_terminal::output;

use super::endpoint_flag::EndpointFlag;

/// Update a context.
#[derive(Debug, Args)]
pub(crate) struct Update {
    /// Description of the context.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    endpoint: EndpointFlag,
    /// Name of the context.
    #[arg(value_name = "CONTEXT")]
    name: String,
}

impl Update {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut contexts = Contexts::read()?;
        let mut context = contexts.get(&self.name)?.clone();
        if let Some(description) = self.description {
            context.description = description;
        }
        if self.endpoint.is_given() {
            self.endpoint.apply(&mut context)?;
        }
        contexts.replace(&self.name, context);
        contexts.write()?;
        output::line(&self.name)?;
        output::warning(&format!("Successfully updated context \"{}\"", self.name));
        Ok(())
    }
}
