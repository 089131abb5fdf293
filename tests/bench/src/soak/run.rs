//! Runs one round after the other, and takes a sample after each.

#![expect(clippy::print_stdout, reason = "it prints its results")]

use std::collections::BTreeMap;
use std::fs::File;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

use super::arguments::Arguments;
use super::gauges::Sample;
use super::swarm::Swarm;
use super::{past, round, table, verdict};
use crate::interrupt;
use crate::patience::rest;

/// Time for the daemons to finish what a round has begun.
const SETTLE: Duration = Duration::from_secs(2);

/// Runs all rounds. Returns whether all is well.
///
/// # Errors
/// If the hosts cannot be used.
pub fn run(arguments: &Arguments) -> Result<bool> {
    let mut file = arguments.samples.as_ref().map(File::create).transpose().context("create --samples")?;
    let swarm = Swarm::start(arguments.default_limits)?;
    if !arguments.young {
        past::fill(&swarm)?;
    }
    let loads = swarm.loads(arguments.requests);
    let (begun, length) = (Instant::now(), Duration::from_secs(60) * arguments.minutes);
    let (mut samples, mut faults, mut done) = (Vec::new(), Vec::new(), BTreeMap::<&str, u32>::new());
    for number in (1..).take_while(|_| begun.elapsed() < length) {
        let next = Instant::now() + Duration::from_secs(arguments.pace.into());
        for (name, operation) in round::operations(number) {
            let result = operation(&swarm, number);
            interrupt::check()?;
            match result {
                Ok(()) => *done.entry(name).or_default() += 1,
                Err(error) => {
                    eprintln!("round {number}, {name}: {error:#}");
                    faults.push(format!("round {number}, {name}: {error:#}"));
                }
            }
        }
        rest(next.saturating_duration_since(Instant::now()).max(SETTLE))?;
        let sample = Sample::take(&swarm.cluster, begun.elapsed())?;
        eprintln!("{:>4} s  round {number}", sample.at.as_secs());
        file.as_mut().map(|file| table::write(file, &sample)).transpose()?;
        samples.push(sample);
    }
    table::print(&samples);
    done.iter().for_each(|(name, count)| println!("{count:>7} {name}"));
    for (name, load) in loads {
        let (answered, failures) = load.count();
        println!("{answered:>7} requests to {name}");
        faults.extend(
            failures
                .first()
                .map(|first| format!("{} requests to {name} failed, first {first}", failures.len())),
        );
    }
    faults.extend(verdict::faults(&samples, arguments.default_limits));
    faults.iter().for_each(|fault| println!("FAULT {fault}"));
    Ok(faults.is_empty())
}
