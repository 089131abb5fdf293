//! Builds the images of a stack's services, resolves them to digests, and collects the logins for their registries.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_client::{Client, Failure, Nothing, Query};
use skep_model::{ImageReference, ServiceSpec, StackAccess, StackSpec};
use skep_rest::{AuthConfig, StackDeploy, StackPlan};
use skep_terminal::output;
use skep_terminal::registry_login::login_for;
use skep_terminal::stack_services::stack_path;

use super::deployed;
use super::deployment::{Deployment, ResolveImage};
use crate::image;
use crate::pin::{Pins, lookup_path, needs_lookup};

/// Label in which Docker's tools keep the image's name as written in the file.
const IMAGE_LABEL: &str = "com.docker.stack.image";
/// How many of a plan's earlier images one of its builds can start from. They must fit into a URL.
const BASES_MAX: usize = 200;

/// The paths that resolve the tags which no build makes, and the logins for their registries.
pub(super) fn lookups(
    deployment: &Deployment,
) -> Result<(Vec<String>, BTreeMap<String, AuthConfig>), Failure> {
    let (mut paths, mut logins) = (Vec::new(), BTreeMap::new());
    if deployment.resolve_image != ResolveImage::Always {
        return Ok((paths, logins));
    }
    let built = deployment.builds.iter().flat_map(|build| &build.names).filter_map(|name| name.parse().ok());
    let built: BTreeSet<String> = built.map(|name: ImageReference| name.canonical()).collect();
    let mut registries = BTreeSet::new();
    for name in deployment.spec.services.iter().flat_map(ServiceSpec::pulled_images) {
        if let Some(image) = needs_lookup(name).filter(|image| !built.contains(&image.canonical())) {
            paths.push(lookup_path(name));
            registries.insert(image.domain().to_owned());
        }
    }
    for registry in registries {
        logins.extend(login_for(&registry)?.map(|login| (registry, login)));
    }
    Ok((paths, logins))
}

/// Builds the images. Those of a plan get no names, so its later builds are told what the names would stand for.
/// `draft` is the request as far as it is known before that.
pub(super) async fn build<'c>(
    client: &'c Client,
    deployment: &Deployment,
    draft: impl FnOnce() -> StackDeploy,
) -> Result<Pins<'c>, Failure> {
    let Deployment { spec, builds, release, quiet, .. } = deployment;
    let mut pins = Pins::new(client);
    let mut bases = Vec::new();
    let reuses = !builds.is_empty() && may_reuse_images(client, &spec.name, draft()).await;
    for mut build in builds.iter().cloned() {
        if client.is_confined().await {
            build.labels.insert(StackAccess::IMAGE_LABEL.into(), spec.name.clone());
        }
        let mut parameters: Vec<_> = bases.iter().rev().take(BASES_MAX).cloned().collect();
        parameters.extend([("stack", spec.name.clone()), ("release", "1".to_owned())]);
        if reuses {
            parameters.push(("reuse", "1".to_owned()));
        }
        parameters.extend(release.dry_run.then(|| ("dryrun", "1".to_owned())));
        let building = image::build_for_stack(client, &build, parameters, *quiet || release.dry_run);
        let Some(id) = Box::pin(building).await? else { continue };
        if release.dry_run {
            bases.extend(build.names.iter().map(|name| ("base", format!("{name}@{id}"))));
            pins.add_planned(&build.names, &id).await;
        } else {
            pins.add_built(&build.names, &id);
        }
    }
    Ok(pins)
}

/// Whether the builds may keep the images that run. An admin's file may give them more than the token had that has built them.
async fn may_reuse_images(client: &Client, stack: &str, request: StackDeploy) -> bool {
    if client.is_confined().await {
        return true;
    }
    // What is wrong with the file, the deployment itself will say.
    let plan = client.post::<StackPlan>(&format!("{}/plan", stack_path(stack)), &request).await;
    plan.is_ok_and(|plan| plan.may_reuse_images)
}

