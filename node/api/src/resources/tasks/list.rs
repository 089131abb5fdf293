//! Lists and inspects tasks.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;
use std::sync::Arc;

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::filters::Filters;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::tasks::find_task;
use skep_manager::Staleness;
use skep_manager::health::lost_node;
use skep_model::{NodeId, Service, ServiceId, ServiceSpec};
use skep_rest::{Task, TaskNetwork, TaskNetworkId, TaskNetworkSpec, Version, rfc3339};
use skep_store::{FindError, View};

const FILTERS: &[&str] =
    &["id", "name", "label", "service", "node", "desired-state", "runtime", "_up-to-date"];
/// The desired states that can be used as a filter. Tasks never keep any other desired state for long.
const DESIRED: &[&str] = &["running", "shutdown", "accepted", "ready", "complete", "remove"];

/// `GET /tasks`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<Task>>, Refusal> {
    let filters = params.filters(FILTERS)?.with_words("desired-state", DESIRED)?;
    let view = api.reading().await?.view();
    let wanted = TaskConditions::new(&view, &filters)?;
    let found = wanted.candidates().filter(|task| wanted.fits(task));
    Ok(Json(found.map(|task| shown(&view, task)).collect()))
}

/// `GET /tasks/{id}`. Docker finds a task only by its id.
pub(crate) async fn inspect(api: Api, Path(reference): Path<String>) -> Result<Json<Task>, Refusal> {
    let view = api.reading().await?.view();
    Ok(Json(shown(&view, find_task(&view, &reference)?)))
}

fn shown(view: &View, task: &skep_model::Task) -> Task {
    let mut shown = Task::from((task, view.task_spec(task).map(|spec| &**spec)));
    // Only tasks of the current run have its number: Docker's client counts them by it.
    let run = view.service(task.service).and_then(|service| service.job);
    let run = run.filter(|run| task.spec_version >= run.since_spec_version);
    shown.job_iteration = run.map(|run| Version { index: run.iteration });
    if task.slot > 0 && view.service(task.service).is_some_and(|service| service.spec.mode.is_job()) {
        shown.count_from_zero();
    }
    shown.networks_attachments = task.networks.iter().map(|place| task_network(view, place)).collect();
    if let Some(node) = lost_node(view, task) {
        shown.status.contact_lost_at = rfc3339(node.status.since);
        shown.status.message = format!("node {} is {}", node.description.hostname, node.status.state);
    }
    shown
}

fn task_network(view: &View, place: &skep_model::TaskNetwork) -> TaskNetwork {
    let network = view.network(place.network);
    let prefix = network.and_then(|network| network.subnet).map_or(32, |subnet| subnet.prefix_bits);
    let spec = network
        .map(|network| TaskNetworkSpec { name: network.spec.name.clone(), ingress: network.spec.ingress });
    TaskNetwork {
        network: TaskNetworkId { id: place.network.to_string(), spec: spec.unwrap_or_default() },
        addresses: vec![format!("{}/{prefix}", place.address)],
    }
}

/// The filters of a request, with the ids of the objects that they name.
struct TaskConditions<'a> {
    view: &'a View,
    filters: &'a Filters,
    services: Option<BTreeSet<ServiceId>>,
    nodes: Option<BTreeSet<NodeId>>,
    up_to_date: Option<bool>,
    /// Tells whether tasks are outdated, for each service that the filters allow. Empty unless the client
    /// filters by that.
    staleness: BTreeMap<ServiceId, Staleness<'a>>,
}

impl<'a> TaskConditions<'a> {
    fn new(view: &'a View, filters: &'a Filters) -> Result<Self, Refusal> {
        let services = ids(filters, "service", |name| view.find_service(name).map(|service| service.id))?;
        let nodes = ids(filters, "node", |name| view.find_node(name).map(|node| node.id))?;
        let up_to_date = filters.switch("_up-to-date")?;
        let is_asked = |service: &&Arc<Service>| {
            up_to_date.is_some() && services.as_ref().is_none_or(|asked| asked.contains(&service.id))
        };
        let judged = view.services().filter(is_asked);
        let staleness = judged.map(|service| (service.id, Staleness::new(view, service))).collect();
        Ok(Self { view, filters, services, nodes, up_to_date, staleness })
    }

