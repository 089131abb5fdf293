//! `skep up`.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, FromArgMatches, ValueEnum};
use skep_client::{Client, Failure};
use skep_cluster_commands::host_check;
use skep_compose::Outline;
use skep_model::units::parse_duration;
use skep_model::{PullPolicy, ServiceMode, StackSpec};
use skep_terminal::Running;
use skep_terminal::addresses::print_addresses;
use skep_terminal::output;

use super::first_swarm::ensure_swarm;
use super::migration::{self, DOCKER_SOCKET};
use super::project_names::label_container_names;
use super::stack::{
    Deployment, Project, ProjectFacts, ProjectFlags, PullRules, ReleaseFlags, ResolveImage, Selection,
    deploy, read_ahead, refuse_written_volumes, warn_of_image_volumes, with_dependencies,
};

/// Deploy a compose file and wait until it runs; starts a daemon and a swarm if needed.
#[derive(Debug, Args)]
pub struct Up {
    #[command(flatten)]
    project: ProjectFlags,
    /// Remove services of the stack that are not in the file, or whose profile is not active.
    #[arg(long)]
    prune: bool,
    /// Remove services of the stack that are not in the file.
    #[arg(long)]
    remove_orphans: bool,
    /// Replace the tasks of the services even if nothing has changed.
    #[arg(long)]
    force_recreate: bool,
    /// As in Compose. Anonymous volumes follow their image anyway until they are written; this fails if one has been.
    #[arg(short = 'V', long)]
    renew_anon_volumes: bool,
    /// Leave out the services that the named ones depend on.
    #[arg(long)]
    no_deps: bool,
    /// Only warn of a service that has started but fails its first health check. Services always run in the background.
    #[arg(short, long)]
    detach: bool,
    /// Wait until all services are healthy, also with -d.
    #[arg(long)]
    wait: bool,
    /// The default: images are built.
    #[arg(long, conflicts_with = "no_build")]
    build: bool,
    /// Which services get the newer image if their tag has moved.
    #[arg(long, value_enum, value_name = "WHEN", default_value = "policy")]
    pull: Pull,
    /// Give a service this number of replicas, in place of that in the file. Can be repeated.
    #[arg(long, value_name = "SERVICE=NUMBER", value_parser = parse_scale)]
    scale: Vec<(String, u64)>,
    /// Take the project over from Docker Compose on this host, with its volumes and images. Shows its plan and asks first.
    #[arg(long, value_name = "unix://PATH", num_args = 0..=1, require_equals = true, default_missing_value = DOCKER_SOCKET, conflicts_with = "format")]
    from_docker: Option<String>,
    /// Do not ask.
    #[arg(short, long, requires = "from_docker")]
    yes: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// Maximum time to wait for the services, in addition to the trial time of a canary [default: 5m, beyond start
    /// periods and pre_start steps].
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    timeout: Option<Duration>,
    /// The same in seconds, as Compose has it.
    #[arg(long, value_name = "SECONDS", conflicts_with = "timeout")]
    wait_timeout: Option<u32>,
    /// Generic resource of this node that services can reserve: KIND=NUMBER or KIND=NAME. Only used if a
    /// daemon is started. Can be repeated.
    #[arg(long = "node-generic-resource", value_name = "KIND=VALUE")]
    generic: Vec<String>,
    /// Do not build images, even for services with a `build` section.
    #[arg(long)]
    no_build: bool,
    #[command(flatten)]
    release: ReleaseFlags,
    /// Services to deploy with their dependencies [default: all].
    /// Or a compose file, a directory that contains one, or - for standard input [default: this directory, or the nearest
    /// one above it with a compose file].
    #[arg(value_name = "SERVICE|FILE")]
    file: Vec<PathBuf>,
    /// For `skep service run`: the full names of the deployed services, which stay as they are.
    #[arg(skip)]
    for_run: Option<Vec<String>>,
}

/// The label of a service that is deployed only so that one-off commands can run in it.
pub(crate) const FOR_RUN_LABEL: &str = "skep.only-for-run";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Pull {
    /// As their pull_policy says. Without one, all but those of a tag that has a service with data.
    Policy,
    /// All, or those with the tags of the named ones, apart from those with pull_policy: never.
    Always,
    /// None.
    Missing,
    /// None, and an image that is missing is an error.
    Never,
}

