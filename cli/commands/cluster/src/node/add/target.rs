//! Which swarm hosts are added to, and its context.

use futures::future::select_ok;
use skep_client::contexts::{CONTEXT_VARIABLE, Context, Contexts, HOST_VARIABLE};
use skep_client::{Client, Failure, Shell};
use skep_model::limits::CLUSTER_PORT_DEFAULT;
use skep_rest::{Info, Node, Swarm, SwarmInfo};
use skep_terminal::output;

use super::plan::Existing;
use super::selection::Selection;
use crate::hosts::{Host, Logins, refuse};

const USUAL_NAME: &str = "swarm";

#[derive(Debug)]
pub(super) struct Target {
    /// None if it has to be created.
    pub(super) swarm: Option<Existing>,
    /// Of a manager, or of the host that will be the first.
    pub(super) manager: Client,
    /// None for a swarm that was chosen without a context.
    context_name: Option<String>,
    context: Context,
    /// What the user's other commands use, if they do not get a new context.
    chosen: Option<Client>,
}

impl Target {
    /// If a host is to create the swarm, it becomes the first of `hosts`.
    pub(super) async fn find(selection: Selection, hosts: &mut [Host]) -> Result<Self, Failure> {
        let (Selection { chosen, context_name, context }, contexts) = (selection, Contexts::read()?);
        let Some(chosen) = chosen else { return Self::with_new_context(context_name, contexts, hosts).await };
        let is_entrance = |host: &Host| host.shell.address() == chosen.host();
        // Version 0.5.0 admitted the user to the context's host, and kept no record of that.
        for host in hosts.iter_mut().filter(|host| is_entrance(host) && !host.facts.has("records")) {
            if context.nodes.contains_key(host.facts.node_id()) && !context.is_unverified {
                host.facts.add("admitted-earlier=");
            }
        }
        if let Some(at) = hosts.iter().position(|host| is_entrance(host) && !host.facts.is_in_swarm()) {
            hosts[..=at].rotate_right(1);
            let Some(name) = &context_name else {
                return Self::with_new_context(None, contexts, &hosts[..1]).await;
            };
            if context.nodes.is_empty() {
                return Ok(Self {
                    swarm: None,
                    manager: hosts[0].client.clone(),
                    context_name,
                    context,
                    chosen: None,
                });
            }
            // The host may have been installed anew, while the other managers live on.
            if existing(&chosen).await.is_err() {
                return Err(refuse(&[format!(
                    "The context {name} leads to {}, where no node runs, and no other manager answers. Point it to one with \
                     \"skep context update\", or remove it with \"skep context rm -f {name}\" to start anew.",
                    context.host
                )]));
            }
        }
        // The user may not be in the group skep yet.
        let is_way_in = |host: &&Host| match chosen.can_fail_over() && !context.is_unverified {
            true => manages_swarm_of(host, &context),
            false => is_entrance(host),
        };
        let as_root = hosts.iter().filter(|host| managed_swarm(host).is_some()).filter(is_way_in);
        let (manager, swarm) = first_with_quorum(as_root.collect(), &chosen).await?;
        let mut target = Self { swarm: Some(swarm), manager, context_name, context, chosen: Some(chosen) };
        target.renew_destinations().await?;
        Ok(target)
    }

    /// The hosts form a new swarm, unless one of them manages one that this computer does not know, as after `skep up` on a server.
    /// Hosts do not join a larger one on so little: the user may have named its manager by mistake.
    async fn with_new_context(
        name: Option<String>,
        mut contexts: Contexts,
        hosts: &[Host],
    ) -> Result<Self, Failure> {
        let is_known = |host: &Host| {
            contexts.all().values().any(|context| context.nodes.contains_key(host.facts.node_id()))
        };
        let adds_none = hosts.iter().all(|host| host.facts.is_in_swarm());
        let adopted = hosts.iter().find(|host| {
            !is_known(host) && managed_swarm(host).is_some_and(|swarm| swarm.nodes == 1 || adds_none)
        });
        let first =
            adopted.or(hosts.first()).ok_or(Failure::Usage("there is no swarm yet: name its hosts"))?;
        let context = Context { host: first.shell.address(), ..Context::default() };
        let name = name.unwrap_or_else(|| USUAL_NAME.to_owned());
        contexts
            .add(&name, context.clone())
            .map_err(|failure| refuse(&[format!("{failure}: use --name")]))?;
        let swarm = if adopted.is_some() { Some(existing(&first.client).await?) } else { None };
        Ok(Self { swarm, manager: first.client.clone(), context_name: Some(name), context, chosen: None })
    }

    /// Forgets the nodes that are gone, and notes the one in use. The context's own host stays: it ties the others to the context.
    async fn renew_destinations(&mut self) -> Result<(), Failure> {
        let mut known = std::mem::take(&mut self.context.nodes);
        known.retain(|id, place| self.is_own_host(place) || self.nodes().iter().any(|node| node.id == *id));
        self.context.nodes = known;
        if let Ok(shell) = Shell::parse(self.manager.host_in_use()) {
            let id = self.manager.get::<Info>("/info").await?.swarm.node_id;
            self.note_destination(&id, shell.destination());
        }
        Ok(())
    }

