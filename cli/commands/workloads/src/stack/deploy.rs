//! `skep stack deploy`, and the deployment that `skep up` shares.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use skep_client::contexts::ChosenBy;
use skep_client::{Client, Failure};
use skep_model::StackSpec;
use skep_model::units::parse_duration;
use skep_rest::{Info, Node, StackDeploy, StackDeployed, StackOrigin, StackTicket};
use skep_terminal::exposed;
use skep_terminal::output;
use skep_terminal::progress::{Goal, check_not_replaced, converge};
use skep_terminal::stack_services::stack_path;

use super::deployment::{Deployment, ResolveImage};
use super::failover::Recreations;
use super::{
    ComposeFile, PulledImages, ReleaseFlags, Selection, host_paths, images, moved_tags, plan, project_files,
};

/// Deploy a new stack or update an existing one.
#[derive(Debug, Args)]
pub struct Deploy {
    /// Stack file, or - for standard input. Can be repeated; later files override earlier ones.
    #[arg(short, long, value_name = "FILE", required = true)]
    compose_file: Vec<PathBuf>,
    /// Build every service that has a `build` section, even if it sets `image`.
    #[arg(long)]
    build: bool,
    /// Remove services that are no longer in the file.
    #[arg(long)]
    prune: bool,
    /// When to ask the registry for the digest of an image's tag.
    #[arg(long, value_enum, value_name = "WHEN", default_value = "always")]
    resolve_image: ResolveImage,
    /// Send your registry logins to the nodes, so that they can pull the images.
    #[arg(long)]
    with_registry_auth: bool,
    /// Exit immediately instead of waiting until the services are running as requested.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_value = "false", default_missing_value = "true")]
    detach: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// Maximum time to wait for the services, in addition to the trial time of a canary.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "5m")]
    timeout: Duration,
    #[command(flatten)]
    release: ReleaseFlags,
    /// Name of the stack.
    stack: String,
}

/// Show what a deployment would change, and change nothing.
#[derive(Debug, Args)]
pub struct Plan {
    #[command(flatten)]
    pub(super) deploy: Deploy,
}

impl Deploy {
    /// `skep stack plan`.
    pub(crate) async fn plan(mut self, client: &Client) -> Result<(), Failure> {
        self.release.dry_run = true;
        self.run(client).await
    }

    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        self.release.check()?;
        let file = ComposeFile::read_all(&self.compose_file)?;
        file.refuse_if_replaced()?;
        let spec = file.spec(&self.stack)?;
        // An image that has a name may have been built and pushed before.
        let mut builds = file.builds(&self.stack)?;
        for skipped in builds.extract_if(.., |build| build.is_named && !self.build) {
            let name = &skipped.service;
            output::warning(&format!(
                "WARNING: service {name} names its image, so it is not built: --build builds it"
            ));
        }
        let Self { prune, detach, quiet, timeout, resolve_image, with_registry_auth, release, .. } = self;
        let announce = !quiet;
        let deployment = Deployment {
            spec,
            builds,
            host_paths: Vec::new(),
            project_directory: None,
            has_home: false,
            prune,
            detach,
            allows_unhealthy: false,
            quiet,
            timeout,
            announce,
            prints_addresses: false,
            resolve_image,
            pull_rules: None,
            with_registry_auth,
            release,
            selection: Selection::default(),
        };
        deploy(client, deployment).await
    }
}

/// Deploys the stack, prints what changed, and waits until it runs. A dry run builds the images too, because only that
/// shows whether they change.
pub(crate) async fn deploy(client: &Client, deployment: Deployment) -> Result<(), Failure> {
    let ticket = client.get(&format!("{}/ticket", stack_path(&deployment.spec.name))).await?;
    name_swarm(client, &deployment);
    let recreations = Recreations::default();
    match super::failover::until_done(client, |is_repeat| {
        attempt(client, &deployment, ticket, &recreations, is_repeat)
    })
    .await
    {
        Err(Failure::Daemon { status: 412, message, .. }) => {
            Err(Failure::NotConverged(output::capitalised(&message)))
        }
        Ok(()) if deployment.pull_rules.is_some() && !deployment.release.dry_run => {
            PulledImages::of(client, &deployment.spec.name).forget(&deployment.spec);
            Ok(())
        }
        outcome => outcome,
    }
}