impl Pull {
    fn policy(self) -> Option<PullPolicy> {
        match self {
            Self::Policy => None,
            Self::Always => Some(PullPolicy::Always),
            Self::Missing => Some(PullPolicy::Missing),
            Self::Never => Some(PullPolicy::Never),
        }
    }
}

impl Up {
    /// Deploys the service with this key without tasks, and the dependencies that are not among the `deployed` ones.
    pub(crate) fn for_run(key: &str, no_deps: bool, deployed: Vec<String>) -> Result<Self, Failure> {
        let scale = format!("--scale={key}=0");
        // Named once, it might be taken for a directory.
        let words = ["up", "--quiet", &scale]
            .into_iter()
            .chain(no_deps.then_some("--no-deps"))
            .chain(["--", key, key]);
        let matches = Self::augment_args(clap::Command::new("up")).try_get_matches_from(words);
        let up = matches.and_then(|matches| Self::from_arg_matches(&matches));
        Ok(Self { for_run: Some(deployed), ..up.map_err(|error| Failure::Invalid(error.to_string()))? })
    }

    /// Starts a daemon and a swarm as far as there are none, and prints nothing on standard output.
    pub(crate) async fn start_swarm(client: &Client) -> Result<(), Failure> {
        ensure_swarm(client, true, &[]).await
    }

    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(self.execute(client))
    }

    async fn execute(self, client: &Client) -> Result<(), Failure> {
        let dry_run = self.release.dry_run;
        // Read the file first: an invalid file must not leave a daemon running.
        let (project, chosen) = self.open()?;
        let Project { file, name, .. } = &project;
        let is_silent = self.quiet || self.release.plan.format.is_some();
        project.notice.iter().try_for_each(|notice| tell(is_silent, notice))?;
        let (mut spec, outline) = (file.spec(name)?, file.outline(name));
        scale(&mut spec, &self.scale)?;
        let builds = if self.no_build { Vec::new() } else { file.builds(name)? };
        file.keep_data(&mut spec);
        label_container_names(&mut spec, &outline);
        let (quiet, timeout) = (self.quiet, self.timeout());
        let declared = project.all_services().unwrap_or_else(|| spec.services.clone());
        let mut deployment = Deployment {
            spec,
            builds,
            host_paths: outline.host_paths.clone(),
            project: Some(self.facts(&project, &chosen, &outline)),
            prune: self.removes_orphans(&project),
            detach: false,
            allows_unhealthy: self.detach && !self.wait,
            quiet,
            timeout,
            announce: false,
            prints_addresses: self.from_docker.is_none() && self.for_run.is_none(),
            resolve_image: ResolveImage::default(),
            with_registry_auth: true,
            release: self.release.clone(),
            selection: Selection { declared, ..Selection::default() },
        };
        self.select(&mut deployment, &chosen, &outline.services);
        let preparing = &client.remembering();
        if !dry_run {
            self.reach_swarm(preparing, &deployment).await?;
        }
        if self.renew_anon_volumes {
            refuse_written_volumes(preparing, &deployment.spec, &outline.shared_anonymous_volumes).await?;
        }
        if self.from_docker.is_none() {
            Box::pin(migration::refuse_second_writer(preparing, &deployment.spec)).await?;
        }
        match &self.from_docker {
            Some(socket) => {
                preparing.forget();
                Box::pin(migration::move_in(client, socket, deployment, self.yes)).await?;
            }
            None => deploy(preparing, deployment).await?,
        }
        if dry_run {
            return Ok(());
        }
        project.remember_name();
        warn_of_image_volumes(preparing, name).await?;
        if self.from_docker.is_some() {
            print_addresses(client, name).await?;
        }
        let next = format!("Next: skep stack ps {name}, skep logs {name}, skep down {name}");
        tell(quiet || !output::stdout_is_terminal(), &next)
    }

    /// Checks the flags, and returns the project with the full names of the services that were named.
    fn open(&self) -> Result<(Project, Vec<String>), Failure> {
        self.release.check()?;
        let (project, chosen) = self.project.open_for(&self.file)?;
        project.file.refuse_if_replaced()?;
        if self.from_docker.is_some() && !chosen.is_empty() {
            return Err(Failure::Usage("--from-docker moves the whole project: name no services"));
        }
        Ok((project, chosen))
    }

    /// A one-off command removes nothing, whatever the project's variables say.
    fn removes_orphans(&self, project: &Project) -> bool {
        self.for_run.is_none() && (self.prune || self.remove_orphans || project.removes_orphans)
    }

    fn facts(&self, project: &Project, chosen: &[String], outline: &Outline) -> ProjectFacts {
        let (flag, in_file) = (self.pull.policy(), outline.pull_policies.clone());
        ProjectFacts {
            directory: project.file.directory(outline),
            pull_rules: PullRules { flag, named: chosen.to_vec(), in_file },
            without_restart: outline.without_restart.clone(),
            default_stack: project.former_name(),
        }
    }

    /// A distant daemon has its swarm as a rule, so the first call to it also asks for all that the deployment needs.
    async fn reach_swarm(&self, client: &Client, deployment: &Deployment) -> Result<(), Failure> {
        if !client.is_local() {
            let host_check = (!client.is_swarm()).then(|| host_check::PATH.to_owned());
            read_ahead(client, deployment, Vec::from_iter(host_check)).await?;
        }
        ensure_swarm(client, self.quiet, &self.generic).await
    }

    fn timeout(&self) -> Option<Duration> {
        match self.wait_timeout {
            None => self.timeout,
            // For Compose, that means no limit.
            Some(0) => Some(Duration::from_secs(u32::MAX.into())),
            Some(seconds) => Some(Duration::from_secs(seconds.into())),
        }
    }

    /// Applies the flags about single services. `declared` has the keys of all in the file.
    fn select(&self, deployment: &mut Deployment, chosen: &[String], declared: &[String]) {
        if !chosen.is_empty() {
            let mut names = with_dependencies(&deployment.spec, chosen);
            let stays = |name: &String| {
                self.no_deps || self.for_run.iter().flatten().any(|deployed| deployed == name)
            };
            names.retain(|name| chosen.contains(name) || !stays(name));
            deployment.limit_to(&names);
        }
        for spec in deployment
            .spec
            .services
            .iter_mut()
            .filter(|it| self.for_run.is_some() && chosen.contains(&it.name))
        {
            spec.labels.insert(FOR_RUN_LABEL.into(), "true".into());
        }
        let (stack, prunes_inactive) = (&deployment.spec, self.prune && chosen.is_empty());
        let declared = declared.iter().map(|key| format!("{}_{key}", stack.name));
        let running = stack.services.iter().filter(|it| it.schedule.is_none()).map(|it| it.name.clone());
        deployment.selection = Selection {
            declared: std::mem::take(&mut deployment.selection.declared),
            left_out: declared
                .filter(|name| !prunes_inactive && stack.services.iter().all(|it| it.name != *name))
                .collect(),
            recreate: running
                .filter(|name| self.force_recreate && (chosen.is_empty() || chosen.contains(name)))
                .collect(),
            scaled: self.scale.iter().map(|(key, _)| format!("{}_{key}", stack.name)).collect(),
        };
    }
}

fn parse_scale(text: &str) -> Result<(String, u64), String> {
    let parsed = text.split_once('=').and_then(|(key, number)| Some((key.to_owned(), number.parse().ok()?)));
    parsed.ok_or_else(|| "write SERVICE=NUMBER, such as web=3".to_owned())
}

fn scale(stack: &mut StackSpec, wanted: &[(String, u64)]) -> Result<(), Failure> {
    for (key, number) in wanted {
        let name = format!("{}_{key}", stack.name);
        match stack.services.iter_mut().find(|service| service.name == name).map(|service| &mut service.mode)
        {
            Some(ServiceMode::Replicated { replicas }) => *replicas = *number,
            Some(_) => {
                return Err(Failure::Invalid(format!(
                    "--scale {key}: a job or global service has no replicas"
                )));
            }
            None => {
                return Err(Failure::Invalid(format!(
                    "--scale {key}: no such service, or its profile is not active"
                )));
            }
        }
    }
    Ok(())
}

pub(crate) fn tell(quiet: bool, text: &str) -> Result<(), Failure> {
    if quiet { Ok(()) } else { output::line(text) }
}
