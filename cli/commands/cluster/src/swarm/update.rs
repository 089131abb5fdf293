//! `skep swarm update`.

use clap::{ArgGroup, Args};
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Swarm;
use skep_terminal::output;
use skep_terminal::swarm_warnings;

use super::settings::Settings;
use super::unlock_key;

/// Update the swarm's settings. Settings that are not given stay as they are.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("change").args(["autolock", "encrypt_networks", "default_addr_pool"]).args(Settings::FLAGS).required(true).multiple(true)))]
pub struct Update {
    /// Require the unlock key when a manager restarts.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    autolock: Option<bool>,
    /// Encrypt the traffic of all networks between nodes, including the ingress network (UDP port 4790).
    /// Changing this may interrupt traffic between nodes for about a second.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    encrypt_networks: Option<bool>,
    /// Address pool for network subnets, in CIDR form. Networks that are outside it, or overlap a node's addresses or
    /// routes, are moved, and their tasks restart. Networks created with a subnet stay.
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    default_addr_pool: Vec<String>,
    #[command(flatten)]
    settings: Settings,
}

impl Update {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let swarm = client.get::<Swarm>("/swarm").await?.cluster;
        let mut spec = swarm.spec;
        let locked = spec.autolock();
        self.settings.apply(&mut spec)?;
        // The settings read from the daemon are sent back, so that those not given stay as they are.
        let encrypted = &mut spec.encryption_config;
        encrypted.auto_lock_managers = self.autolock.or(encrypted.auto_lock_managers);
        encrypted.encrypt_networks = self.encrypt_networks.or(encrypted.encrypt_networks);
        let query = Query::new("/swarm/update").with("version", swarm.version.index.to_string());
        let pools = Some(self.default_addr_pool.join(",")).filter(|pools| !pools.is_empty());
        let query = query.with_some("defaultAddrPool", pools.as_deref());
        let _: Nothing = client.post(query.as_str(), &spec).await?;
        output::line("Swarm updated.")?;
        if pools.is_some() {
            swarm_warnings::warn_of_overlaps(client).await?;
            swarm_warnings::warn(client).await?;
        }
        if spec.autolock() && !locked {
            output::line("")?;
            unlock_key::show(client).await?;
        }
        Ok(())
    }
}
