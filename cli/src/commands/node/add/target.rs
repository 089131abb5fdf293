//! Which swarm hosts are added to, and its context.

use skep_client::contexts::{CONTEXT_VARIABLE, Context, Contexts, HOST_VARIABLE};
use skep_client::{Client, Failure, Shell};
use skep_rest::{Info, Node, Swarm};

use super::plan::Existing;
use crate::commands::hosts::{Host, Logins, refuse};
use crate::output;

const USUAL_NAME: &str = "swarm";

#[derive(Debug)]
pub(super) struct Target {
    /// None if it has to be created.
    pub(super) swarm: Option<Existing>,
    /// Of a manager, or of the host that will be the first.
    pub(super) manager: Client,
    /// That daemon's address.
    pub(super) address: String,
    /// None for a swarm that was chosen without a context.
    context: Option<(String, Context)>,
    /// What the user's other commands use, if they do not get a new context.
    chosen: Option<Client>,
}

impl Target {
    /// If a host is to create the swarm, it becomes the first of `hosts`.
    pub(super) async fn find(
        client: &Client,
        name: Option<&str>,
        hosts: &mut [Host],
    ) -> Result<Self, Failure> {
        let mut contexts = Contexts::read()?;
        let (chosen, name) = choose(client, name, &contexts).await?;
        let address = chosen.as_ref().map(|client| client.host().to_owned());
        let at = hosts.iter().position(|host| address.as_ref().is_none_or(|it| *it == host.shell.address()));
        let context = name.as_ref().and_then(|name| Some((name.clone(), contexts.get(name).ok()?.clone())));
        if let Some(at) = at {
            hosts.get_mut(..=at).unwrap_or_default().rotate_right(1);
        }
        // The user may not be in the group skep yet.
        let first = hosts.first().filter(|_| at.is_some());
        let manager = first.map(|host| &host.client).or(chosen.as_ref()).unwrap_or(client).clone();
        let address = manager.host().to_owned();
        if chosen.is_some() && first.is_none_or(|host| host.facts.is_in_swarm()) {
            let swarm = Some(existing(&manager).await?);
            return Ok(Self { swarm, manager, address, context, chosen });
        }
        let context = match context {
            Some((name, context)) if !context.nodes.is_empty() => {
                return Err(refuse(&[format!(
                    "The context {name} leads to {address}, which is no longer in a swarm. Point it to a manager with \
                     \"skep context update\", or remove it with \"skep context rm -f {name}\" to start anew."
                )]));
            }
            Some(context) => context,
            None => {
                let context = Context { host: address.clone(), ..Context::default() };
                let name = name.unwrap_or_else(|| USUAL_NAME.to_owned());
                contexts
                    .add(&name, context.clone())
                    .map_err(|failure| refuse(&[format!("{failure}: use --name")]))?;
                (name, context)
            }
        };
        Ok(Self { swarm: None, manager, address, context: Some(context), chosen: None })
    }

    pub(super) fn context(&self) -> Option<&str> {
        self.context.as_ref().map(|(name, _)| name.as_str())
    }

    /// The hosts of the swarm's other nodes, whose firewalls must let the new ones in. A lost node must not keep its
    /// replacement out, so those that cannot be reached are left out.
    pub(super) async fn other_hosts(
        &self,
        named: &[Host],
        logins: &mut Logins,
    ) -> Result<Vec<Host>, Failure> {
        let (Some(swarm), Some((_, context))) = (&self.swarm, &self.context) else { return Ok(Vec::new()) };
        let is_other = |node: &&Node| {
            node.status.state != "down" && named.iter().all(|it| it.facts.node_id() != node.id)
        };
        let others: Vec<&Node> = swarm.nodes.iter().filter(is_other).collect();
        let shells = others.iter().filter_map(|node| context.nodes.get(&node.id)).map(|it| Shell::parse(it));
        let reached = logins.reach(shells.collect::<Result<_, _>>()?).await.into_iter();
        let reached =
            reached.filter_map(|host| host.inspect_err(|it| output::warning(&format!("Warning: {it}"))).ok());
        Ok(reached.filter(|host| others.iter().any(|node| node.id == host.facts.node_id())).collect())
    }

    /// Saves the context of a new swarm and makes it the current one. This comes before the swarm, so that the next run
    /// knows it as its own.
    pub(super) fn adopt(&self) -> Result<(), Failure> {
        let Some((name, context)) = &self.context else { return Ok(()) };
        let mut contexts = Contexts::read()?;
        contexts.replace(name, context.clone());
        contexts.use_always(name)?;
        contexts.write()?;
        for variable in [HOST_VARIABLE, CONTEXT_VARIABLE, "SKEP_TOKEN"] {
            if std::env::var_os(variable).is_some_and(|value| !value.is_empty()) {
                output::warning(&format!("Warning: {variable} overrides the current context: unset it"));
            }
        }
        output::line(format!("The current context is now {name}."))
    }

    /// Notes how ssh reaches a node.
    pub(super) fn remember(&mut self, id: &str, host: &Host) -> Result<(), Failure> {
        let Some((name, context)) = &mut self.context else { return Ok(()) };
        context.nodes.insert(id.to_owned(), host.facts.destination.clone());
        let mut contexts = Contexts::read()?;
        contexts.replace(name, context.clone());
        contexts.write()
    }

    /// The client that the user's next command will have.
    pub(super) fn users_client(&self) -> Result<Client, Failure> {
        self.chosen.clone().map_or_else(|| Client::new(Some(&self.address), false), Ok)
    }
}

/// The daemon that the user means, if any, and the name of its context.
async fn choose(
    client: &Client,
    name: Option<&str>,
    contexts: &Contexts,
) -> Result<(Option<Client>, Option<String>), Failure> {
    let current = contexts.name_of(client.host());
    let Some(name) = name else {
        let is_meant = current.is_some() || !client.is_local() || is_in_swarm(client).await?;
        return Ok((is_meant.then(|| client.clone()), current.map(str::to_owned)));
    };
    if current.is_none() && !client.is_local() {
        return Err(Failure::Invalid(format!(
            "--name chooses the swarm, but so does the address {}: use one",
            client.host()
        )));
    }
    Ok((contexts.get(name).ok().map(|context| context.client(false)).transpose()?, Some(name.to_owned())))
}

async fn is_in_swarm(client: &Client) -> Result<bool, Failure> {
    match client.get::<Info>("/info").await {
        Err(Failure::NotRunning { .. }) => Ok(false),
        info => Ok(info?.swarm.local_node_state != "inactive"),
    }
}

pub(super) async fn existing(manager: &Client) -> Result<Existing, Failure> {
    let advice = |failure| {
        let place = manager.host();
        refuse(&[format!(
            "The swarm at {place} cannot take new nodes: {failure}\nFor a new swarm, add --name CONTEXT."
        )])
    };
    let swarm: Swarm = manager.get("/swarm").await.map_err(advice)?;
    Ok(Existing { swarm, nodes: manager.get("/nodes").await.map_err(advice)? })
}
