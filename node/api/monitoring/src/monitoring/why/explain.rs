//! Finds out what a reference names, and explains it.

use skep_api_base::http::refusal::Refusal;
use skep_model::Timestamp;
use skep_rest::Why;
use skep_store::View;

use super::history::TaskHistory;
use super::{service, stack, task};

/// Explains a service, a stack, or a task. A task is named by id, unique prefix of an id, or `service.slot`.
pub fn explain(view: &View, reference: &str, now: Timestamp) -> Result<Why, Refusal> {
    if let Some(service) = view.service_named(reference) {
        return Ok(service::explain(view, service, now));
    }
    let stack = view.stack_names().iter().any(|name| name == reference);
    if stack || view.stack_named(reference).is_some() {
        return Ok(stack::explain(view, reference, now));
    }
    if let Some(history) = TaskHistory::find(view, reference)? {
        return Ok(task::explain(view, &history, now));
    }
    if let Ok(service) = view.find_service(reference) {
        return Ok(service::explain(view, service, now));
    }
    Err(Refusal::not_found(format!("no such task, service or stack: {reference}")))
}
