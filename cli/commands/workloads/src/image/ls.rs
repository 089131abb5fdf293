//! `skep images` and `skep image ls`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_model::units::decimal_size;
use skep_rest::ImageSummary;
use skep_terminal::output::{Listing, ListingFlags, Row, Template, ago_seconds, short_id};

use super::created::spaced_moment;

/// Docker's text for a missing name, tag or digest.
const NONE: &str = "<none>";

/// List images.
#[derive(Debug, Args)]
pub struct Ls {
    /// Also show the cache images that builds leave.
    #[arg(short, long)]
    all: bool,
    /// Show digests.
    #[arg(long)]
    digests: bool,
    /// Filter output: before=IMAGE, since=IMAGE, until=TIME, dangling=BOOL, label=KEY[=VALUE], reference=PATTERN.
    #[arg(short, long, value_name = "KEY=VALUE")]
    filter: Vec<String>,
    /// Do not truncate output.
    #[arg(long)]
    no_trunc: bool,
    #[command(flatten)]
    listing: ListingFlags,
    /// Show only images with this name: REPOSITORY[:TAG].
    repository: Option<String>,
}

impl Ls {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let mut filters = Filters::parse(&self.filter)?;
        if let Some(repository) = &self.repository {
            filters.add("reference", repository);
        }
        let query = Query::new("/images/json")
            .with_some("filters", filters.json().as_deref())
            .with_flag("all", self.all)
            .with_flag("shared-size", self.listing.format.is_some());
        let images = client.get::<Option<Vec<ImageSummary>>>(query.as_str()).await?.unwrap_or_default();
        let columns: &[_] = if self.digests {
            &[
                ("REPOSITORY", "Repository"),
                ("TAG", "Tag"),
                ("DIGEST", "Digest"),
                ("IMAGE ID", "ID"),
                ("CREATED", "CreatedSince"),
                ("SIZE", "Size"),
            ]
        } else {
            &[
                ("REPOSITORY", "Repository"),
                ("TAG", "Tag"),
                ("IMAGE ID", "ID"),
                ("CREATED", "CreatedSince"),
                ("SIZE", "Size"),
            ]
        };
        let by_digest = self.digests || self.listing.format.as_deref().is_some_and(asks_for_digests);
        let rows = images.iter().flat_map(|image| {
            let names = if by_digest { with_digests(image) } else { without_digests(image) };
            names.into_iter().map(|name| self.row(image, name))
        });
        Listing { columns, rows: rows.collect(), identity: "ID" }
            .print(&self.listing.with_whole(self.no_trunc))
    }

    fn row(&self, image: &ImageSummary, name: Name) -> Row {
        let shared = u64::try_from(image.shared_size).ok();
        let size = |bytes: Option<u64>| bytes.map_or_else(|| "N/A".to_owned(), decimal_size);
        vec![
            ("Repository", name.repository),
            ("Tag", name.tag),
            ("Digest", name.digest),
            ("ID", if self.no_trunc { image.id.clone() } else { short_id(&image.id) }),
            ("CreatedSince", ago_seconds(image.created)),
            ("CreatedAt", spaced_moment(image.created)),
            ("Size", decimal_size(image.size)),
            ("Containers", u64::try_from(image.containers).map_or("N/A".into(), |count| count.to_string())),
            ("SharedSize", size(shared)),
            ("UniqueSize", size(shared.map(|shared| image.size.saturating_sub(shared)))),
            ("VirtualSize", decimal_size(image.size)),
        ]
    }
}

/// The name columns of one table row.
#[derive(Debug, PartialEq, Eq)]
struct Name {
    repository: String,
    tag: String,
    digest: String,
}

impl Name {
    fn new(repository: &str, tag: &str, digest: &str) -> Self {
        Self { repository: repository.to_owned(), tag: tag.to_owned(), digest: digest.to_owned() }
    }
}

fn asks_for_digests(format: &str) -> bool {
    Template::parse(format).is_ok() && format.contains(".Digest")
}

fn tags(image: &ImageSummary) -> Vec<(&str, &str)> {
    image.repo_tags.iter().map(|name| name.rsplit_once(':').unwrap_or((name, NONE))).collect()
}

fn digests(image: &ImageSummary) -> Vec<(&str, &str)> {
    image.repo_digests.iter().filter_map(|name| name.split_once('@')).collect()
}

/// One row for each tag, and one for each repository that has only digests of the image.
fn without_digests(image: &ImageSummary) -> Vec<Name> {
    let tags = tags(image);
    let mut names: Vec<Name> =
        tags.iter().map(|(repository, tag)| Name::new(repository, tag, NONE)).collect();
    for (repository, _) in digests(image) {
        if !names.iter().any(|name| name.repository == repository) {
            names.push(Name::new(repository, NONE, NONE));
        }
    }
    or_none(names)
}

/// One row for each tag with each digest of its repository, and one for each digest of a repository without
/// tags.
fn with_digests(image: &ImageSummary) -> Vec<Name> {
    let (tags, digests) = (tags(image), digests(image));
    let mut names = Vec::new();
    for (repository, tag) in &tags {
        let own = digests.iter().filter(|(other, _)| other == repository);
        let before = names.len();
        names.extend(own.map(|(_, digest)| Name::new(repository, tag, digest)));
        if names.len() == before {
            names.push(Name::new(repository, tag, NONE));
        }
    }
    let alone = digests.iter().filter(|(repository, _)| !tags.iter().any(|(other, _)| other == repository));
    names.extend(alone.map(|(repository, digest)| Name::new(repository, NONE, digest)));
    or_none(names)
}

fn or_none(names: Vec<Name>) -> Vec<Name> {
    if names.is_empty() { vec![Name::new(NONE, NONE, NONE)] } else { names }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_stand_on_the_lines_that_docker_shows() {
        let words = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let image = ImageSummary {
            repo_tags: words(&["web:1", "web:2", "host:5000/a:3"]),
            repo_digests: words(&["web@sha256:aa", "other@sha256:bb"]),
            ..ImageSummary::default()
        };
        let plain = [("web", "1"), ("web", "2"), ("host:5000/a", "3"), ("other", NONE)];
        assert_eq!(without_digests(&image), plain.map(|(repository, tag)| Name::new(repository, tag, NONE)));
        let digests = ["sha256:aa", "sha256:aa", NONE, "sha256:bb"];
        let shown: Vec<String> = with_digests(&image).into_iter().map(|name| name.digest).collect();
        assert_eq!(shown, digests);
        assert_eq!(with_digests(&ImageSummary::default()), [Name::new(NONE, NONE, NONE)]);
    }
}
