//! Finds a short list of commands that fails like the whole one.

use std::io;

use crate::options::Options;
use crate::outcome::Outcome;
use crate::run::run;
use crate::scenario::Scenario;

/// Leaves out the nemesis if it can, then ever smaller parts of the commands. Returns the last run that failed.
pub(crate) fn shrink(options: &Options, outcome: &Outcome) -> io::Result<(Options, Outcome)> {
    let kind = |outcome: &Outcome| Some(outcome.violation.as_ref()?.split(' ').take(2).collect::<String>());
    let fails =
        |options: Options| run(&options).map(|new| (kind(&new) == kind(outcome)).then_some((options, new)));
    let calm = fails(Options { scenario: Scenario::Commands, ..options.clone() })?;
    let mut best = calm.unwrap_or_else(|| (options.clone(), outcome.clone()));
    let mut size = best.1.commands.commands.len();
    while size > 1 {
        size = size.div_ceil(2);
        let mut start = 0;
        while start < best.1.commands.commands.len() {
            let mut list = best.1.commands.clone();
            list.commands.drain(start..list.commands.len().min(start + size));
            match fails(Options { commands: Some(list), ..best.0.clone() })? {
                Some(shorter) => best = shorter,
                None => start += size,
            }
        }
    }
    Ok(best)
}
