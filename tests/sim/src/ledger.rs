//! Records the answers that clients got. Unlike the nodes, it never loses anything.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use skep_model::ServiceMode;
use skep_store::View;

/// The state of a service that a client requested: replicas and image. `None` means that it must not exist.
pub(crate) type Intent = Option<(u64, String)>;

/// The possible states of each service that a client has ever used.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    services: BTreeMap<String, Vec<Intent>>,
    acknowledged: u64,
}

impl Ledger {
    /// Records an acknowledged request. The service must be in this state from now on.
    pub(crate) fn acknowledged(&self, service: &str, intent: Intent) {
        let mut state = self.state.lock();
        state.acknowledged += 1;
        state.services.insert(service.to_owned(), vec![intent]);
    }

    /// Records a request with an unknown outcome. It may or may not have taken effect.
    pub(crate) fn unknown(&self, service: &str, intent: Intent) {
        self.state.lock().services.entry(service.to_owned()).or_insert_with(|| vec![None]).push(intent);
    }

    /// The number of acknowledged requests.
    pub(crate) fn count(&self) -> u64 {
        self.state.lock().acknowledged
    }

    /// Checks that a state contains all acknowledged writes to services whose names start with `prefix`.
    pub(crate) fn compare(&self, view: &View, prefix: &str) -> Result<(), String> {
        let state = self.state.lock();
        for (name, possible) in state.services.iter().filter(|(name, _)| name.starts_with(prefix)) {
            let found = found(view, name);
            if !possible.contains(&found) {
                return Err(format!("service {name} is {found:?} and should be one of {possible:?}"));
            }
        }
        Ok(())
    }
}

fn found(view: &View, name: &str) -> Intent {
    let service = view.service_named(name)?;
    let ServiceMode::Replicated { replicas } = service.spec.mode else { return None };
    Some((replicas, service.spec.task.container.image.clone()))
}
