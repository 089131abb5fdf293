//! Starts a daemon and a swarm for `skep up`, as far as there are none.

use std::net::{IpAddr, Ipv4Addr, UdpSocket};

use skep_client::{Client, Failure};
#[cfg(feature = "daemon")]
use skep_cluster_commands::daemon::start_daemon;
use skep_cluster_commands::host_check;
use skep_rest::{Info, SwarmInit};
use skep_terminal::output;

#[cfg(not(feature = "daemon"))]
use super::client_only::start_daemon;
use super::up::tell;

/// `generic` are the resources of a daemon that it starts.
pub(crate) async fn ensure_swarm(client: &Client, quiet: bool, generic: &[String]) -> Result<(), Failure> {
    if client.is_swarm() {
        return Ok(());
    }
    if client.is_local() {
        start(client, quiet, generic).await?;
    } else {
        // A host that does not answer is not asked for a check as well.
        client.get::<Info>("/info").await?;
    }
    host_check::after(client, manage(client, quiet)).await
}

/// Makes sure that a daemon runs.
async fn start(client: &Client, quiet: bool, generic: &[String]) -> Result<(), Failure> {
    match client.ping().await {
        Err(Failure::NotRunning { .. }) => {
            let pid = start_daemon(client, generic).await?;
            tell(quiet, &format!("Started the daemon (process {pid})"))
        }
        answer => answer,
    }
}

/// Makes sure that this node manages a swarm.
async fn manage(client: &Client, quiet: bool) -> Result<(), Failure> {
    let swarm = client.get::<Info>("/info").await?.swarm;
    match swarm.local_node_state.as_str() {
        "inactive" => match init_swarm(client).await {
            Ok(node) => tell(quiet, &format!("Started a swarm with this node ({node}) as its manager")),
            Err(failure) => {
                // The command of another project may have been quicker.
                client.forget();
                if client.get::<Info>("/info").await?.swarm.control_available { Ok(()) } else { Err(failure) }
            }
        },
        "active" if swarm.control_available => Ok(()),
        "active" => Err(Failure::Invalid("This node is a worker: deploy on a manager of its swarm".into())),
        state => Err(Failure::Invalid(format!(
            "This node's swarm is {state}: {}",
            if swarm.error.is_empty() { "try again in a moment" } else { &swarm.error }
        ))),
    }
}

/// Returns the id of its node. Unlike `swarm init`, it does not make the user choose between this computer's addresses.
async fn init_swarm(client: &Client) -> Result<String, Failure> {
    let mut init = SwarmInit { availability: "active".into(), ..SwarmInit::default() };
    let ambiguous = match client.post("/swarm/init", &init).await {
        Err(failure) if failure.to_string().contains("--advertise-addr") => failure,
        started => return started,
    };
    if client.is_local()
        && let Ok(address) = address_of_default_route()
    {
        output::warning(&format!(
            "This host has several addresses. The swarm uses {address}, that of its default route."
        ));
        init.advertise_addr = address.to_string();
        return client.post("/swarm/init", &init).await;
    }
    output::warning("Run \"skep swarm init --advertise-addr ADDRESS\" once, and then \"skep up\" again.");
    Err(ambiguous)
}

/// To connect a UDP socket sends nothing. The address is reserved for documentation, so no other route leads there.
fn address_of_default_route() -> std::io::Result<IpAddr> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    socket.connect((Ipv4Addr::new(192, 0, 2, 1), 9))?;
    Ok(socket.local_addr()?.ip())
}
