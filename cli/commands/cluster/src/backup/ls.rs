//! `skep backup ls`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::units::decimal_size;
use skep_rest::{Backup, BackupRepository};
use skep_terminal::output::{Listing, ListingFlags, Row, ago, natural};

use super::access::TargetAccess;

/// List the backups that the targets hold, oldest first.
#[derive(Debug, Args)]
#[command(group(clap::ArgGroup::new("direct").args(["key_file", "region"]).multiple(true).requires("from")))]
pub struct Ls {
    /// Read this target (URL or path) directly. That needs its key, but no swarm and no daemon.
    #[arg(long, value_name = "TARGET", conflicts_with = "target")]
    from: Option<String>,
    #[command(flatten)]
    access: TargetAccess,
    #[command(flatten)]
    choice: BackupFilter,
    #[command(flatten)]
    listing: ListingFlags,
}

/// Which backups a command is about.
#[derive(Debug, Args)]
pub(crate) struct BackupFilter {
    /// Only those in this target.
    #[arg(long, value_name = "NAME")]
    target: Option<String>,
    /// Only those of this volume.
    pub(super) volume: Option<String>,
}

impl BackupFilter {
    pub(super) fn query(&self, path: &str) -> Query {
        Query::new(path)
            .with_some("target", self.target.as_deref())
            .with_some("volume", self.volume.as_deref())
    }
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut all: Vec<BackupRepository> = match &self.from {
            #[cfg(feature = "daemon")]
            Some(url) => {
                let (target, key) = (self.access.address(url)?, self.access.key(true).await?);
                super::direct::repositories(&target, &key, self.choice.volume.clone()).await?
            }
            #[cfg(not(feature = "daemon"))]
            Some(_) => return Err(skep_terminal::needs_daemon("--from")),
            None => client.get(self.choice.query("/backups").as_str()).await?,
        };
        all.sort_by(|one, other| natural(&one.path, &other.path));
        let rows =
            all.iter().flat_map(|repository| repository.backups.iter().map(move |it| row(repository, it)));
        let columns = &[
            ("ID", "ID"),
            ("VOLUME", "Volume"),
            ("TIME", "Time"),
            ("AGE", "Age"),
            ("SIZE", "Size"),
            ("TARGET", "Target"),
            ("HISTORY", "History"),
        ];
        Listing { columns, rows: rows.collect(), identity: "ID" }.print(&self.listing)?;
        faults(&all)
    }
}

/// What a repository holds, for users.
pub(super) fn title(repository: &BackupRepository) -> String {
    match (repository.volume.as_str(), repository.slot) {
        ("", _) => format!("({})", repository.path),
        (volume, 1) => volume.to_owned(),
        (volume, slot) => format!("{volume} (slot {slot})"),
    }
}

/// Fails with the error of each repository that has one.
pub(super) fn faults(all: &[BackupRepository]) -> Result<(), Failure> {
    let said = all.iter().filter(|own| !own.error.is_empty()).map(|own| match own.path.is_empty() {
        true => format!("target {}: {}", own.target, own.error),
        false => format!("{} in target {}: {}", title(own), own.target, own.error),
    });
    let said: Vec<String> = said.collect();
    if said.is_empty() { Ok(()) } else { Err(Failure::Invalid(said.join("\n"))) }
}

fn row(repository: &BackupRepository, backup: &Backup) -> Row {
    let whole_seconds =
        backup.time.split_once('.').map_or(backup.time.clone(), |(seconds, _)| format!("{seconds}Z"));
    let is_volume = !repository.volume.is_empty();
    vec![
        ("ID", backup.id.chars().take(8).collect()),
        ("Volume", title(repository)),
        ("Time", whole_seconds),
        ("Age", ago(&backup.time)),
        ("Size", decimal_size(backup.size)),
        ("Files", backup.files.to_string()),
        ("Manual", backup.manual.to_string()),
        ("Dump", backup.dump.to_string()),
        ("First", backup.first.to_string()),
        ("History", backup.data_id.get(..8).unwrap_or(if is_volume { "unknown" } else { "" }).to_owned()),
        ("SwarmID", backup.swarm_id.clone()),
        ("Node", backup.hostname.clone()),
        ("Target", repository.target.clone()),
        ("Repository", repository.url.clone()),
    ]
}
