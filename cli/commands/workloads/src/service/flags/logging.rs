//! Flags for the log driver.

use clap::Args;
use skep_model::LogDriver;

use super::lists::put_pairs;

/// The log driver of a container or service.
#[derive(Debug, Args)]
pub(crate) struct Logging {
    /// Logging driver for the output.
    #[arg(long, value_name = "DRIVER")]
    log_driver: Option<String>,
    /// Logging driver options.
    #[arg(long, value_name = "NAME=VALUE")]
    log_opt: Vec<String>,
}

impl Logging {
    /// Naming a driver discards the previous driver's options.
    pub(crate) fn apply(&self, place: &mut Option<LogDriver>) {
        if let Some(name) = &self.log_driver {
            *place = (!name.is_empty()).then(|| LogDriver { name: name.clone(), ..LogDriver::default() });
        }
        if !self.log_opt.is_empty() {
            put_pairs(&mut place.get_or_insert_default().options, &self.log_opt);
        }
    }
}