    /// The tasks that can match. Clients poll the tasks of one service several times a second, so this uses
    /// the indexes.
    fn candidates(&self) -> Box<dyn Iterator<Item = &'a Arc<skep_model::Task>> + '_> {
        let view = self.view;
        match (&self.services, &self.nodes) {
            (Some(services), _) => Box::new(services.iter().flat_map(move |id| view.service_tasks(*id))),
            (None, Some(nodes)) => Box::new(nodes.iter().flat_map(move |id| view.node_tasks(*id))),
            (None, None) if ["name", "label"].iter().any(|key| self.filters.values(key).is_some()) => {
                let fitting = view.releases().filter(|release| self.may_fit(&release.spec));
                let services: BTreeSet<ServiceId> = fitting.map(|release| release.service).collect();
                Box::new(services.into_iter().flat_map(move |id| view.service_tasks(id)))
            }
            (None, None) => Box::new(view.tasks()),
        }
    }

    /// Whether tasks of this spec can have the names and labels that are asked for.
    fn may_fit(&self, spec: &ServiceSpec) -> bool {
        let own = &spec.name;
        self.filters.any("name", |name| own.starts_with(name) || name.starts_with(own))
            && self.filters.labels("label", &spec.labels)
    }

    fn fits(&self, task: &skep_model::Task) -> bool {
        let (filters, view) = (self.filters, self.view);
        let on_node = |nodes: &BTreeSet<NodeId>| task.node.is_some_and(|node| nodes.contains(&node));
        self.nodes.as_ref().is_none_or(on_node)
            && filters.any("id", |id| task.id.to_string().starts_with(id))
            && filters.any("name", |name| task_name(view, task).starts_with(name))
            && filters.any("desired-state", |state| state == task.desired.word())
            && filters.any("runtime", |runtime| runtime == "container")
            && self.up_to_date.is_none_or(|wanted| wanted == self.is_current(task))
            && (filters.values("label").is_none()
                || view.task_spec(task).is_some_and(|spec| filters.labels("label", &spec.labels)))
    }

    /// Whether a task matches its service's current spec. Changes that do not affect tasks, such as the
    /// number of replicas, do not count. A task of a job matches if it belongs to the current run.
    fn is_current(&self, task: &skep_model::Task) -> bool {
        let Some(service) = self.view.service(task.service) else { return false };
        match service.job {
            Some(run) => task.spec_version >= run.since_spec_version,
            None => self.staleness.get(&service.id).is_some_and(|staleness| !staleness.is_stale(task)),
        }
    }
}

/// The task's name as `service.slot.id`, like its container's.
fn task_name(view: &View, task: &skep_model::Task) -> String {
    let service = view.task_spec(task).map(|spec| spec.name.clone());
    format!("{}.{}.{}", service.unwrap_or_else(|| task.service.to_string()), task.slot, task.id)
}

/// The ids of the objects that a filter names. The id of a removed object is accepted too, because its tasks
/// may still exist.
fn ids<I: FromStr + Ord>(
    filters: &Filters,
    key: &str,
    find: impl Fn(&str) -> Result<I, FindError>,
) -> Result<Option<BTreeSet<I>>, Refusal> {
    let Some(names) = filters.values(key) else { return Ok(None) };
    let found = names.iter().map(|name| match (find(name), name.parse()) {
        (Err(FindError::NotFound { .. }), Ok(id)) => Ok(id),
        (found, _) => found.map_err(Refusal::from),
    });
    found.collect::<Result<_, _>>().map(Some)
}
