//! The invariants that are checked at every step.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt;
use skep_store::{Commit, View, Watch};

use super::{
    committed_is_on_a_majority, data_stays, forward_only, good_version_stays, log_matching, no_conflicts,
    no_needless_restart, no_start_after_end, nobody_stops_by_itself, one_leader_a_term, one_writer,
    releases_hold, replicas_agree, votes_survive, writes_survive_moves,
};
use crate::managers::Running;
use crate::programs::Programs;
use crate::site::Site;
use crate::world::World;

/// The invariants that are checked at every step, with the state that they need.
#[derive(Debug, Default)]
pub(crate) struct Always {
    leaders: one_leader_a_term::Leaders,
    votes: votes_survive::Votes,
    logs: log_matching::Logs,
    agreement: replicas_agree::Agreement,
    watches: BTreeMap<Site, (u64, Watch)>,
    /// The newest state that any manager has shown.
    newest: Option<View>,
    data: data_stays::Data,
    writes: writes_survive_moves::Writes,
    releases: releases_hold::Releases,
    restarts: no_needless_restart::Restarts,
}

impl Always {
    /// Checks all running managers.
    pub(crate) fn check(&mut self, world: &World, programs: &Programs) -> Result<(), String> {
        let running = world.managers.all_running();
        for manager in &running {
            nobody_stops_by_itself::check(manager)?;
            self.leaders.check(manager)?;
            self.votes.check(manager)?;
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
        self.newest.iter().try_for_each(|view| no_start_after_end::check(programs, view))?;
        let is_project = world.scenario == crate::scenario::Scenario::Projects;
        one_writer::check(programs, world.scenario.has_operator() || is_project)?;
        if world.scenario.has_operator() {
            let views = running.iter().map(|manager| manager.core.control().view());
            self.newest = views.chain(self.newest.take()).max_by_key(View::version);
            return self.newest.iter().try_for_each(|view| world.desk().check(world, programs, view));
        }
        // Its user has a ledger of its own.
        if is_project {
            return Ok(());
        }
        // A recovery may go back to an older state, which lacks what these invariants rely on.
        if world.managers.epoch() == 0 && world.scenario != crate::scenario::Scenario::Disasters {
            self.check_services(world, &running, programs)
        } else {
            Ok(())
        }
    }

    fn check_services(
        &mut self,
        world: &World,
        running: &[Running],
        programs: &Programs,
    ) -> Result<(), String> {
        self.restarts.note(programs);
        let views = running.iter().map(|manager| manager.core.control().view());
        let is_newer =
            |view: &View| self.newest.as_ref().is_none_or(|known| known.version() < view.version());
        let view = views.max_by_key(View::version).filter(is_newer);
        view.iter().for_each(|view| self.writes.note(view));
        self.writes.check(world, programs)?;
        let Some(view) = view else { return Ok(()) };
        self.data.check(&view)?;
        self.releases.check(&view)?;
        self.restarts.check(&view)?;
        let before = self.newest.replace(view.clone());
        before.map_or(Ok(()), |before| good_version_stays::check(&before, &view))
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
