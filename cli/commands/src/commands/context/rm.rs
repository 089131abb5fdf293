//! `skep context rm`.

use clap::Args;
use skep_client::Failure;
use skep_client::contexts::Contexts;
use skep_terminal::output;

/// Remove one or more contexts.
#[derive(Debug, Args)]
pub(crate) struct Rm {
    /// Remove the context even if it is in use.
    #[arg(short, long)]
    force: bool,
    /// Names of contexts.
    #[arg(required = true, value_name = "CONTEXT")]
    names: Vec<String>,
}

impl Rm {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let mut contexts = Contexts::read()?;
        let (mut removed, mut failures) = (Vec::new(), Vec::new());
        for name in self.names {
            match contexts.remove(&name, self.force) {
                Ok(()) => removed.push(name),
                Err(failure) => failures.push(failure.to_string()),
            }
        }
        if !removed.is_empty() {
            contexts.write()?;
        }
        removed.iter().try_for_each(output::line)?;
        if failures.is_empty() { Ok(()) } else { Err(Failure::Invalid(failures.join("\n"))) }
    }
}
