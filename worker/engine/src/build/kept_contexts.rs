//! Keeps the contexts of the last large builds, so that their clients need to send only changes.
//!
//! They are temporary files that no later daemon uses, so nothing about them has to survive a crash.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_runtime::Env;

use super::BuildContext;

const CONTEXTS_MAX: usize = 4;
const KEPT_FOR: Duration = Duration::from_secs(24 * 3600);

/// The contexts that no build is using, with their ids, the oldest first.
#[derive(Clone, Debug, Default)]
pub struct KeptContexts(Arc<Mutex<VecDeque<(String, BuildContext)>>>);

impl KeptContexts {
    /// Only one build gets a context, since it changes it.
    pub fn take(&self, id: &str) -> Option<BuildContext> {
        let mut kept = self.0.lock();
        let position = kept.iter().rposition(|(known, _)| known == id)?;
        kept.remove(position).map(|(_, context)| context)
    }

    pub(super) fn take_all(&self) -> Vec<BuildContext> {
        self.0.lock().drain(..).map(|(_, context)| context).collect()
    }

    /// Neither the build nor its client waits for the removal of older contexts.
    pub(super) fn keep(&self, env: &Env, id: String, context: BuildContext) {
        let mut kept = self.0.lock();
        kept.push_back((id.clone(), context));
        let oldest = if kept.len() > CONTEXTS_MAX { kept.pop_front() } else { None };
        let (contexts, clock) = (self.clone(), env.clone());
        // The removals fail if the daemon is stopping.
        let expiry = async move {
            let _ = skep_runtime::spawn_blocking(move || drop(oldest)).await;
            clock.sleep(KEPT_FOR).await;
            let _ = skep_runtime::spawn_blocking(move || drop(contexts.take(&id))).await;
        };
        env.spawn("build context", expiry).detach();
    }
}
