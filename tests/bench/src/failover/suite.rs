//! Runs all measures.

use anyhow::{Context, Result};
use skep_harness::{Host, Switch};

use super::arguments::Arguments;
use super::busy::busy;

use super::freezes::freezes;
use super::leader_kills::leader_kills;
use super::machine::Machine;
use super::restarts::restarts;
use super::row::Row;
use super::swarm::Swarm;
use super::worker_kills::worker_kills;
use crate::docker_host::DockerHost;
use crate::peers::Peers;
use crate::workload::Service;

/// Number of tasks that must keep running all the time.
const REPLICAS: u32 = 30;

/// Measures Skep, then Docker. Calls `report` after each measure. Returns whether all bounds hold.
///
/// # Errors
/// If a daemon fails, or the run is interrupted. Everything that was started is removed by then.
pub fn run(arguments: &Arguments, mut report: impl FnMut(&Row) -> Result<()>) -> Result<bool> {
    let peers = Peers { docker: arguments.docker.clone(), no_peers: arguments.no_peers, ..Peers::default() }
        .found()?;
    let mut well = true;
    let mut judge = |row: Row| {
        well &= row.holds();
        report(&row)
    };
    side("Skep", arguments, &mut judge, |switch, number| Ok(Box::new(Host::on(switch, number))))?;
    if let Some(dockerd) = &peers.docker {
        eprintln!("{}", crate::peers::version(dockerd)?);
        let on = |switch: &Switch, number| {
            anyhow::Ok(Box::new(DockerHost::on(switch, number, dockerd)?) as Box<dyn Machine>)
        };
        side("Docker", &arguments.for_peer(), &mut judge, on)?;
    }
    Ok(well)
}

fn side(
    name: &'static str,
    arguments: &Arguments,
    report: &mut dyn FnMut(Row) -> Result<()>,
    make: impl Fn(&Switch, u8) -> Result<Box<dyn Machine>>,
) -> Result<()> {
    let mut swarm = Swarm::start(name, make)?;
    let done = measures(&mut swarm, arguments, report);
    if done.is_err() {
        swarm.print_logs();
    }
    done.context(name)
}

fn measures(
    swarm: &mut Swarm,
    arguments: &Arguments,
    report: &mut dyn FnMut(Row) -> Result<()>,
) -> Result<()> {
    Service::create(&swarm.api(0), "steady", REPLICAS)?;
    swarm.until_running(REPLICAS.try_into()?)?;
    if arguments.kills > 0 {
        report(leader_kills(swarm, arguments.kills)?)?;
    }
    if arguments.freezes > 0 {
        report(freezes(swarm, arguments.freezes)?)?;
    }
    if arguments.workers > 0 {
        report(worker_kills(swarm, arguments.workers)?)?;
    }
    if arguments.busy > 0 {
        report(busy(swarm, arguments.busy)?)?;
    }
    if arguments.schedules > 0 {
        report(restarts(swarm, arguments.schedules, arguments.seed)?)?;
    }
    Ok(())
}
