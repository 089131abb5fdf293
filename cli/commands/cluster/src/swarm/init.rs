//! `skep swarm init`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{EncryptionSettings, SwarmInit, SwarmSpec};
use skep_terminal::output;
use skep_terminal::swarm_warnings;

use super::join_token::{Role, join_command};
use super::node_flags::NodeFlags;
use super::settings::Settings;
use super::unlock_key;
use crate::host_check;

/// Initialize a swarm.
#[derive(Debug, Args)]
pub struct Init {
    #[command(flatten)]
    node: NodeFlags,
    /// Address pool for network subnets, in CIDR form [default: 10.0.0.0/8, or another private range if the nodes'
    /// routes cover it].
    #[arg(long, value_name = "CIDR", value_delimiter = ',')]
    default_addr_pool: Vec<String>,
    /// UDP port for traffic between containers on different hosts [default: 4789].
    #[arg(long, value_name = "PORT")]
    data_path_port: Option<u32>,
    /// Prefix length of each network's subnet [default: 24].
    #[arg(long, value_name = "BITS")]
    default_addr_pool_mask_length: Option<u32>,
    /// Continue as the only manager of this node's swarm. Use this if most managers are lost for good.
    #[arg(long)]
    force_new_cluster: bool,
    /// Encrypt the managers' data on disk with an unlock key. A restarted manager waits for it ("skep swarm
    /// unlock").
    #[arg(long)]
    autolock: bool,
    /// Encrypt the traffic of all networks between nodes, including the ingress network (UDP port 4790).
    #[arg(long)]
    encrypt_networks: bool,
    #[command(flatten)]
    settings: Settings,
}

impl Init {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let autolock = self.autolock;
        let node = host_check::after(client, init(client, self)).await?;
        output::line(format!("Swarm initialized: current node ({node}) is now a manager."))?;
        output::line("\nTo add a worker to this swarm, run the following command:\n")?;
        output::line(format!("    {}\n", join_command(client, Role::Worker).await?))?;
        output::line("To add a manager, run \"skep swarm join-token manager\" and follow the instructions.")?;
        if autolock {
            output::line("")?;
            unlock_key::show(client).await?;
        }
        host_check::node_ports(client).await?;
        swarm_warnings::warn(client).await
    }
}

/// Starts a swarm and returns this node's id.
async fn init(client: &Client, init: Init) -> Result<String, Failure> {
    let encryption_config = EncryptionSettings {
        auto_lock_managers: Some(init.autolock),
        encrypt_networks: Some(init.encrypt_networks),
    };
    let mut spec = SwarmSpec { encryption_config, ..SwarmSpec::default() };
    init.settings.apply(&mut spec)?;
    let request = SwarmInit {
        listen_addr: init.node.listen_addr.unwrap_or_default(),
        advertise_addr: init.node.advertise_addr.unwrap_or_default(),
        availability: init.node.availability,
        data_path_addr: init.node.data_path_addr.unwrap_or_default(),
        data_path_port: init.data_path_port.unwrap_or_default(),
        force_new_cluster: init.force_new_cluster,
        default_addr_pool: Some(init.default_addr_pool).filter(|pools| !pools.is_empty()),
        auto_lock_managers: init.autolock,
        subnet_size: init.default_addr_pool_mask_length.unwrap_or_default(),
        spec,
    };
    client.post("/swarm/init", &request).await
}
