//! `skep network connect`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::{EndpointAddress, EndpointSettings, NetworkConnect};

/// Connect a container to a network.
#[derive(Debug, Args)]
pub(crate) struct Connect {
    /// Add network-scoped alias for the container.
    #[arg(long, value_name = "NAME")]
    alias: Vec<String>,
    /// IPv4 address (e.g., 172.30.100.104), on networks of this host.
    #[arg(long, value_name = "ADDRESS")]
    ip: Option<String>,
    /// IPv6 address (e.g., 2001:db8::33), on networks of this host.
    #[arg(long, value_name = "ADDRESS")]
    ip6: Option<String>,
    /// Driver options for the container's interface.
    #[arg(long, value_name = "KEY=VALUE")]
    driver_opt: Vec<String>,
    /// Add link to another container.
    #[arg(long, value_name = "CONTAINER[:NAME]")]
    link: Vec<String>,
    /// Name or id of the network.
    network: String,
    /// Name or id of the container.
    container: String,
}

impl Connect {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let some = |list: Vec<String>| (!list.is_empty()).then_some(list);
        let settings = EndpointSettings {
            aliases: some(self.alias),
            ipam_config: Some(EndpointAddress {
                ipv4_address: self.ip.unwrap_or_default(),
                ipv6_address: self.ip6.unwrap_or_default(),
            }),
            driver_opts: Some(skep_terminal::flag_values::pairs(&self.driver_opt)),
            links: some(self.link),
            ..EndpointSettings::default()
        };
        let request = NetworkConnect { container: self.container, endpoint_config: Some(settings) };
        let path = format!("/networks/{}/connect", Query::segment(&self.network));
        client.post::<Nothing>(&path, &request).await.map(drop)
    }
}