/// Says which swarm is about to change, unless it is that of this computer. Programs read standard output, so it is not printed there.
fn name_swarm(client: &Client, deployment: &Deployment) {
    if deployment.quiet || deployment.release.dry_run || client.is_local() {
        return;
    }
    let (stack, address) = (&deployment.spec.name, client.host_in_use());
    output::warning(&match client.chosen_by() {
        ChosenBy::Context(name) => format!("Deploying {stack} to the swarm \"{name}\" at {address}"),
        ChosenBy::Address | ChosenBy::Default => format!("Deploying {stack} to the swarm at {address}"),
    });
}

async fn attempt(
    client: &Client,
    deployment: &Deployment,
    ticket: StackTicket,
    recreations: &Recreations,
    is_repeat: bool,
) -> Result<(), Failure> {
    let Deployment { ref release, detach, quiet, timeout, announce, .. } = *deployment;
    let (mut spec, moves) = (deployment.spec.clone(), client.moves());
    let preparing = &client.remembering();
    let reruns = Box::pin(project_files::resolve(preparing, deployment, &mut spec)).await?;
    let moved = choose_images(preparing, deployment, &mut spec).await?;
    let mut request = request_for(preparing, deployment, &spec, ticket, reruns.due.clone()).await?;
    reruns.report_skipped(&spec, &request.recreate);
    let path = stack_path(&spec.name);
    if release.dry_run {
        return plan::show(client, &path, &request, &release.plan, &deployment.selection.left_out, &moved)
            .await;
    }
    host_paths::create(client, &spec, &deployment.host_paths, quiet).await?;
    let trial =
        spec.services.iter().filter_map(|service| Some(service.canary?.period)).max().unwrap_or_default();
    let mut goal = Goal::stack(client, &spec.name, timeout.saturating_add(trial), quiet).await?;
    let before = if announce { exposed::read(client, &spec.name).await? } else { Vec::new() };
    recreations.drop_done(client, &spec.name, &mut request.recreate).await?;
    let done: StackDeployed = client.put(&path, &request).await?;
    client.may_have_changed();
    done.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    moved.iter().for_each(moved_tags::MovedTag::print);
    if !quiet {
        report(&done, &deployment.selection.left_out)?;
    }
    if !done.networks.is_empty() && !client.is_confined().await {
        skep_terminal::swarm_warnings::warn_of_overlaps(client).await?;
    }
    let has_policy = spec.release.is_some();
    if done.recorded || (has_policy && !(done.created.is_empty() && done.updated.is_empty())) {
        goal.follow_revision(&spec.name, done.revision, has_policy);
    }
    if deployment.prints_addresses {
        goal.print_addresses_of(&spec.name);
    }
    goal.leave_out(done.kept);
    let goal = if deployment.allows_unhealthy { goal.allowing_unhealthy() } else { goal };
    if announce {
        exposed::announce(client, &spec.name, &before).await?;
    }
    if detach {
        return Ok(());
    }
    // What a repeat finds unchanged, an earlier attempt may have changed.
    let earlier = done.unchanged.iter().filter(|_| is_repeat);
    let changed: Vec<&String> = done.created.iter().chain(&done.updated).chain(earlier).collect();
    let goal = if changed.is_empty() && !done.recorded { goal.without_watching() } else { goal };
    until_running(client, deployment, &spec, moves, &goal).await?;
    images::prefetch(client, &spec, &request.registry_logins, timeout).await;
    if !done.recorded && !changed.is_empty() {
        check_not_replaced(client, &spec.name, done.revision, &changed).await?;
    }
    let routed: Vec<&String> =
        spec.services.iter().filter(|it| announce && !it.routes.is_empty()).map(|it| &it.name).collect();
    skep_terminal::addresses::warn_of_routes(client, &routed).await
}

