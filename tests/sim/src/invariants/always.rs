//! The invariants that are checked at every step.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt;
use skep_store::{Commit, View, Watch};

use super::{
    committed_is_on_a_majority, forward_only, log_matching, no_conflicts, nobody_stops_by_itself,
    one_leader_a_term, replicas_agree,
};
use crate::managers::Running;
use crate::site::Site;
use crate::world::World;

/// The invariants that are checked at every step, with the state that they need.
#[derive(Debug, Default)]
pub(crate) struct Always {
    leaders: one_leader_a_term::Leaders,
    logs: log_matching::Logs,
    agreement: replicas_agree::Agreement,
    watches: BTreeMap<Site, (u64, Watch)>,
}

impl Always {
    /// Checks all running managers.
    pub(crate) fn check(&mut self, world: &World) -> Result<(), String> {
        let running = world.managers.all_running();
        for manager in &running {
            nobody_stops_by_itself::check(manager)?;
            self.leaders.check(manager)?;
            self.logs.check(manager)?;
            let commits = self.commits(manager);
            if !commits.is_empty() {
                no_conflicts::check(&manager.core.control().view())?;
            }
            for commit in commits {
                self.agreement.check(manager, &commit)?;
                forward_only::check(manager, &commit)?;
            }
        }
        if world.members_settled() {
            committed_is_on_a_majority::check(&running, world.managers.count())?;
        }
        Ok(())
    }

    /// The commits that a manager has applied since the last check. Starts again with each of its lives.
    fn commits(&mut self, manager: &Running) -> Vec<Arc<Commit>> {
        let control = manager.core.control();
        let fresh = |version| (manager.start, control.store().watch(version));
        let held = self.watches.entry(manager.site).or_insert_with(|| fresh(0));
        if held.0 != manager.start {
            *held = fresh(0);
        }
        let mut commits = Vec::new();
        loop {
            match held.1.next().now_or_never() {
                Some(Ok(commit)) => commits.push(commit),
                // The state was restored from a snapshot.
                Some(Err(_)) => *held = fresh(View::version(&control.view())),
                None => return commits,
            }
        }
    }
}
