//! Adds to a file's specs what only this computer knows: its images, its files and its logins.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_model::{PullPolicy, ServiceSpec, StackSpec};
use skep_rest::{Info, Node, ProjectPath, ServiceTags, StackDeploy, StackOrigin, StackProject, StackTicket};

use super::deployment::{Deployment, ProjectFacts};
use super::project_files::Reruns;
use super::{PullRules, PulledImages, images, project_files};
use crate::pin::Pins;

/// A deployment that is ready to be sent.
pub(super) struct Prepared {
    pub(super) request: StackDeploy,
    /// The request's, with digests and the copies of files.
    pub(super) spec: StackSpec,
    pub(super) reruns: Reruns,
}

/// Sends the project's configuration, builds the images, and resolves their tags.
pub(super) async fn prepare(
    client: &Client,
    deployment: &Deployment,
    ticket: StackTicket,
) -> Result<Prepared, Failure> {
    let Deployment { ref release, ref selection, prune, with_registry_auth, .. } = *deployment;
    let origin = match deployment.project {
        Some(_) => Some(StackOrigin { node_id: origin_node(client).await?, local: client.is_local() }),
        None => None,
    };
    let mut spec = deployment.spec.clone();
    let (paths, reruns) = Box::pin(project_files::resolve(client, deployment, &mut spec)).await?;
    let mut project = deployment.project.as_ref().map(|facts| project(deployment, facts, paths));
    let left_out = selection.left_out.clone();
    let draft = || StackDeploy {
        origin: origin.clone(),
        project: project.clone(),
        left_out: left_out.clone(),
        ..StackDeploy::new(&spec, prune)
    };
    let mut pins = images::build(client, deployment, draft).await?;
    images::pin(client, &mut pins, &mut spec, deployment.resolve_image).await?;
    if let Some((project, facts)) = project.as_mut().zip(deployment.project.as_ref()) {
        project.tags = tags(client, deployment, &facts.pull_rules, &pins)?;
    }
    let mut recreate = Vec::from_iter(reruns.due.iter().chain(&selection.recreate).cloned());
    recreate.extend(project_files::with_replaced_directories(client, &spec).await?);
    let request = StackDeploy {
        origin,
        project,
        left_out,
        scaled: selection.scaled.clone(),
        registry_logins: if with_registry_auth { images::logins(&spec)? } else { BTreeMap::new() },
        step_logins: if with_registry_auth { images::step_logins(&spec)? } else { BTreeMap::new() },
        message: release.message.clone().unwrap_or_default(),
        if_revision: release.if_revision,
        ticket: Some(ticket),
        accepts_unhealthy: deployment.allows_unhealthy && spec.release.is_none(),
        recreate,
        ..StackDeploy::new(&spec, prune)
    };
    Ok(Prepared { request, spec, reruns })
}

/// Without the tags, which are known only after the builds.
fn project(deployment: &Deployment, facts: &ProjectFacts, paths: Vec<ProjectPath>) -> StackProject {
    let directory = facts.directory.as_ref().map(|directory| directory.path.display().to_string());
    StackProject {
        directory: directory.unwrap_or_default(),
        paths,
        other_services: other_services(deployment).map(Into::into).collect(),
        without_restart: facts.without_restart.clone(),
        default_stack: facts.default_stack.clone(),
        tags: BTreeMap::new(),
        refuses_new_images: facts.pull_rules.flag == Some(PullPolicy::Never),
    }
}

fn tags(
    client: &Client,
    deployment: &Deployment,
    rules: &PullRules,
    pins: &Pins<'_>,
) -> Result<BTreeMap<String, ServiceTags>, Failure> {
    let (sent, pulled) = (&deployment.spec.services, PulledImages::of(client, &deployment.spec.name));
    sent.iter().try_for_each(|service| rules.check(service, pins))?;
    let all = sent.iter().chain(other_services(deployment));
    Ok(all.map(|service| (service.name.clone(), rules.tags(service, pins, &pulled))).collect())
}

fn other_services(deployment: &Deployment) -> impl Iterator<Item = &ServiceSpec> {
    let sent = &deployment.spec.services;
    deployment.selection.declared.iter().filter(|own| sent.iter().all(|spec| spec.name != own.name))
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
