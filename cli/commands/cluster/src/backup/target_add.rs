//! `skep backup target add`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{BackupKey, BackupTarget, BackupTargetCreate};
use skep_terminal::output;

use super::access::{TargetAccess, path};

/// Test and add a backup target, and print its key. To change the credentials of a target, add it again.
#[derive(Debug, Args)]
#[command(
    after_help = "A bucket's credentials are read from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN."
)]
pub struct Add {
    /// The name by which stack files choose it.
    #[arg(long, value_name = "NAME", default_value = "default")]
    name: String,
    /// Have the leader download and check all backups this often; off for a new target.
    #[arg(long, value_name = "SCHEDULE", value_parser = ["daily", "weekly", "monthly", "off"])]
    verify: Option<String>,
    #[command(flatten)]
    access: TargetAccess,
    /// s3://HOST/BUCKET[/PREFIX], the same with s3+http:// or s3+virtual://, or the path of a directory that all nodes have mounted.
    url: String,
}

impl Add {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let (address, key) = (self.access.address(&self.url)?, self.access.key(false).await?);
        let is_key_given = !key.is_empty();
        let BackupKey { name, key, foreign, damage } =
            add(client, self.name, address, key, self.verify.unwrap_or_default()).await?;
        if foreign || !damage.is_empty() {
            let reason = match foreign {
                true => "it holds the backups of another swarm".to_owned(),
                false => format!("the swarm's state in it is damaged ({damage})"),
            };
            output::warning(&format!(
                "WARNING: the backup target {name} is added, but paused: {reason}. You can restore volumes from it. \
                 If no other swarm needs it, run: skep backup target resume {name}"
            ));
            return Ok(());
        }
        if key.is_empty() {
            let all: Vec<BackupTarget> = client.get("/backups/targets").await?;
            let is_paused = all.iter().any(|own| own.name == name && own.paused);
            let status =
                format!("The backup target {name} is {}.", if is_paused { "still paused" } else { "ready" });
            output::warning(&status);
            if is_key_given {
                return Ok(());
            }
            // The same command as the first time, and probably redirected to the same file.
            return output::line(client.get::<BackupKey>(&format!("{}/key", path(&name))).await?.key);
        }
        output::warning(&format!(
            "Added the backup target {name}. Keep its key outside this swarm: without it, nobody can restore the backups."
        ));
        output::line(key)
    }
}

pub(crate) async fn add(
    client: &Client,
    name: String,
    address: BackupTargetCreate,
    key: String,
    verify: String,
) -> Result<BackupKey, Failure> {
    if !address.session_token.is_empty() {
        output::warning(
            "WARNING: AWS_SESSION_TOKEN expires. Add the target again with a new one before then.",
        );
    }
    client.post("/backups/targets", &BackupTargetCreate { name, key, verify, ..address }).await
}
