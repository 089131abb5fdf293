//! Which swarm the command line names, before any host is considered.

use skep_client::contexts::{ChosenBy, Context, Contexts};
use skep_client::{Client, Failure, Scope};
use skep_rest::{Info, Node, Service};
use skep_terminal::output;

use crate::hosts::Host;

#[derive(Debug)]
pub(super) struct Selection {
    /// None if it names none.
    pub(super) chosen: Option<Client>,
    pub(super) context_name: Option<String>,
    pub(super) context: Context,
}

impl Selection {
    /// `name` is the value of `--name`.
    pub(super) async fn of(client: &Client, name: Option<&str>) -> Result<Self, Failure> {
        let contexts = Contexts::read()?;
        let current = match client.chosen_by() {
            ChosenBy::Context(name) => Some(name.as_str()),
            ChosenBy::Address | ChosenBy::Default => contexts.name_of(client.host()),
        };
        if name.is_some() && current.is_none() && !client.is_local() {
            return Err(Failure::Invalid(format!(
                "--name chooses the swarm, but so does the address {}: use one",
                client.host()
            )));
        }
        let context = name.or(current).and_then(|name| contexts.get(name).ok());
        let chosen = match (name, context) {
            (Some(name), Some(context)) => Some(
                Client::of_context(name, context, false)?
                    .with_other_managers(Scope::Swarm, output::warning)?,
            ),
            (Some(_), None) => None,
            (None, None) if client.is_local() && !is_local_swarm_meant(client).await? => None,
            (None, _) => Some(client.clone()),
        };
        let context = context
            .cloned()
            .unwrap_or_else(|| Context { host: client.host().to_owned(), ..Context::default() });
        Ok(Self { chosen, context_name: name.or(current).map(str::to_owned), context })
    }

    /// Whether the host has a stopped daemon that is to be started. That of a retired swarm is not: its services would run again.
    pub(super) async fn has_stopped_node(&self, host: &Host) -> bool {
        let facts = &host.facts;
        if facts.has("running") || !["keys", "program", "systemd"].into_iter().all(|key| facts.has(key)) {
            return false;
        }
        let Some(chosen) = &self.chosen else { return facts.has("enabled") || !facts.has("unit") };
        match chosen.get::<Vec<Node>>("/nodes").await {
            Ok(nodes) => nodes.iter().any(|node| node.description.hostname == facts.name()),
            // The swarm may need this very daemon to answer.
            Err(_) => {
                self.context.host == host.shell.address()
                    || self.context.nodes.values().any(|it| *it == facts.destination)
            }
        }
    }
}

/// Servers do not join what is left on a laptop from trying `skep up`, unless the user names that daemon.
async fn is_local_swarm_meant(client: &Client) -> Result<bool, Failure> {
    let may_be_leftover = *client.chosen_by() == ChosenBy::Default && is_started_by_up();
    let is_leftover = match client.get::<Info>("/info").await {
        Err(Failure::NotRunning { .. }) => return Ok(false),
        Err(Failure::Denied { .. }) if may_be_leftover => true,
        Err(failure) => return Err(failure),
        Ok(info) if info.swarm.local_node_state == "inactive" => return Ok(false),
        Ok(info) => {
            may_be_leftover
                && info.swarm.nodes == 1
                && client.get::<Vec<Service>>("/services").await?.is_empty()
        }
    };
    if is_leftover {
        output::warning(
            "The swarm on this computer is left aside. To add the hosts to that one, use --context default.",
        );
    }
    Ok(!is_leftover)
}

fn is_started_by_up() -> bool {
    let pid = std::fs::read_to_string("/run/skep/skep.pid").unwrap_or_default();
    let arguments = std::fs::read_to_string(format!("/proc/{}/cmdline", pid.trim())).unwrap_or_default();
    arguments.split('\0').any(|argument| argument == "--background")
}
