//! `skep node update`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::NodeSpec;
use skep_terminal::confirm::warn_of;
use skep_terminal::output;
use skep_terminal::swarm_warnings;

use super::change::{change, plan};

/// Update a node.
#[derive(Debug, Args)]
pub struct Update {
    /// Availability: active, pause (no new tasks) or drain (tasks move away, with their volumes).
    #[arg(long, value_name = "WORD")]
    availability: Option<String>,
    /// Add or update a node label, KEY=VALUE.
    #[arg(long, value_name = "KEY=VALUE")]
    label_add: Vec<String>,
    /// Remove a node label if it exists.
    #[arg(long, value_name = "KEY")]
    label_rm: Vec<String>,
    /// Role of the node: worker or manager.
    #[arg(long, value_name = "ROLE")]
    role: Option<String>,
    /// Id or host name, or self for this node.
    node: String,
}

impl Update {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let labels = self.label_add.iter().map(|text| match text.split_once('=') {
            Some(("", _)) => Err(Failure::Invalid(format!("'{text}' is not a label: use KEY=VALUE"))),
            Some((key, value)) => Ok((key.to_owned(), value.to_owned())),
            None => Ok((text.clone(), String::new())),
        });
        let labels = labels.collect::<Result<Vec<_>, _>>()?;
        let apply = |spec: &mut NodeSpec| {
            spec.labels.retain(|key, _| !self.label_rm.contains(key));
            spec.labels.extend(labels.clone());
            if let Some(availability) = &self.availability {
                spec.availability.clone_from(availability);
            }
            if let Some(role) = &self.role {
                spec.role.clone_from(role);
            }
        };
        if self.availability.as_deref().is_some_and(|word| word.eq_ignore_ascii_case("drain")) {
            warn_of(&plan(client, &self.node, apply).await?.findings);
        }
        change(client, &self.node, apply).await?;
        output::line(&self.node)?;
        if self.role.is_some() { swarm_warnings::warn(client).await } else { Ok(()) }
    }
}
