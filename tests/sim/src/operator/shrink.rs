//! Finds a short list of commands that fails like the whole one.

use std::io;

use crate::options::Options;
use crate::outcome::Outcome;
use crate::run::run;
use crate::scenario::Scenario;

/// Leaves out the nemesis if it can, then ever smaller parts of the commands. Returns the last run that failed.
pub(crate) fn shrink(options: &Options, outcome: &Outcome) -> io::Result<(Options, Outcome)> {
    let kind = |outcome: &Outcome| Some(outcome.violation.as_ref()?.split(' ').take(2).collect::<String>());
    let numbers =
        |outcome: &Outcome| Vec::from_iter(outcome.commands.iter().map(|it| it.0).filter(|it| *it > 0));
    let fails =
        |options: Options| run(&options).map(|new| (kind(&new) == kind(outcome)).then_some((options, new)));
    let calm = fails(Options { scenario: Scenario::Commands, ..options.clone() })?;
    let mut best = calm.unwrap_or_else(|| (options.clone(), outcome.clone()));
    let mut size = numbers(&best.1).len();
    while size > 1 {
        size = size.div_ceil(2);
        for part in numbers(&best.1).chunks(size) {
            // The first deployment has the number 0, and is always made.
            let only =
                numbers(&best.1).into_iter().filter(|number| !part.contains(number)).chain([0]).collect();
            best = fails(Options { only: Some(only), ..best.0.clone() })?.unwrap_or(best);
        }
    }
    Ok(best)
}
