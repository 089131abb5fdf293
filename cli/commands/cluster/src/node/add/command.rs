//! The flags of `skep node add`, and the order of its steps.

use clap::Args;
use skep_client::{Client, Failure, Shell};
use skep_model::Subnet;
use skep_terminal::output;

use super::describe::describe;
use super::former_nodes::is_former_node;
use super::plan::{Plan, Request};
use super::selection::Selection;
use super::target::Target;
use super::{access, network, steps, trials};
use crate::doctor::Doctor;
use crate::hosts::{Binaries, BinaryFlags, Consent, Host, Logins, refuse, scripts, together};

/// Install Skep on hosts over ssh, and add them to the swarm or make one of them.
///
/// The hosts need Linux with systemd, and a login as root or with sudo. They join the swarm that other commands would
/// use. If there is none, they form a new one, which becomes the current context. Nothing is installed unless all hosts
/// pass their checks. Run the command again after an interruption, or to repair the installation of a node.
#[derive(Debug, Args)]
pub struct Add {
    /// Context of the swarm; a new name makes a new swarm [default: the current context, or else "swarm"].
    #[arg(long, value_name = "CONTEXT")]
    name: Option<String>,
    /// Number of managers that the swarm should have [default: 3 with at least three nodes, otherwise 1].
    #[arg(long, value_name = "NUMBER", value_parser = clap::value_parser!(u8).range(1..))]
    managers: Option<u8>,
    /// Interface or subnet in which the nodes reach each other [default: that of the managers; for a new swarm, the address
    /// that ssh connects to].
    #[arg(long, value_name = "INTERFACE|CIDR")]
    advertise_addr: Option<String>,
    /// Let users and pipelines at this address or subnet through the firewalls of all managers, also of later ones. Can be repeated.
    #[arg(long, value_name = "CIDR", value_delimiter = ',', value_parser = access::parse_clients)]
    allow_clients: Vec<Subnet>,
    #[command(flatten)]
    binaries: BinaryFlags,
    #[command(flatten)]
    consent: Consent,
    /// Hosts as ssh reaches them: [USER@]HOST[:PORT].
    #[arg(required_unless_present = "allow_clients", value_name = "HOST")]
    hosts: Vec<String>,
}

impl Add {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let shells: Vec<Shell> = self.hosts.iter().map(|it| Shell::parse(it)).collect::<Result<_, _>>()?;
        let binaries = self.binaries.find()?;
        let mut logins = Logins::default();
        let mut hosts = all_or_none(logins.reach(shells).await)?;
        let (selection, mut stopped) = (Selection::of(client, self.name.as_deref()).await?, Vec::new());
        for host in &mut hosts {
            if selection.has_stopped_node(host).await {
                stopped.push(host);
            }
        }
        let has_stopped_nodes = !stopped.is_empty();
        if has_stopped_nodes && !self.start_nodes(stopped).await? {
            return Ok(());
        }
        match Box::pin(self.add(selection, hosts, logins, binaries)).await {
            Err(Failure::Invalid(text)) if has_stopped_nodes => {
                Err(Failure::Invalid(text.replace("Nothing was", "Nothing else was")))
            }
            outcome => outcome,
        }
    }

    async fn add(
        &self,
        selection: Selection,
        mut hosts: Vec<Host>,
        mut logins: Logins,
        binaries: Binaries,
    ) -> Result<(), Failure> {
        let mut target = Target::find(selection, &mut hosts).await?;
        let named = hosts.len();
        let has_lost_host = target.nodes().iter().any(|node| node.status.state == "down");
        hosts.extend(target.other_hosts(&hosts, &mut logins).await?);
        self.survey_networks(&mut hosts, &target).await?;
        if let Some(swarm) = &mut target.swarm {
            let replaced = swarm.nodes.extract_if(.., |node| {
                hosts.iter().take(named).any(|host| is_former_node(node, &host.facts))
            });
            swarm.former_nodes = replaced.collect();
            let services = services_for_workers(&target.manager).await?;
            swarm.needing_workers = services.into_iter().map(|service| service.spec.name).collect();
        }
        let request = Request {
            hosts: hosts.iter().map(|host| &host.facts).collect(),
            named,
            swarm: target.swarm.as_ref(),
            name: target.name(),
            binaries: &binaries,
            managers: self.managers.map(usize::from),
            network: self.advertise_addr.as_deref(),
            clients: &self.allow_clients,
        };
        let plan = Plan::new(&request).map_err(|problems| refuse(&problems))?;
        if !self.consent.to(&describe(&plan, &request))? {
            return Ok(());
        }
        trials::try_hosts(&plan, &mut hosts, &target).await?;
        Box::pin(steps::carry_out(&plan, &hosts, &mut target)).await.map_err(|failure| match failure {
            Failure::OutputClosed => failure,
            _ => Failure::Invalid(format!("{failure}\nAfter fixing that, run the same command again.")),
        })?;
        output::line("")?;
        // A swarm that gets a replacement for a lost host has faults which are not this command's.
        let is_named = |word: &str| hosts.iter().take(named).any(|host| host.facts.name() == word);
        let counts = |place: &str| !has_lost_host || place.split([' ', ',']).any(is_named);
        let is_shut_out = hosts.iter().any(|host| access::is_user_revoked(&host.facts));
        let client = if is_shut_out { target.manager } else { target.users_client().await? };
        Doctor::default().run_for(&client, counts).await
    }

    /// Only a running daemon can say which swarm it is in, so this comes before the plan. Returns false after a dry run.
    async fn start_nodes(&self, stopped: Vec<&mut Host>) -> Result<bool, Failure> {
        let names = Vec::from_iter(stopped.iter().map(|host| host.facts.name())).join(", ");
        if !self.consent.to(&format!(
            "This first starts the stopped daemon on {names}, now and at each boot. The plan follows then."
        ))? {
            return Ok(false);
        }
        together(stopped.into_iter().map(async |host| {
            host.install().await?;
            host.facts.info = Some(steps::until_started(host).await?);
            let printed = host.run(scripts::SURVEY, &[("digest", "")]).await?;
            host.facts.add(&printed);
            Ok(())
        }))
        .await?;
        Ok(true)
    }

    async fn survey_networks(&self, hosts: &mut [Host], target: &Target) -> Result<(), Failure> {
        let Some(first) = hosts.first() else { return Ok(()) };
        let manager =
            network::first_manager(target.swarm.as_ref(), &first.facts, self.advertise_addr.as_deref());
        let manager = manager.map(|address| address.to_string()).unwrap_or_default();
        together(hosts.iter_mut().map(async |host| {
            let printed = host.run(scripts::NETWORK, &[("staged", ""), ("manager", &manager)]).await?;
            host.facts.add(&printed);
            Ok(())
        }))
        .await
    }
}

fn all_or_none(reached: Vec<Result<Host, Failure>>) -> Result<Vec<Host>, Failure> {
    let problems: Vec<String> =
        reached.iter().filter_map(|host| Some(host.as_ref().err()?.to_string())).collect();
    if problems.is_empty() { reached.into_iter().collect() } else { Err(refuse(&problems)) }
}

/// The services whose constraints exclude managers.
async fn services_for_workers(client: &Client) -> Result<Vec<skep_rest::Service>, Failure> {
    let mut services: Vec<skep_rest::Service> =
        client.get::<Option<_>>("/services").await?.unwrap_or_default();
    services.retain(|service| {
        let spec = skep_model::ServiceSpec::try_from(service.spec.clone());
        spec.is_ok_and(|spec| spec.excludes_role(skep_model::NodeRole::Manager))
    });
    Ok(services)
}
