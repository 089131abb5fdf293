//! `skep system prune`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_model::units::decimal_size;
use skep_rest::{BuildPruned, ContainersPruned, ImagesPruned, NetworksPruned, VolumesPruned};
use skep_terminal::confirm::confirmed;
use skep_terminal::output;
use skep_terminal::output::print_deleted;

/// Remove unused data: stopped containers, networks, images and the build cache.
#[derive(Debug, Args)]
pub struct Prune {
    /// Remove all unused images, not just dangling ones.
    #[arg(short, long)]
    all: bool,
    /// Remove only matching objects: label=KEY[=VALUE], label!=KEY[=VALUE], until=TIME.
    #[arg(long, value_name = "FILTER")]
    filter: Vec<String>,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
    /// Prune anonymous volumes, too.
    #[arg(long)]
    volumes: bool,
}

impl Prune {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let filters = Filters::parse(&self.filter)?;
        if self.volumes && self.filter.iter().any(|filter| filter.starts_with("until")) {
            let text = "ERROR: The \"until\" filter is not supported with \"--volumes\"";
            return Err(Failure::Invalid(text.into()));
        }
        if !self.force && !confirmed(&self.warning())? {
            return Err(Failure::Invalid("system prune has been cancelled".into()));
        }
        let freed = self.remove(client, &filters).await?;
        output::line(format!("Total reclaimed space: {}", decimal_size(freed)))
    }

    /// What is going to be removed, in Docker's words.
    fn warning(&self) -> String {
        let lines = [
            Some("all stopped containers"),
            Some("all networks not used by at least one container"),
            self.volumes.then_some("all anonymous volumes not used by at least one container"),
            Some(match self.all {
                true => "all images without at least one container associated to them",
                false => "all dangling images",
            }),
            Some(if self.all { "all build cache" } else { "unused build cache" }),
        ];
        let mut text = "This will remove:".to_owned();
        lines.into_iter().flatten().for_each(|line| text.push_str(&format!("\n  - {line}")));
        if !self.filter.is_empty() {
            text.push_str("\n\n  Items to be pruned will be filtered with:");
            self.filter.iter().for_each(|filter| text.push_str(&format!("\n  - {filter}")));
        }
        text + "\n"
    }

    /// Removes everything in an order in which nothing is in use any more. Returns the number of bytes freed.
    async fn remove(&self, client: &Client, filters: &Filters) -> Result<u64, Failure> {
        let query =
            |path: &str, filters: &Filters| Query::new(path).with_some("filters", filters.json().as_deref());
        let call = async |path: &str, filters: &Filters| {
            client.post::<Nothing>(query(path, filters).as_str(), &Nothing::Null).await
        };
        let containers: ContainersPruned = read(call("/containers/prune", filters).await?)?;
        reported("Deleted Containers:", containers.containers_deleted)?;
        let mut freed = containers.space_reclaimed;
        // Only managers know the networks.
        match call("/networks/prune", filters).await {
            Err(Failure::Daemon { status: 503, .. }) => {}
            networks => reported("Deleted Networks:", read::<NetworksPruned>(networks?)?.networks_deleted)?,
        }
        if self.volumes {
            let volumes: VolumesPruned = read(call("/volumes/prune", filters).await?)?;
            reported("Deleted Volumes:", volumes.volumes_deleted)?;
            freed += volumes.space_reclaimed;
        }
        let which = filters.clone().with("dangling", if self.all { "false" } else { "true" });
        let images: ImagesPruned = read(call("/images/prune", &which).await?)?;
        if let Some(deleted) = images.images_deleted.filter(|deleted| !deleted.is_empty()) {
            output::line("Deleted Images:")?;
            print_deleted(deleted, "untagged", "deleted")?;
            output::line("")?;
        }
        freed += images.space_reclaimed;
        // What is kept for builds has neither labels nor an age to choose by.
        if self.filter.is_empty() {
            let cache: BuildPruned = read(call("/build/prune", &Filters::default()).await?)?;
            reported("Deleted build cache objects:", cache.caches_deleted)?;
            freed += cache.space_reclaimed;
        }
        Ok(freed)
    }
}

fn read<T: serde::de::DeserializeOwned>(answer: Nothing) -> Result<T, Failure> {
    serde_json::from_value(answer)
        .map_err(|error| Failure::operation("the daemon's answer cannot be read", error))
}

fn reported(title: &str, names: Option<Vec<String>>) -> Result<(), Failure> {
    let names = names.unwrap_or_default();
    if names.is_empty() {
        return Ok(());
    }
    output::line(title)?;
    names.iter().try_for_each(output::line)?;
    output::line("")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_says_what_goes() {
        let prune = |all, volumes, filter: &[&str]| Prune {
            all,
            volumes,
            force: false,
            filter: filter.iter().map(|one| (*one).to_owned()).collect(),
        };
        let plain = prune(false, false, &[]).warning();
        assert!(
            plain.contains("\n  - all dangling images\n  - unused build cache\n")
                && !plain.contains("volumes")
        );
        let all = prune(true, true, &["label=a"]).warning();
        assert!(
            all.contains("all anonymous volumes") && all.contains("filtered with:\n  - label=a\n"),
            "{all}"
        );
    }
}
