//! `skep network create`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{ConfigReference, Info, Ipam, IpamConfig, NetworkCreate, NetworkCreated};
use skep_terminal::flag_values::pairs;
use skep_terminal::output;

/// Create a network. Docker options that Skep does not support are refused with the reason.
#[derive(Debug, Args)]
pub(crate) struct Create {
    /// Let standalone containers join the network.
    #[arg(long)]
    attachable: bool,
    /// Address that no container gets, on networks of this host.
    #[arg(long, value_name = "NAME=ADDRESS")]
    aux_address: Vec<String>,
    /// Not supported: set the options on the network itself.
    #[arg(long, value_name = "NETWORK")]
    config_from: Option<String>,
    /// Not supported: set the options on the network itself.
    #[arg(long)]
    config_only: bool,
    /// Driver: overlay for a network of the swarm, bridge for one of this host [default: overlay on managers, else
    /// bridge].
    #[arg(short, long, default_value = "", hide_default_value = true)]
    driver: String,
    /// Gateway address in the subnet; no container gets it [default: the subnet's first address].
    #[arg(long, value_name = "ADDRESS")]
    gateway: Vec<String>,
    /// Not supported: the swarm creates its ingress network itself.
    #[arg(long)]
    ingress: bool,
    /// Restrict external access to the network.
    #[arg(long)]
    internal: bool,
    /// Range within the subnet to give container addresses from.
    #[arg(long, value_name = "CIDR")]
    ip_range: Vec<String>,
    /// Address management driver: default is the only one.
    #[arg(long, value_name = "DRIVER", default_value = "default")]
    ipam_driver: String,
    /// Not supported: the default driver has no options.
    #[arg(long, value_name = "KEY=VALUE")]
    ipam_opt: Vec<String>,
    /// Use IPv4 addresses; always on.
    #[arg(long, num_args = 0..=1, require_equals = true, default_value = "true", default_missing_value = "true", action = clap::ArgAction::Set)]
    ipv4: bool,
    /// Use IPv6 addresses in addition to IPv4.
    #[arg(long, num_args = 0..=1, require_equals = true, default_value = "false", default_missing_value = "true", action = clap::ArgAction::Set)]
    ipv6: bool,
    /// Set metadata on the network.
    #[arg(long, value_name = "KEY=VALUE")]
    label: Vec<String>,
    /// Set driver options: encrypted[=true|false], com.docker.network.driver.mtu=BYTES.
    #[arg(short = 'o', long = "opt", value_name = "KEY[=VALUE]")]
    opt: Vec<String>,
    /// Scope of the network: swarm or local; the driver decides.
    #[arg(long, default_value = "", hide_default_value = true)]
    scope: String,
    /// Subnet in CIDR form, at most one each for IPv4 and IPv6 [default: a free subnet].
    #[arg(long, value_name = "CIDR")]
    subnet: Vec<String>,
    /// Name of the network.
    name: String,
}

impl Create {
    pub(crate) async fn run(mut self, client: &Client) -> Result<(), Failure> {
        if self.driver.is_empty() && self.scope.is_empty() {
            let swarm = client.get::<Info>("/info").await?.swarm;
            // A manager that is locked or starting says so in its answer.
            if swarm.control_available || !matches!(swarm.local_node_state.as_str(), "active" | "inactive") {
                self.driver = "overlay".into();
            }
        }
        let created: NetworkCreated = client.post("/networks/create", &self.request()?).await?;
        if !created.warning.is_empty() {
            output::warning(&created.warning);
        }
        output::line(created.id)
    }

    /// The API request. It includes unsupported options, because the daemon explains why it refuses them.
    fn request(self) -> Result<NetworkCreate, Failure> {
        let ipam = Ipam {
            driver: self.ipam_driver,
            options: Some(pairs(&self.ipam_opt)).filter(|options| !options.is_empty()),
            config: config(self.subnet, self.ip_range, self.gateway, &self.aux_address)?,
        };
        Ok(NetworkCreate {
            name: self.name,
            driver: self.driver,
            internal: self.internal,
            attachable: self.attachable,
            ingress: self.ingress,
            labels: Some(pairs(&self.label)),
            options: Some(pairs(&self.opt)).filter(|options| !options.is_empty()),
            scope: self.scope,
            enable_ipv4: Some(self.ipv4),
            enable_ipv6: Some(self.ipv6),
            ipam: Some(ipam),
            config_only: self.config_only,
            config_from: self.config_from.map(|network| ConfigReference { network }),
            ..NetworkCreate::default()
        })
    }
}

