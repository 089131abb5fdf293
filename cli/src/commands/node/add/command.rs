//! The flags of `skep node add`, and the order of its steps.

use clap::Args;
use skep_client::{Client, Failure, Shell};

use super::plan::{Plan, Request};
use super::steps;
use super::target::Target;
use crate::commands::doctor::Doctor;
use crate::commands::hosts::{BinaryFlags, Consent, Host, Logins, refuse};
use crate::output;

/// Install Skep on hosts over ssh, and add them to the swarm or make one of them.
///
/// The hosts need Linux with systemd, and a login as root or with sudo. They join the swarm that other commands would
/// use. If there is none, they form a new one, which becomes the current context. Nothing is changed unless all hosts
/// pass their checks. After an interruption, run the command again.
#[derive(Debug, Args)]
pub(crate) struct Add {
    /// Context of the swarm; a new name makes a new swarm [default: the current context, or else "swarm"].
    #[arg(long, value_name = "CONTEXT")]
    name: Option<String>,
    /// Number of managers that the swarm should have [default: 3 with at least three nodes, otherwise 1].
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u8).range(1..))]
    managers: Option<u8>,
    /// Interface or subnet in which the nodes reach each other [default: the address that ssh connects to].
    #[arg(long, value_name = "INTERFACE|CIDR")]
    advertise_addr: Option<String>,
    #[command(flatten)]
    binaries: BinaryFlags,
    #[command(flatten)]
    consent: Consent,
    /// Hosts as ssh reaches them: [USER@]HOST[:PORT].
    #[arg(required = true, value_name = "HOST")]
    hosts: Vec<String>,
}

impl Add {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let shells: Vec<Shell> = self.hosts.iter().map(|it| Shell::parse(it)).collect::<Result<_, _>>()?;
        let binaries = self.binaries.find()?;
        let mut logins = Logins::default();
        let mut hosts = all_or_none(logins.reach(shells).await)?;
        let mut target = Target::find(client, self.name.as_deref(), &mut hosts).await?;
        let named = hosts.len();
        let has_lost_host =
            target.swarm.iter().flat_map(|it| &it.nodes).any(|node| node.status.state == "down");
        hosts.extend(target.other_hosts(&hosts, &mut logins).await?);
        let request = Request {
            hosts: hosts.iter().map(|host| &host.facts).collect(),
            named,
            swarm: target.swarm.as_ref(),
            context: target.context(),
            entrance: &target.address,
            binaries: &binaries,
            managers: self.managers.map(usize::from),
            network: self.advertise_addr.as_deref(),
        };
        let plan = Plan::new(&request).map_err(|problems| refuse(&problems))?;
        if !self.consent.to(&plan.describe(&request))? {
            return Ok(());
        }
        steps::carry_out(&plan, &hosts, &mut target).await.map_err(|failure| match failure {
            Failure::OutputClosed => failure,
            _ => Failure::Invalid(format!("{failure}\nAfter fixing that, run the same command again.")),
        })?;
        output::line("")?;
        // A swarm that gets a replacement for a lost host has faults which are not this command's.
        let is_named = |word: &str| hosts.iter().take(named).any(|host| host.facts.name() == word);
        let counts = |place: &str| !has_lost_host || place.split([' ', ',']).any(is_named);
        Doctor::default().run_for(&target.users_client()?, counts).await
    }
}

fn all_or_none(reached: Vec<Result<Host, Failure>>) -> Result<Vec<Host>, Failure> {
    let problems: Vec<String> =
        reached.iter().filter_map(|host| Some(host.as_ref().err()?.to_string())).collect();
    if problems.is_empty() { reached.into_iter().collect() } else { Err(refuse(&problems)) }
}
