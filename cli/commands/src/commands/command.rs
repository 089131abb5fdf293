//! The commands of `skep`.

use clap::Subcommand;
use skep_client::{Client, Failure};
use skep_cluster_commands::{backup, doctor, node, swarm, system, team, volume};
use skep_workload_commands::{container, down, image, service, stack, up};

use super::{
    alert, builder, content, dashboard, inspect, job, local, network, port_forward, route, shortcuts, why,
};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Deploy a compose file and wait until it runs; starts a daemon and a swarm if needed.
    Up(up::Up),
    /// Remove a stack and wait until its tasks are gone.
    Down(down::Down),
    /// Run the daemon in the foreground.
    #[cfg(feature = "daemon")]
    Daemon(Box<skep_cluster_commands::daemon::Daemon>),
    /// Manage stacks.
    #[command(subcommand)]
    Stack(stack::Command),
    /// Manage services.
    #[command(subcommand)]
    Service(service::Command),
    /// Back up volumes and the swarm, and list and verify backups.
    #[command(subcommand)]
    Backup(backup::Command),
    /// Run jobs, and see their schedules and results.
    #[command(subcommand)]
    Job(job::Command),
    /// Manage the HTTP and HTTPS routes of services.
    #[command(subcommand)]
    Route(route::Command),
    /// Manage the swarm.
    #[command(subcommand)]
    Swarm(swarm::Command),
    /// Manage nodes.
    #[command(subcommand)]
    Node(node::Command),
    #[command(flatten)]
    Team(team::Command),
    /// Manage secrets.
    #[command(subcommand)]
    Secret(content::Command),
    /// Manage configs.
    #[command(subcommand)]
    Config(content::Command),
    /// Manage this node's containers.
    #[command(subcommand)]
    Container(container::Command),
    /// Manage this node's images.
    #[command(subcommand)]
    Image(image::Command),
    /// Manage this node's build cache.
    #[command(subcommand)]
    Builder(builder::Command),
    /// Manage networks.
    #[command(subcommand)]
    Network(network::Command),
    /// Manage volumes, their backups and their copies.
    #[command(subcommand)]
    Volume(volume::Command),
    #[command(flatten)]
    Shortcut(shortcuts::Shortcut),
    /// Fetch the logs of a container, service or stack.
    Logs(container::logs::Logs),
    /// Display detailed information on objects of any kind.
    Inspect(inspect::Inspect),
    #[command(flatten)]
    OfImages(image::Shortcut),
    /// Open a web dashboard of the swarm.
    Dashboard(dashboard::Dashboard),
    /// Forward local ports to a task on any node.
    PortForward(port_forward::PortForward),
    /// Check the swarm for problems, and show how to fix them.
    Doctor(doctor::Doctor),
    /// Send alerts about the swarm's problems to a webhook, Slack, ntfy or mail.
    #[command(subcommand)]
    Alert(alert::Command),
    /// Explain the state of a task, service or stack.
    Why(why::Why),
    /// Show disk usage, prune data, and install, drain or restart this node.
    #[command(subcommand)]
    System(system::Command),
    #[command(flatten)]
    About(About),
    #[command(flatten)]
    Local(local::Local),
}

/// The commands about the daemon itself.
#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum About {
    /// Show the versions of client and daemon.
    Version(system::version::Version),
    /// Show information on the daemon and its host.
    Info(system::info::Info),
    /// Show events as they happen.
    Events(system::events::Events),
}

impl About {
    async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Version(version) => version.run(client).await,
            Self::Info(info) => info.run(client).await,
            Self::Events(events) => events.run(client).await,
        }
    }
}

impl Command {
    /// Whether it changes this host directly, instead of calling the daemon that the command line names.
    #[cfg(feature = "daemon")]
    pub(crate) fn acts_on_this_host(&self) -> bool {
        matches!(self, Self::System(system::Command::Purge(_) | system::Command::Install(_)))
    }

    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let without_daemon = || Failure::Invalid("this command does not use a daemon".to_owned());
        match self {
            Self::Up(up) => up.run(client).await,
            Self::Down(down) => down.run(client).await,
            #[cfg(feature = "daemon")]
            Self::Daemon(_) => Err(without_daemon()),
            Self::Local(_) => Err(without_daemon()),
            Self::Stack(command) => command.run(client).await,
            Self::Service(command) => command.run(client).await,
            Self::Backup(command) => command.run(client).await,
            Self::Job(command) => command.run(client).await,
            Self::Route(command) => command.run(client).await,
            Self::Swarm(command) => command.run(client).await,
            Self::Team(command) => command.run(client).await,
            Self::Node(command) => command.run(client).await,
            Self::Secret(command) => command.run(content::Noun::Secret, client).await,
            Self::Config(command) => command.run(content::Noun::Config, client).await,
            Self::Container(command) => command.run(client).await,
            Self::Image(command) => command.run(client).await,
            Self::Builder(command) => command.run(client).await,
            Self::Network(command) => command.run(client).await,
            Self::Volume(command) => command.run(client).await,
            Self::Shortcut(shortcut) => Box::pin(shortcut.run(client)).await,
            Self::Logs(logs) => logs.run_anywhere(client).await,
            Self::Inspect(inspect) => inspect.run(client).await,
            Self::OfImages(shortcut) => shortcut.run(client).await,
            Self::Dashboard(dashboard) => dashboard.run(client).await,
            Self::PortForward(forward) => forward.run(client).await,
            Self::Doctor(doctor) => doctor.run(client).await,
            Self::Alert(command) => command.run(client).await,
            Self::Why(why) => why.run(client).await,
            Self::System(command) => command.run(client).await,
            Self::About(about) => about.run(client).await,
        }
    }
}
