//! Names several services in one call, so that the managers decide on all of them at once.

use std::collections::BTreeMap;

use skep_client::Query;
use skep_model::STACK_LABEL;
use skep_rest::Service;

/// One call takes only the services of one stack.
pub(super) fn by_stack<T>(items: Vec<T>, service: fn(&T) -> &Service) -> Vec<Vec<T>> {
    let mut groups = BTreeMap::<_, Vec<T>>::new();
    for item in items {
        let stack = service(&item).spec.labels.as_ref().and_then(|labels| labels.get(STACK_LABEL)).cloned();
        groups.entry(stack).or_default().push(item);
    }
    groups.into_values().collect()
}

/// The path of a call about all these services, which ends in `verb`. None if there are none.
pub(crate) fn path_of<'s>(services: impl IntoIterator<Item = &'s Service>, verb: &str) -> Option<Query> {
    let mut services = services.into_iter();
    let path = Query::new(format!("/services/{}{verb}", services.next()?.id));
    Some(services.fold(path, |path, other| path.with("with", &other.id)))
}
