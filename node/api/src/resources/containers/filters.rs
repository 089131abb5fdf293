//! Filters of `GET /containers/json`.

use skep_api_base::http::filters::{Filters, fits_part};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::TASK_ID_LABEL;
use skep_rest::ContainerSummary;

const KNOWN: &[&str] =
    &["id", "name", "label", "status", "exited", "ancestor", "health", "volume", "network", "is-task"];
const STATES: &[&str] = &["created", "restarting", "running", "removing", "paused", "exited", "dead"];
const HEALTHS: &[&str] = &["starting", "healthy", "unhealthy", "none"];

/// The filters of a list of containers.
pub(crate) struct ContainerFilters {
    filters: Filters,
    is_task: Option<bool>,
}

impl ContainerFilters {
    /// Parses and checks the request's filters.
    pub(crate) fn of(params: &Params) -> Result<Self, Refusal> {
        let filters = params.filters(KNOWN)?.with_words("status", STATES)?.with_words("health", HEALTHS)?;
        filters.plain("name")?;
        if let Some(code) =
            filters.values("exited").and_then(|codes| codes.iter().find(|code| !is_code(code)))
        {
            return Err(Refusal::malformed(format!("invalid filter 'exited={code}': use an exit code")));
        }
        let is_task = filters.switch("is-task")?;
        Ok(Self { filters, is_task })
    }

    /// Whether the filters ask for containers that are not running.
    pub(crate) fn ask_for_states(&self) -> bool {
        ["status", "exited"].iter().any(|key| self.filters.values(key).is_some())
    }

    /// Whether a container matches the filters.
    pub(crate) fn fit(&self, container: &ContainerSummary) -> bool {
        let filters = &self.filters;
        filters.prefix("id", &container.id)
            && filters.any("name", |name| is_named(container, name))
            && filters.labels("label", &container.labels)
            && filters.any("status", |state| state == container.state)
            && filters.any("exited", |code| container.status.starts_with(&format!("Exited ({code}) ")))
            && filters.any("ancestor", |image| is_image(container, image))
            && filters.any("health", |status| status == container.health.status)
            && filters.any("volume", |volume| has_mount(container, volume))
            && filters.any("network", |network| is_on(container, network))
            && self.is_task.is_none_or(|wanted| wanted == container.labels.contains_key(TASK_ID_LABEL))
    }
}

fn is_code(text: &str) -> bool {
    text.parse::<i32>().is_ok()
}

/// Matches a network by its name or the start of its id.
fn is_on(container: &ContainerSummary, network: &str) -> bool {
    let networks = container.network_settings["Networks"].as_object();
    networks.into_iter().flatten().any(|(name, settings)| {
        let id = settings["NetworkID"].as_str().unwrap_or_default();
        name == network || (!network.is_empty() && id.starts_with(network))
    })
}

fn is_named(container: &ContainerSummary, value: &str) -> bool {
    let fits = |name: &String| fits_part(value, name) || fits_part(value, name.trim_start_matches('/'));
    container.names.iter().any(fits)
}

/// Matches a volume by its name or by its path in the container.
fn has_mount(container: &ContainerSummary, volume: &str) -> bool {
    container.mounts.iter().any(|mount| mount["Name"] == volume || mount["Destination"] == volume)
}

fn is_image(container: &ContainerSummary, image: &str) -> bool {
    let digest = container.image_id.trim_start_matches("sha256:");
    let id = image.trim_start_matches("sha256:");
    container.image == image
        || container.image == format!("{image}:latest")
        || (!id.is_empty() && digest.starts_with(id))
}
