//! `skep context create`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::{Context, Contexts, DEFAULT, HOST_VARIABLE};
use skep_terminal::output;

use super::endpoint_flag::EndpointFlag;

/// Create a context.
///
/// For example: skep context create prod --docker host=ssh://ann@node1
#[derive(Debug, Args)]
pub(crate) struct Create {
    /// Description of the context.
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    description: String,
    #[command(flatten)]
    endpoint: EndpointFlag,
    /// Copy the daemon's address from this context.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "endpoint")]
    from: Option<String>,
    /// Name of the context.
    #[arg(value_name = "CONTEXT")]
    name: String,
}

impl Create {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut contexts = Contexts::read()?;
        let mut context = match self.from.as_deref() {
            None | Some(DEFAULT) => Context::of_environment(std::env::var(HOST_VARIABLE).ok()),
            Some(from) => contexts.get(from)?.clone(),
        };
        context.description = self.description;
        if self.endpoint.is_given() {
            self.endpoint.apply(&mut context)?;
        }
        contexts.add(&self.name, context)?;
        contexts.write()?;
        output::line(&self.name)?;
        output::warning(&format!("Successfully created context \"{}\"", self.name));
        Ok(())
    }
}
