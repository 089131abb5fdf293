//! `skep node promote` and `skep node demote`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::output;
use skep_terminal::{each, swarm_warnings};

use super::change;
use super::change::find;

// The nodes whose role is changed. Their help is that of the command.
#[derive(Debug, Args)]
pub struct Nodes {
    /// Ids or host names, or self for this node.
    #[arg(required = true)]
    nodes: Vec<String>,
}

impl Nodes {
    pub(crate) async fn promote(self, client: &Client) -> Result<(), Failure> {
        self.become_role(client, "manager", "promoted to a manager in the swarm").await
    }

    pub(crate) async fn demote(mut self, client: &Client) -> Result<(), Failure> {
        // Lost managers go first, since the quorum may need all others. The one that answers goes last, since it can demote no
        // others afterwards.
        let answering = client.get::<skep_rest::Info>("/info").await?.swarm.node_id;
        for name in self.nodes.clone() {
            let Ok(node) = find(client, &name).await else { continue };
            if node.id == answering {
                self.nodes.sort_by_key(|other| *other == name);
            } else if node.manager_status.is_some_and(|manager| manager.reachability == "unreachable") {
                self.nodes.sort_by_key(|other| *other != name);
            }
        }
        self.become_role(client, "worker", "demoted in the swarm").await
    }

    async fn become_role(self, client: &Client, role: &str, done: &str) -> Result<(), Failure> {
        each(&self.nodes, async |name| {
            let node = find(client, name).await?;
            if node.spec.role == role {
                return output::line(format!("Node {name} is already a {role}."));
            }
            change(client, name, |spec| role.clone_into(&mut spec.role)).await?;
            if role == "manager" {
                output::line(format!("Node {name} {done}."))
            } else {
                output::line(format!("Manager {name} {done}."))
            }
        })
        .await?;
        swarm_warnings::warn(client).await
    }
}