async fn choose_images(
    client: &Client,
    deployment: &Deployment,
    spec: &mut StackSpec,
) -> Result<Vec<moved_tags::MovedTag>, Failure> {
    let mut pins = images::build(client, deployment, spec).await?;
    images::pin(client, &mut pins, spec, deployment.resolve_image).await?;
    Box::pin(moved_tags::decide(client, deployment, &pins, spec)).await
}

async fn until_running(
    client: &Client,
    deployment: &Deployment,
    spec: &StackSpec,
    moves: u64,
    goal: &Goal,
) -> Result<(), Failure> {
    let sent = spec.services.iter().flat_map(|it| &it.task.container.project_files).map(|file| &file.image);
    let built: Vec<&String> = deployment.builds.iter().flat_map(|build| &build.names).chain(sent).collect();
    let outcome =
        super::failover::unless_image_lost(client, spec, &built, moves, converge(client, goal)).await;
    if outcome.is_err() && client.is_local() {
        project_files::warn_of_older_copies(client, spec).await;
    }
    outcome
}

async fn request_for(
    client: &Client,
    deployment: &Deployment,
    spec: &StackSpec,
    ticket: StackTicket,
    mut recreate: Vec<String>,
) -> Result<StackDeploy, Failure> {
    recreate.extend(deployment.selection.recreate.iter().cloned());
    recreate.extend(project_files::with_replaced_directories(client, spec).await?);
    let Deployment { ref release, prune, with_registry_auth, .. } = *deployment;
    let origin = if deployment.has_home {
        Some(StackOrigin { node_id: origin_node(client).await?, local: client.is_local() })
    } else {
        None
    };
    Ok(StackDeploy {
        origin,
        left_out: deployment.selection.left_out.clone(),
        registry_logins: if with_registry_auth { images::logins(spec)? } else { BTreeMap::new() },
        step_logins: if with_registry_auth { images::step_logins(spec)? } else { BTreeMap::new() },
        message: release.message.clone().unwrap_or_default(),
        if_revision: release.if_revision,
        ticket: Some(ticket),
        accepts_unhealthy: deployment.allows_unhealthy && spec.release.is_none(),
        recreate,
        ..StackDeploy::new(spec, prune)
    })
}

/// The node that a new project is to live on. A manager that stands in for it takes that part only while it is not ready.
async fn origin_node(client: &Client) -> Result<String, Failure> {
    if let Some(id) = client.replaced_node_id()
        && client.get::<Node>(&format!("/nodes/{id}")).await.is_ok_and(|node| node.status.state == "ready")
    {
        return Ok(id.to_owned());
    }
    Ok(client.get::<Info>("/info").await?.swarm.node_id)
}

fn report(done: &StackDeployed, left_out: &[String]) -> Result<(), Failure> {
    let lists = [
        ("Creating network", &done.networks),
        ("Creating secret", &done.secrets.created),
        ("Updating secret", &done.secrets.updated),
        ("Removing secret", &done.secrets.removed),
        ("Creating config", &done.configs.created),
        ("Updating config", &done.configs.updated),
        ("Removing config", &done.configs.removed),
        ("Creating service", &done.created),
        ("Updating service", &done.updated),
        ("Removing service", &done.removed),
    ];
    for (doing, names) in lists {
        names.iter().try_for_each(|name| output::line(format!("{doing} {name}")))?;
    }
    done.unchanged.iter().try_for_each(|name| output::line(format!("Service {name} is unchanged")))?;
    let keeping = |name| format!("Keeping service {name}: it is not in the file (--prune removes it)");
    done.kept.iter().filter(|name| !left_out.contains(name)).try_for_each(|name| output::line(keeping(name)))
}
