//! The commands of `skep backup target`.

use clap::Subcommand;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::{BackupKey, BackupTarget};
use skep_terminal::output;
use skep_terminal::output::{Listing, ListingFlags, Row, ago, natural};

use super::access::path;
use super::target_add::Add;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Add a bucket or directory for backups, and print its key.
    Add(Add),
    /// Print the key of a target.
    Key {
        /// Name of the target.
        target: String,
    },
    /// List backup targets.
    #[command(alias = "list")]
    Ls(ListingFlags),
    /// Stop writing to a target. Its backups can still be restored.
    Pause {
        /// Name of the target.
        target: String,
    },
    /// Write to a target again, for example after the swarm was restored.
    Resume {
        /// Name of the target.
        target: String,
    },
    /// Remove a target from the swarm. Its backups are not deleted.
    #[command(alias = "remove")]
    Rm {
        /// Remove it even if volumes are backed up to it.
        #[arg(short, long)]
        force: bool,
        /// Name of the target.
        target: String,
    },
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let post = async |name: &str, verb: &str| {
            client.post::<Nothing>(&format!("{}/{verb}", path(name)), &()).await
        };
        match self {
            Self::Add(add) => add.run(client).await,
            Self::Key { target } => {
                output::line(client.get::<BackupKey>(&format!("{}/key", path(&target))).await?.key)
            }
            Self::Ls(listing) => list(client, &listing).await,
            Self::Pause { target } => post(&target, "pause").await.and_then(|_| output::line(&target)),
            Self::Resume { target } => post(&target, "resume").await.and_then(|_| output::line(&target)),
            Self::Rm { force, target } => {
                let _: Nothing =
                    client.delete(Query::new(path(&target)).with_flag("force", force).as_str()).await?;
                output::line(target)
            }
        }
    }
}

async fn list(client: &Client, listing: &ListingFlags) -> Result<(), Failure> {
    let mut targets: Vec<BackupTarget> = client.get("/backups/targets").await?;
    targets
        .sort_by(|one, other| other.default.cmp(&one.default).then_with(|| natural(&one.name, &other.name)));
    let columns = &[
        ("NAME", "Name"),
        ("URL", "URL"),
        ("SWARM SAVED", "SwarmSaved"),
        ("STATUS", "Status"),
        ("VERIFIED", "Verified"),
    ];
    Listing { columns, rows: targets.into_iter().map(row).collect(), identity: "Name" }.print(listing)
}

fn row(BackupTarget { name, url, default, paused, swarm, verify, verified }: BackupTarget) -> Row {
    let status = match (paused, swarm.failed) {
        (true, _) => "paused".into(),
        (false, true) => format!("failed: {}", swarm.error),
        (false, false) => "active".into(),
    };
    let outcome = match verified.last_attempt.as_str() {
        "" => "never".into(),
        at if verified.failed => format!("{} (failed)", ago(at)),
        at => ago(at),
    };
    vec![
        ("Name", name),
        ("URL", url),
        ("Default", default.to_string()),
        ("SwarmSaved", if swarm.last_success.is_empty() { "never".into() } else { ago(&swarm.last_success) }),
        ("SwarmSavedAt", swarm.last_success),
        ("Status", status),
        ("Verify", verify),
        ("Verified", outcome),
        ("VerifiedAt", verified.last_attempt),
    ]
}