    fn note_destination(&mut self, id: &str, destination: &str) {
        if !self.context.nodes.get(id).is_some_and(|known| self.is_own_host(known)) {
            self.context.nodes.retain(|_, known| known != destination);
            self.context.nodes.insert(id.to_owned(), destination.to_owned());
        }
    }

    fn is_own_host(&self, destination: &str) -> bool {
        self.context.host.strip_prefix("ssh://") == Some(destination)
    }

    pub(super) fn name(&self) -> &str {
        self.context_name.as_deref().unwrap_or(&self.context.host)
    }

    /// As they were at the beginning.
    pub(super) fn nodes(&self) -> &[Node] {
        self.swarm.as_ref().map_or(&[], |swarm| &swarm.nodes)
    }

    /// The hosts of the swarm's other nodes, whose firewalls must let the new ones in. A lost node must not keep its
    /// replacement out, so those that cannot be reached are left out.
    pub(super) async fn other_hosts(
        &self,
        named: &[Host],
        logins: &mut Logins,
    ) -> Result<Vec<Host>, Failure> {
        let is_other = |node: &&Node| {
            node.status.state != "down" && named.iter().all(|it| it.facts.node_id() != node.id)
        };
        let others: Vec<&Node> = self.nodes().iter().filter(is_other).collect();
        let shells =
            others.iter().filter_map(|node| self.context.nodes.get(&node.id)).map(|it| Shell::parse(it));
        let reached = logins.reach(shells.collect::<Result<_, _>>()?).await.into_iter();
        let reached =
            reached.filter_map(|host| host.inspect_err(|it| output::warning(&format!("Warning: {it}"))).ok());
        Ok(reached.filter(|host| others.iter().any(|node| node.id == host.facts.node_id())).collect())
    }

    /// Saves a new context and makes it the current one. This comes before the swarm, so that the next run
    /// knows it as its own.
    pub(super) fn adopt(&self) -> Result<(), Failure> {
        let (Some(name), None) = (&self.context_name, &self.chosen) else { return Ok(()) };
        let mut contexts = Contexts::read()?;
        contexts.replace(name, self.context.clone());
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
    pub(super) fn remember(&mut self, swarm_id: &str, node_id: &str, host: &Host) -> Result<(), Failure> {
        self.note_destination(node_id, &host.facts.destination);
        swarm_id.clone_into(&mut self.context.swarm_id);
        self.context.is_unverified = false;
        let Some(name) = &self.context_name else { return Ok(()) };
        let mut contexts = Contexts::read()?;
        contexts.replace(name, self.context.clone());
        contexts.write()
    }

    /// The client that the user's next command will have.
    pub(super) async fn users_client(&self) -> Result<Client, Failure> {
        let Some(chosen) = &self.chosen else { return self.context.client(false) };
        // It knows only the managers from before this command, which may all be lost.
        let is_outdated = chosen.host() != self.manager.host() && chosen.get::<Info>("/info").await.is_err();
        Ok(if is_outdated { &self.manager } else { chosen }.clone())
    }
}

/// A manager that the user has named may be the very one that needs a repair, so the context's other managers come next.
async fn first_with_quorum(named: Vec<&Host>, chosen: &Client) -> Result<(Client, Existing), Failure> {
    let ask = async |client: Client| existing(&client).await.map(|swarm| (client, swarm));
    if named.is_empty() {
        return ask(chosen.clone()).await;
    }
    match select_ok(named.iter().map(|host| Box::pin(ask(host.client.clone())))).await {
        Ok((found, _)) => Ok(found),
        Err(failure) if chosen.can_fail_over() => ask(chosen.clone()).await.or(Err(failure)),
        Err(failure) => Err(failure),
    }
}

/// A context may still know nodes of an earlier swarm, so its id counts first.
fn manages_swarm_of(host: &Host, context: &Context) -> bool {
    if context.swarm_id.is_empty() {
        return context.nodes.contains_key(host.facts.node_id());
    }
    managed_swarm(host)
        .and_then(|swarm| swarm.cluster.as_ref())
        .is_some_and(|cluster| cluster.id == context.swarm_id)
}

fn managed_swarm(host: &Host) -> Option<&SwarmInfo> {
    Some(&host.facts.info.as_ref()?.swarm).filter(|swarm| swarm.control_available)
}

pub(super) async fn existing(manager: &Client) -> Result<Existing, Failure> {
    let advice = |failure| {
        let place = manager.host();
        refuse(&[format!(
            "The swarm at {place} cannot take new nodes: {failure}\n\"skep doctor\" on its managers may tell why. If a new firewall \
             has come between them, allow TCP port {CLUSTER_PORT_DEFAULT} from each other there, and run this again for the other ports. \
             For a new swarm, add --name CONTEXT."
        )])
    };
    let swarm: Swarm = manager.get("/swarm").await.map_err(advice)?;
    Ok(Existing { swarm, nodes: manager.get("/nodes").await.map_err(advice)?, ..Existing::default() })
}
