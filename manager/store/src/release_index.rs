//! Indexes for the history of stacks and the schedules of jobs, and the queries that use them.

use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use skep_model::{
    Kind, Object, ObjectKey, RevisionOutcome, Service, ServiceId, StackId, StackRevision, Timestamp,
};

use crate::index::{recount, rekey};
use crate::reads::View;

/// With these, waiting jobs and finished revisions cost a round of planning nothing.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ReleaseIndexes {
    /// The number of records that name each spec.
    recorded: OrdMap<(ServiceId, u64), u32>,
    /// Records without an outcome, and those without services.
    open: OrdSet<(StackId, u64)>,
    /// Jobs by the time at which the leader must look at them.
    due: OrdSet<(Timestamp, ServiceId)>,
    /// Scheduled jobs by the time at which their next tick was computed.
    planned: OrdSet<(Timestamp, ServiceId)>,
}

impl ReleaseIndexes {
    pub(crate) fn change(&mut self, both: [Option<&Object>; 2]) {
        let records = both
            .map(|object| if let Some(Object::StackRevision(record)) = object { Some(record) } else { None });
        let specs = |index: usize| {
            records[index].into_iter().flat_map(|it| &it.services).map(|it| (it.id, it.spec_version))
        };
        if !specs(0).eq(specs(1)) {
            specs(0).for_each(|spec| recount(&mut self.recorded, Some(spec), None));
            specs(1).for_each(|spec| recount(&mut self.recorded, None, Some(spec)));
        }
        let is_open =
            |it: &&Arc<StackRevision>| it.outcome == RevisionOutcome::InProgress || it.services.is_empty();
        let [old, new] = records.map(|record| record.filter(is_open).map(|it| (it.stack, it.revision)));
        rekey(&mut self.open, old, new);
        let services =
            both.map(|object| if let Some(Object::Service(service)) = object { Some(service) } else { None });
        let [old, new] = services.map(|service| Some((due_at(service?)?, service?.id)));
        rekey(&mut self.due, old, new);
        let [old, new] =
            services.map(|it| Some((it?.spec.schedule.as_ref().and(it?.runs.as_ref())?.planned_at, it?.id)));
        rekey(&mut self.planned, old, new);
    }
}

fn due_at(service: &Service) -> Option<Timestamp> {
    let runs = service.runs.as_ref()?;
    runs.running().map(|_| Timestamp::NEVER).or_else(|| service.spec.schedule.as_ref().map(|_| runs.next_at))
}

impl View {
    /// The history of the stack with this name, oldest first.
    pub fn stack_revisions(
        &self,
        name: &str,
    ) -> impl DoubleEndedIterator<Item = &Arc<StackRevision>> + use<'_> {
        let id = StackRevision::id_of(name);
        self.reading(&[Kind::StackRevision])
            .stack_revisions
            .range((id, 0)..=(id, u64::MAX))
            .map(|entry| entry.1)
    }

    /// One revision of the stack with this name.
    pub fn stack_revision(&self, name: &str, revision: u64) -> Option<&Arc<StackRevision>> {
        let key = (StackRevision::id_of(name), revision);
        self.reading_one(ObjectKey::StackRevision(key)).stack_revisions.get(&key)
    }

    /// The history of all stacks.
    pub fn all_stack_revisions(&self) -> impl Iterator<Item = &Arc<StackRevision>> {
        self.reading(&[Kind::StackRevision]).stack_revisions.values()
    }

    /// The records without an outcome, and those without services, whose stack may be about to go.
    pub fn open_stack_revisions(&self) -> impl Iterator<Item = &Arc<StackRevision>> {
        let tables = self.reading(&[Kind::StackRevision]);
        tables.indexes.releases.open.iter().filter_map(|key| tables.stack_revisions.get(key))
    }

    /// Whether the history of a stack has this spec.
    pub fn is_recorded(&self, service: ServiceId, spec_version: u64) -> bool {
        self.reading(&[Kind::StackRevision]).indexes.releases.recorded.contains_key(&(service, spec_version))
    }

    /// The jobs with a schedule or a recorded run, by their next tick. Those with a run come first, as never.
    pub fn jobs_by_tick(&self) -> impl Iterator<Item = (Timestamp, ServiceId)> + '_ {
        self.reading(&[Kind::Service]).indexes.releases.due.iter().copied()
    }

    /// The scheduled jobs whose next tick was computed after this time.
    pub fn jobs_planned_after(&self, time: Timestamp) -> impl Iterator<Item = ServiceId> + '_ {
        let all = self.reading(&[Kind::Service]).indexes.releases.planned.iter().rev();
        all.take_while(move |entry| entry.0 > time).map(|entry| entry.1)
    }
}