/// Replaces the services' image tags with digests. What was just built is always pinned, or it would not be deployed.
///
/// # Errors
/// If the stack's current services or the user's login cannot be read.
pub async fn pin(
    client: &Client,
    pins: &mut Pins<'_>,
    stack: &mut StackSpec,
    when: ResolveImage,
) -> Result<(), Failure> {
    let present = deployed::specs(client, &stack.name).await?;
    for spec in &mut stack.services {
        pin_steps(pins, spec, present.get(&spec.name), when).await?;
        let is_built = pins.is_built(&spec.task.container.image);
        if when == ResolveImage::Never && !is_built {
            continue;
        }
        let same = present
            .get(&spec.name)
            .filter(|before| before.labels.get(IMAGE_LABEL) == spec.labels.get(IMAGE_LABEL));
        let asked = is_built || same.is_none() || when == ResolveImage::Always;
        let current = present.get(&spec.name).map(|before| before.task.container.image.as_str());
        if asked && pins.pin(spec, current).await? {
            continue;
        }
        // If the registry does not answer, keep the current digest. Otherwise every task would be replaced.
        if let Some(before) = same {
            spec.task.container.image.clone_from(&before.task.container.image);
            spec.task.placement.platforms.clone_from(&before.task.placement.platforms);
        }
    }
    Ok(())
}

async fn pin_steps(
    pins: &mut Pins<'_>,
    spec: &mut ServiceSpec,
    before: Option<&ServiceSpec>,
    when: ResolveImage,
) -> Result<(), Failure> {
    let tag = |image: &str| {
        image
            .split('@')
            .next()
            .and_then(|name| name.parse::<ImageReference>().ok())
            .map(|name| name.canonical())
    };
    for step in spec.pre_start.iter_mut().filter(|step| !step.image.is_empty() && !step.image.contains('@')) {
        let is_built = pins.is_built(&step.image);
        if when == ResolveImage::Never && !is_built {
            continue;
        }
        let known = before
            .into_iter()
            .flat_map(|before| &before.pre_start)
            .find(|known| tag(&known.image) == tag(&step.image));
        let mut own = ServiceSpec { name: format!("a step of {}", spec.name), ..ServiceSpec::default() };
        let current = known.map(|known| known.image.as_str());
        own.task.container.image.clone_from(&step.image);
        if (is_built || known.is_none() || when == ResolveImage::Always)
            && pins.pin(&mut own, current).await?
        {
            step.image = own.task.container.image;
        } else if let Some(known) = known {
            step.image.clone_from(&known.image);
        }
    }
    Ok(())
}

/// Waits until the manager has the images of scheduled jobs, because the logins may end with this command.
pub(super) async fn prefetch(
    client: &Client,
    stack: &StackSpec,
    logins: &BTreeMap<String, AuthConfig>,
    timeout: Duration,
) {
    let jobs = stack.services.iter().filter(|it| it.schedule.is_some() && logins.contains_key(&it.name));
    for ServiceSpec { name, .. } in jobs {
        let path = format!("/jobs/{}/pull", Query::segment(name));
        let reason = match tokio::time::timeout(timeout, client.post::<Nothing>(&path, &())).await {
            Ok(Ok(_)) => continue,
            Ok(Err(failure)) => failure.to_string(),
            Err(_) => "the pull has not finished".to_owned(),
        };
        output::warning(&format!(
            "WARNING: the manager has no copy of the image of {name}, so its runs depend on your registry login: {reason}"
        ));
    }
}

/// The user's registry logins by service name.
///
/// # Errors
/// If the stored logins cannot be read.
pub(super) fn logins(stack: &StackSpec) -> Result<BTreeMap<String, AuthConfig>, Failure> {
    let mut logins = BTreeMap::new();
    for spec in &stack.services {
        let Ok(image) = spec.task.container.image.parse::<ImageReference>() else { continue };
        if let Some(login) = login_for(image.domain())? {
            logins.insert(spec.name.clone(), login);
        }
    }
    Ok(logins)
}

/// The user's logins for the images of `pre_start` steps, by service name.
///
/// # Errors
/// If the stored logins cannot be read.
pub(super) fn step_logins(stack: &StackSpec) -> Result<BTreeMap<String, Vec<AuthConfig>>, Failure> {
    let mut logins = BTreeMap::<String, Vec<AuthConfig>>::new();
    for spec in &stack.services {
        for image in spec.pre_start.iter().filter_map(|step| step.image.parse::<ImageReference>().ok()) {
            if let Some(login) = login_for(image.domain())? {
                logins.entry(spec.name.clone()).or_default().push(login);
            }
        }
    }
    Ok(logins)
}
