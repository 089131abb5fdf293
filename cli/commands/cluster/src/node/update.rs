//! `skep node update`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::confirm::warn_and_pause;
use skep_terminal::output;
use skep_terminal::swarm_warnings;

use super::change::{change, find, resolve};
use super::volumes;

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
        let drains = self.availability.as_deref().is_some_and(|word| word.eq_ignore_ascii_case("drain"));
        let mut held =
            if drains { volumes::on(client, &resolve(client, &self.node).await?).await? } else { Vec::new() };
        let mut warnings = Vec::new();
        if let Some(volume) = held.first().filter(|volume| volume.node_state == "down")
            && find(client, &volume.node_id).await?.spec.availability != "drain"
        {
            warnings.extend(volumes::only_data(&held));
        }
        if let Some(role) = self.role.as_deref().filter(|role| ["manager", "worker"].contains(role)) {
            let node = find(client, &self.node).await?;
            warnings.extend(super::role_constraints::role_warning(client, &node, role).await?);
        }
        warn_and_pause(&warnings).await;
        let role_changes = self.role.is_some();
        change(client, &self.node, |spec| {
            if spec.availability == "drain" {
                held.clear();
            }
            spec.labels.retain(|key, _| !self.label_rm.contains(key));
            spec.labels.extend(labels);
            if let Some(availability) = self.availability {
                spec.availability = availability;
            }
            if let Some(role) = self.role {
                spec.role = role;
            }
        })
        .await?;
        output::line(self.node)?;
        volumes::warn(&held, false);
        if role_changes { swarm_warnings::warn(client).await } else { Ok(()) }
    }
}
