//! Decides which events a caller sees.

use std::collections::BTreeMap;

use skep_api_base::context::api::Api;
use skep_model::{STACK_LABEL, TASK_ID_LABEL, Timestamp};
use skep_rest::Event;
use skep_store::View;

/// Without all rights, a caller sees the events of nodes, and those of its stacks' objects and tasks. Of the past it sees only
/// what happened since such a stack was created: an earlier stack of that name may have been somebody else's.
#[derive(Clone)]
pub(crate) struct Visibility {
    api: Api,
    began: Timestamp,
    /// When each of the caller's stacks was created.
    stacks: BTreeMap<String, Timestamp>,
}

impl Visibility {
    pub(crate) fn new(api: &Api) -> Self {
        let view = api.confined().and_then(|_| api.managing().ok()).map(|managing| managing.view());
        let stacks = view.iter().flat_map(|view| {
            view.stack_names().into_iter().filter_map(|name| created_at(view, &name).map(|at| (name, at)))
        });
        Self { api: api.clone(), began: api.env.now(), stacks: stacks.collect() }
    }

    pub(crate) fn shows(&self, event: &Event) -> bool {
        let attributes = &event.actor.attributes;
        // The action of an exec has its arguments.
        let is_of_task = event.kind == "container"
            && attributes.contains_key(TASK_ID_LABEL)
            && !event.action.starts_with("exec_");
        let stack = attributes.get(STACK_LABEL).map(String::as_str);
        self.api.confined().is_none()
            || event.kind == "node"
            || ((event.scope == "swarm" || is_of_task)
                && self.shows_stack(stack, Timestamp::from_nanos(event.time_nano)))
    }

    /// Whether the caller sees what happened in this stack at this time.
    pub(crate) fn shows_stack(&self, stack: Option<&str>, at: Timestamp) -> bool {
        let created_at = stack.and_then(|stack| self.stacks.get(stack)).unwrap_or(&self.began);
        // Whoever sees what is in no stack sees every stack.
        self.api.sees(None) || (self.api.sees(stack) && at >= *created_at)
    }
}

fn created_at(view: &View, stack: &str) -> Option<Timestamp> {
    let services = view.stack_services(stack).into_iter().map(|service| service.meta.created_at);
    let networks = view.stack_networks(stack).into_iter().map(|network| network.meta.created_at);
    services.chain(networks).chain(view.stack_named(stack).map(|stack| stack.meta.created_at)).min()
}
