//! Tries each host's kernel and the paths between the hosts, before anything is installed.

use futures::future::{join_all, try_join_all};
use skep_client::Failure;

use super::plan::{HostPlan, Plan};
use super::target::Target;
use super::{firewall, paths, restricted_ports};
use crate::hosts::{Host, Lines, refuse, scripts, together};

/// A host may have been late for the first trial.
const PATH_TRIALS: usize = 2;

/// Leaves the uploaded programs staged, unless it fails.
pub(super) async fn try_hosts(plan: &Plan, hosts: &mut [Host], target: &Target) -> Result<(), Failure> {
    let new = plan.hosts.iter().zip(&mut *hosts).filter(|(own, _)| own.is_new());
    let outcome = match together(new.map(|(own, host)| try_host(own, host))).await {
        Ok(()) => match restricted_ports::check(plan, hosts, target).await {
            Ok(()) => try_paths(plan, hosts, target).await,
            refused => refused,
        },
        Err(failure) => Err(refuse(&[failure.to_string()])),
    };
    if outcome.is_err() {
        let staged = plan.hosts.iter().zip(&*hosts).filter(|(own, _)| own.upload.is_some());
        // A host that cannot be reached keeps its upload until the next one replaces it.
        join_all(staged.map(|(_, host)| host.run(scripts::UNSTAGE, &[]))).await;
    }
    outcome
}

/// The variable that tells a script which program is to try the host.
pub(super) fn staged(own: &HostPlan) -> (&'static str, &'static str) {
    ("staged", if own.upload.is_some() { "yes" } else { "" })
}

async fn stage(own: &HostPlan, host: &mut Host) -> Result<(), Failure> {
    let Some(binary) = &own.upload else { return Ok(()) };
    let printed = host.stage(binary).await?;
    host.say(&format!("trying the kernel with Skep {}", Lines(&printed).get("version")))?;
    let judged = host.run(scripts::NETWORK, &[staged(own), ("manager", "")]).await?;
    host.facts.add(&judged);
    Ok(())
}

async fn try_host(own: &HostPlan, host: &mut Host) -> Result<(), Failure> {
    stage(own, host).await?;
    let tried = host.run(scripts::KERNEL, &[staged(own)]).await?;
    let missing: Vec<&str> = Lines(&tried).all("lacks").collect();
    if missing.is_empty() {
        return Ok(());
    }
    let (kernel, missing) = (host.facts.get("kernel"), missing.join(", "));
    let advice = "boot the distribution's current kernel, with its modules";
    Err(Failure::operation(&host.facts.destination, format!("its kernel {kernel} lacks {missing}: {advice}")))
}

/// The hosts' own firewalls have to let the nodes through first.
async fn try_paths(plan: &Plan, hosts: &[Host], target: &Target) -> Result<(), Failure> {
    let all = || plan.hosts.iter().zip(hosts);
    together(all().map(|(own, host)| firewall::open_to_nodes(&plan.network, own, host))).await?;
    let facts = Vec::from_iter(hosts.iter().map(|host| &host.facts));
    let mut doubtful = paths::needed(plan, &facts, target.nodes());
    for _ in 0..PATH_TRIALS {
        let printed = try_join_all(all().enumerate().map(async |(position, (own, host))| {
            let words = paths::arguments(&doubtful, position).join(" ");
            if words.is_empty() {
                return Ok(String::new());
            }
            host.run(scripts::PATHS, &[staged(own), ("words", &words)]).await
        }))
        .await?;
        doubtful.retain(|path| paths::is_blocked(path, &printed));
    }
    if doubtful.is_empty() {
        return Ok(());
    }
    let mut lines = paths::describe(&doubtful, &facts);
    lines.push(blocked_advice(plan));
    if target.manager.is_local() {
        lines.push("If you meant a new swarm, and not that of this computer, add --name CONTEXT.".into());
    }
    if facts.iter().any(|host| host.has("firewall")) {
        lines.push("Nothing was installed. The hosts' firewalls keep their new rules for each other.".into());
        return Err(Failure::Invalid(lines.join("\n")));
    }
    Err(refuse(&lines))
}

pub(super) fn blocked_advice(plan: &Plan) -> String {
    format!(
        "Open {} between all nodes, also in your provider's firewall, or choose another network with --advertise-addr. For hosts \
         behind NAT, see \"Add hosts by hand\" in docs/several-hosts.md.",
        plan.network.ports()
    )
}
