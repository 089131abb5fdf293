//! `skep stack deploy`, and the deployment that `skep up` shares.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use skep_client::contexts::ChosenBy;
use skep_client::{Client, Failure};
use skep_model::units::parse_duration;
use skep_model::{StackSpec, limits};
use skep_rest::{StackDeployed, StackTicket};
use skep_terminal::progress::{Goal, check_not_replaced, converge};
use skep_terminal::stack_services::stack_path;
use skep_terminal::{addresses, confirm, exposed, output};

use super::deployment::{Deployment, ResolveImage};
use super::failover::Recreations;
use super::request::{Prepared, prepare};
use super::{
    ComposeFile, PulledImages, ReleaseFlags, Selection, host_paths, image_volumes, images, plan,
    project_files,
};

const TIMEOUT_DEFAULT: Duration = Duration::from_secs(300);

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
    /// Maximum time to wait for the services, in addition to the trial time of a canary [default: 5m, beyond start
    /// periods and pre_start steps].
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    timeout: Option<Duration>,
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
            project: None,
            prune,
            detach,
            allows_unhealthy: false,
            quiet,
            timeout,
            announce,
            prints_addresses: false,
            resolve_image,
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
    let client = &client.remembering();
    read_ahead(client, &deployment, Vec::new()).await?;
    let ticket = client.get(&ticket_path(&deployment)).await?;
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
        Ok(()) if deployment.project.is_some() && !deployment.release.dry_run => {
            PulledImages::of(client, &deployment.spec.name).forget(&deployment.spec);
            Ok(())
        }
        outcome => outcome,
    }
}

/// Asks in one call for all that is read before a deployment is sent, and for these further paths.
pub(crate) async fn read_ahead(
    client: &Client,
    deployment: &Deployment,
    mut paths: Vec<String>,
) -> Result<(), Failure> {
    paths.extend(look(deployment).into_iter().chain([ticket_path(deployment)]));
    paths.extend(deployment.project.is_some().then(|| "/info".to_owned()));
    let (lookups, logins) = images::lookups(deployment)?;
    // They come last, so that the ticket is older than the digests.
    paths.extend(lookups);
    client.with_build_keys(None, crate::image::logins_header(&logins)).read_ahead(paths).await
}

fn ticket_path(deployment: &Deployment) -> String {
    format!("{}/ticket", stack_path(&deployment.spec.name))
}

/// The paths of one look at the stack and its data.
fn look(deployment: &Deployment) -> Vec<String> {
    let mut paths = Goal::reads(&deployment.spec.name);
    let has_mounts = deployment.spec.services.iter().any(|spec| !spec.task.container.mounts.is_empty());
    paths.extend((has_mounts || deployment.project.is_some()).then(|| "/swarm/volumes".to_owned()));
    paths
}

/// The paths that are read after a deployment which has changed nothing.
async fn last_look(client: &Client, deployment: &Deployment) -> Result<Vec<String>, Failure> {
    let (stack, mut paths) = (&deployment.spec.name, look(deployment));
    if deployment.project.is_some() {
        paths.extend(addresses::reads(client, &exposed::read(client, stack).await?).await);
        paths.extend(image_volumes::reads(client, stack).await?);
    }
    let mut seen = BTreeSet::new();
    paths.retain(|path| seen.len() < limits::BATCHED_READS_MAX && seen.insert(path.clone()));
    Ok(paths)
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
    if is_repeat {
        client.forget();
    }
    let moves = client.moves();
    let Prepared { mut request, spec, reruns } = Box::pin(prepare(client, deployment, ticket)).await?;
    if release.dry_run {
        return plan::show(client, &spec.name, &request, &release.plan, &reruns).await;
    }
    let created = host_paths::create(client, &spec.name, &request, &deployment.host_paths, quiet).await?;
    client.read_ahead(look(deployment)).await?;
    let mut goal = Goal::stack(client, &spec.name, time_to_wait(&spec, timeout), quiet).await?;
    goal.outlasts_steps = timeout.is_none();
    let before = exposed::read(client, &spec.name).await?;
    request.reads = last_look(client, deployment).await?;
    recreations.drop_done(client, &spec.name, &mut request.recreate).await?;
    let answer = client.put(&stack_path(&spec.name), &request).await;
    let mut done: StackDeployed = answer.inspect_err(|failure| created.undo_if_refused(failure))?;
    client.remember(&request.reads, std::mem::take(&mut done.reads));
    client.may_have_changed();
    confirm::warn(&done.warnings);
    // What was decided for the user comes last, where it is read.
    let print_notes = || done.notes.iter().for_each(|note| output::warning(&output::capitalised(note)));
    reruns.report_skipped(&spec.name, &done);
    if !quiet {
        report(&done, &request.left_out)?;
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
    goal.leave_out(done.kept.clone());
    let goal = if deployment.allows_unhealthy { goal.allowing_unhealthy() } else { goal };
    if announce {
        exposed::announce(client, &spec.name, &before).await?;
    }
    if detach {
        print_notes();
        return Ok(());
    }
    // What a repeat finds unchanged, an earlier attempt may have changed.
    let earlier = done.unchanged.iter().filter(|_| is_repeat);
    let changed: Vec<&String> = done.created.iter().chain(&done.updated).chain(earlier).collect();
    let goal = if changed.is_empty() && !done.recorded { goal.without_watching() } else { goal };
    let outcome = until_running(client, deployment, &spec, moves, &goal).await;
    print_notes();
    outcome?;
    images::prefetch(client, &spec, &request.registry_logins, timeout.unwrap_or(TIMEOUT_DEFAULT)).await;
    if !done.recorded && !changed.is_empty() {
        check_not_replaced(client, &spec.name, done.revision, &changed).await?;
    }
    let routed: Vec<&String> =
        spec.services.iter().filter(|it| announce && !it.routes.is_empty()).map(|it| &it.name).collect();
    addresses::warn_of_routes(client, &routed).await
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

fn time_to_wait(stack: &StackSpec, timeout: Option<Duration>) -> Duration {
    let services = || stack.services.iter();
    let trial = services().filter_map(|service| Some(service.canary?.period)).max();
    let start_period =
        services().filter_map(|service| Some(service.task.container.health.as_ref()?.start_period)).max();
    let default = TIMEOUT_DEFAULT.saturating_add(start_period.unwrap_or_default());
    timeout.unwrap_or(default).saturating_add(trial.unwrap_or_default())
}
