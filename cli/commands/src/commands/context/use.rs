//! `skep context use`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::{CONTEXT_VARIABLE, Contexts, DaemonSelection, HOST_VARIABLE};
use skep_terminal::output;

/// Set the current context.
#[derive(Debug, Args)]
pub(crate) struct Use {
    /// Name of the context; "default" means the daemon on this host.
    #[arg(value_name = "CONTEXT")]
    name: String,
}

impl Use {
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        let mut contexts = Contexts::read()?;
        contexts.use_always(&self.name)?;
        contexts.write()?;
        output::line(&self.name)?;
        output::warning(&format!("Current context is now \"{}\"", self.name));
        let stronger = [(HOST_VARIABLE, &choice.host), (CONTEXT_VARIABLE, &choice.context)];
        if let Some((variable, _)) = stronger.iter().find(|(_, value)| value.is_some()) {
            output::warning(&format!(
                "Warning: {variable} environment variable overrides the active context. To use the context, unset {variable}, or name \
                 it with --context"
            ));
        }
        Ok(())
    }
}