/// One entry for each subnet, with the range and gateway of the same address family. As in Docker's client, a
/// range or gateway without a subnet is an error.
fn config(
    subnets: Vec<String>,
    ranges: Vec<String>,
    gateways: Vec<String>,
    kept: &[String],
) -> Result<Option<Vec<IpamConfig>>, Failure> {
    let (mut ranges, mut gateways) = (ranges, gateways);
    let next = |words: &mut Vec<String>, subnet: &str| {
        let same = |word: &String| word.contains(':') == subnet.contains(':');
        words.iter().position(same).map(|at| words.remove(at)).unwrap_or_default()
    };
    let mut kept = kept.to_vec();
    let mut kept_in = |subnet: &str| {
        let own: Vec<String> =
            kept.extract_if(.., |word| word.contains(':') == subnet.contains(':')).collect();
        Some(pairs(&own)).filter(|own| !own.is_empty())
    };
    let mut config: Vec<IpamConfig> = subnets
        .into_iter()
        .map(|subnet| IpamConfig {
            ip_range: next(&mut ranges, &subnet),
            gateway: next(&mut gateways, &subnet),
            auxiliary_addresses: kept_in(&subnet),
            subnet,
        })
        .collect();
    if !ranges.is_empty() || !gateways.is_empty() {
        let text = "every ip-range or gateway must have a corresponding subnet";
        return Err(Failure::Invalid(text.into()));
    }
    if !kept.is_empty() {
        config.push(IpamConfig { auxiliary_addresses: Some(pairs(&kept)), ..IpamConfig::default() });
    }
    Ok(Some(config).filter(|config| !config.is_empty()))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        create: Create,
    }

    fn asked(words: &str) -> Result<NetworkCreate, Failure> {
        Line::parse_from(std::iter::once("create").chain(words.split(' '))).create.request()
    }

    #[test]
    fn flags_become_dockers_body() {
        let create = asked(
            "--attachable --internal --label a=b --label c -o encrypted --subnet 10.5.0.0/16 --ip-range 10.5.1.0/24 \
             --gateway 10.5.0.9 app",
        );
        let create = create.unwrap_or_default();
        assert_eq!((create.name.as_str(), create.driver.as_str(), create.scope.as_str()), ("app", "", ""));
        assert!(create.attachable && create.internal && create.enable_ipv4 == Some(true));
        let config = create.ipam.unwrap().config.unwrap();
        assert_eq!(
            [&config[0].subnet, &config[0].ip_range, &config[0].gateway],
            ["10.5.0.0/16", "10.5.1.0/24", "10.5.0.9"]
        );
        assert_eq!(create.options.unwrap()["encrypted"], "");
        assert_eq!(create.labels.unwrap(), pairs(&["a=b".into(), "c".into()]));
        assert_eq!(asked("app").unwrap_or_default().ipam.unwrap().config.map(|config| config.len()), None);
    }

    #[test]
    fn what_is_said_of_a_subnet_goes_to_that_of_its_family() {
        let create = asked("--ipv6 --subnet fd00:1::/64 --subnet 10.5.0.0/16 --gateway 10.5.0.9 app");
        let create = create.unwrap_or_default();
        assert_eq!(create.enable_ipv6, Some(true));
        let config = create.ipam.unwrap().config.unwrap();
        let shown: Vec<_> = config.iter().map(|it| (it.subnet.as_str(), it.gateway.as_str())).collect();
        assert_eq!(shown, [("fd00:1::/64", ""), ("10.5.0.0/16", "10.5.0.9")]);
    }

    #[test]
    fn what_the_daemon_refuses_reaches_it() {
        let create =
            asked("--ipv6 --ipv4=false --config-only --config-from x --ingress --aux-address a=10.0.0.1 app");
        let create = create.unwrap_or_default();
        assert_eq!((create.enable_ipv6, create.enable_ipv4), (Some(true), Some(false)));
        assert!(create.config_only && create.ingress && create.config_from.is_some());
        assert!(create.ipam.unwrap().config.unwrap()[0].auxiliary_addresses.is_some());
        let reported = asked("--gateway 10.0.0.1 app").unwrap_err().to_string();
        assert!(
            reported.contains("every ip-range or gateway must have a corresponding subnet"),
            "{reported}"
        );
    }
}
