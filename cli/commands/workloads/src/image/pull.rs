//! `skep pull` and `skep image pull`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::{ContainerSpec, ImageName, ImageReference, PullPolicy, is_builtin_image};
use skep_rest::DistributionInspect;
use skep_terminal::each;
use skep_terminal::output;
use skep_terminal::registry_login::logged_in;

use super::transfer::follow;
use crate::stack::{Project, ProjectFlags, PulledImages};

/// Download an image from a registry.
#[derive(Debug, Args)]
pub struct Pull {
    /// Download all tagged images in the repository.
    #[arg(short, long)]
    all_tags: bool,
    /// Pull the image for this platform, e.g. linux/arm64.
    #[arg(long, value_name = "PLATFORM")]
    platform: Option<String>,
    /// Print only the image's name.
    #[arg(short, long)]
    quiet: bool,
    /// Accepted for Docker's scripts and ignored: images are always checked by their digests.
    #[arg(long, hide = true, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    disable_content_trust: Option<bool>,
    /// NAME[:TAG] or NAME@DIGEST. In a project's directory, "skep pull" also takes its services [default: all].
    image: Vec<String>,
}

/// Pulls an image without showing progress, for commands that need it. Without a platform, it is the node's.
///
/// # Errors
/// If the image's name is invalid or the pull fails.
pub(crate) async fn pull(client: &Client, image: &str, platform: Option<&str>) -> Result<(), Failure> {
    let image: ImageReference = image.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
    let tag = image.digest().or_else(|| image.tag()).unwrap_or("latest");
    let query = Query::new("/images/create").with("fromImage", image.repository()).with("tag", tag);
    let query = query.with_some("platform", platform);
    follow(logged_in(client, image.domain())?.begin(query.as_str()).await?, true).await
}

/// Makes the next `skep up` give the service the image that its tag stands for now.
async fn ask_for_newest(
    client: &Client,
    pulled: &PulledImages,
    service: &str,
    image: &str,
) -> Result<(), Failure> {
    let name: ImageReference = image.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
    let path = format!("/distribution/{}/json", Query::segment(image));
    let found: DistributionInspect = logged_in(client, name.domain())?.get(&path).await?;
    if let Err(error) = pulled.add(service, &found.descriptor.digest) {
        output::warning(&format!(
            "WARNING: cannot note the pull for {service}: {error}. If skep up keeps its image, add --pull always."
        ));
    }
    Ok(())
}

impl Pull {
    /// `skep pull`: the images of the project's services, or else one image.
    pub(crate) async fn run_anywhere(self, client: &Client) -> Result<(), Failure> {
        let project = ProjectFlags::default().open(None).ok().filter(|_| !self.all_tags);
        match project.filter(|it| !matches!(&self.image[..], [one] if !it.declares(one))) {
            Some(project) => Box::pin(self.of_project(client, project)).await,
            None => self.run(client).await,
        }
    }

    async fn of_project(&self, client: &Client, mut project: Project) -> Result<(), Failure> {
        let wanted = project.activate(&self.image)?;
        let builds = project.file.builds(&project.name)?;
        let mut services = project.file.spec(&project.name)?.services;
        services.retain(|it| wanted.is_empty() || wanted.contains(&it.name));
        let pulled = PulledImages::of(client, &project.name);
        each(&services, async |service| {
            let ContainerSpec { image, pull: policy, .. } = &service.task.container;
            let is_built = builds.iter().any(|it| it.names.contains(image));
            let outcome = if is_built || *policy == PullPolicy::Never || is_builtin_image(image) {
                "skipped, because it does not come from a registry"
            } else if client.is_confined().await {
                ask_for_newest(client, &pulled, &service.name, image).await?;
                "found; the nodes pull it at the next skep up"
            } else {
                let own = service
                    .task
                    .placement
                    .platforms
                    .first()
                    .map(|it| format!("{}/{}", it.os, it.architecture));
                pull(client, image, self.platform.as_deref().or(own.as_deref())).await?;
                ask_for_newest(client, &pulled, &service.name, image).await?;
                "pulled"
            };
            if self.quiet { Ok(()) } else { output::line(format!("{}: {image} {outcome}", service.name)) }
        })
        .await
    }

    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let [name] = &self.image[..] else {
            return Err(Failure::Usage(
                "name one image, or run skep pull in the directory of a compose file",
            ));
        };
        let image: ImageReference = name.parse().map_err(|error| Failure::Invalid(format!("{error}")))?;
        let named = ImageName::split(name).has_version();
        if self.all_tags && named {
            return Err(Failure::Invalid(
                "tag can't be used with --all-tags/-a: name the repository alone".into(),
            ));
        }
        let tag = image.digest().or_else(|| image.tag()).unwrap_or("latest");
        if !self.all_tags && !named && !self.quiet {
            output::line(format!("Using default tag: {tag}"))?;
        }
        let query = Query::new("/images/create")
            .with("fromImage", image.repository())
            .with_some("tag", Some(tag).filter(|_| !self.all_tags))
            .with_some("platform", self.platform.as_deref());
        let lines = logged_in(client, image.domain())?.begin(query.as_str()).await?;
        follow(lines, self.quiet).await?;
        if self.all_tags {
            return output::line(image.repository());
        }
        output::line(image.canonical())
    }
}
