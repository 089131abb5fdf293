//! One round of all planners, whose decisions become one transaction.

use skep_model::{Change, Timestamp, Transaction, limits};
use skep_store::{Scratch, View};

use crate::restarts::readoption::require_nodes_still_silent;
use crate::rounds::reconciler::{ROUND_OBJECTS_MAX, Reconciler};

/// The decisions of one round.
#[derive(Debug)]
pub(crate) struct Round {
    /// The view with all decisions applied.
    pub(crate) scratch: Scratch,
    /// When to plan again even if nothing changes.
    pub(crate) wake_at: Option<Timestamp>,
    /// For each planner, the last store version at which its plan was empty. Valid once this round is written.
    pub(crate) settled: Vec<u64>,
}

impl Round {
    /// Runs all planners. Each sees the view with the decisions of those before it. `room` is the maximum
    /// number of objects to change. `settled` is that of the last written round, or empty.
    pub(crate) fn plan(
        planners: &[Box<dyn Reconciler>],
        view: &View,
        now: Timestamp,
        room: usize,
        settled: &[u64],
    ) -> Self {
        let mut round = Self { scratch: Scratch::new(view.clone()), wake_at: None, settled: Vec::new() };
        for (planner, &since) in planners.iter().zip(settled.iter().chain(std::iter::repeat(&0))) {
            let plan = planner.plan_since(&round.scratch.view(), now, since);
            let is_idle = plan.groups.is_empty() && plan.wake_at.is_none();
            round.settled.push(if is_idle { view.version() } else { since });
            round.wake_at = [round.wake_at, plan.wake_at].into_iter().flatten().min();
            round.take(plan.groups, room);
        }
        round
    }

    /// Applies the first groups of a planner's plan. They may use at most three quarters of the room that is
    /// left, so that later planners can work too. Changes to objects that this round already changes take no
    /// room: a task that was just created gets its node in the same round.
    fn take(&mut self, groups: Vec<Vec<Change>>, room: usize) {
        let before = self.scratch.len();
        let left = room.saturating_sub(before);
        let most = before + left - left / 4;
        for group in groups {
            let used = self.scratch.len();
            let needed = self.scratch.untouched(&group);
            // The first group is always accepted, otherwise a large group would wait forever.
            let is_first = used == before && used + needed <= limits::TRANSACTION_CHANGES_MAX;
            if needed > 0 && used + needed > most && !is_first {
                return;
            }
            self.scratch.apply(group);
        }
    }
}

/// What to write for the decisions of a round that was planned on this view.
pub(crate) fn transaction_of(decisions: Scratch, view: &View) -> Transaction {
    let mut transaction = decisions.into_transaction();
    require_nodes_still_silent(view, &mut transaction);
    transaction
}

/// One round of all planners, for tests that keep the time themselves. Returns what to write, and when to plan again.
pub fn plan_once(view: &View, now: Timestamp) -> (Transaction, Option<Timestamp>) {
    let round = Round::plan(&crate::planners(Timestamp::NEVER), view, now, ROUND_OBJECTS_MAX, &[]);
    (transaction_of(round.scratch, view), round.wake_at)
}

#[cfg(test)]
mod tests {
    use skep_model::{Kind, Task, TaskId};

    use super::*;
    use crate::rounds::reconciler::Plan;

    /// A planner that changes `count` tasks, starting with id `first`, in groups of `size`.
    struct Worker {
        first: u128,
        count: u128,
        size: usize,
    }

    impl Reconciler for Worker {
        fn name(&self) -> &'static str {
            "worker"
        }

        fn watches(&self) -> &'static [Kind] {
            &[]
        }

        fn plan(&self, _: &View, _: Timestamp) -> Plan {
            let tasks: Vec<u128> = (self.first..self.first + self.count).collect();
            let mut plan = Plan::default();
            tasks.chunks(self.size).for_each(|group| plan.group(group.iter().map(|id| create(*id))));
            plan
        }
    }

    fn create(id: u128) -> Change {
        let service = skep_model::ServiceId::new(1);
        Change::Create(
            Task {
                desired: skep_model::TaskState::Running,
                status: skep_model::TaskStatus::default(),
                ..Task::new(TaskId::new(id), service, 1, 1)
            }
            .into(),
        )
    }

    fn written(room: usize, workers: Vec<Worker>) -> Vec<usize> {
        let ranges: Vec<_> = workers.iter().map(|one| one.first..one.first + one.count).collect();
        let planners: Vec<Box<dyn Reconciler>> =
            workers.into_iter().map(|one| Box::new(one) as Box<dyn Reconciler>).collect();
        let view = skep_store::Store::default().view();
        let round = Round::plan(&planners, &view, Timestamp::NEVER, room, &[]);
        let all = round.scratch.view();
        ranges
            .iter()
            .map(|range| range.clone().filter(|id| all.task(TaskId::new(*id)).is_some()).count())
            .collect()
    }

    #[test]
    fn a_planner_with_much_to_do_leaves_room_for_the_others() {
        let many = |first| Worker { first, count: 5_000, size: 1 };
        let few = Worker { first: 90_000, count: 10, size: 2 };
        assert_eq!(written(1_000, vec![many(0), many(10_000), few]), [750, 188, 10]);
        let again = Worker { first: 0, count: 700, size: 1 };
        assert_eq!(written(1_000, vec![many(0), again]), [750, 700], "what is changed anyway needs no room");
    }

    #[test]
    fn a_group_larger_than_a_round_is_written_all_the_same() {
        let large = |first| Worker { first, count: 1_200, size: 1_200 };
        assert_eq!(written(1_000, vec![large(0), large(5_000)]), [1_200, 0]);
        assert_eq!(written(1, vec![Worker { first: 0, count: 10, size: 1 }]), [1]);
    }
}
