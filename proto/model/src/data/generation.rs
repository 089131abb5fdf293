//! The age of data. A copy or a backup is replaced only by data that descends from it.
//!
//! A node numbers the snapshots of each volume, and stores the last number beside the data. That alone is not enough: a disk that is
//! rolled back counts up again, and reaches the same numbers with other data. So the node draws a new *run* whenever it opens the volume,
//! and the volume remembers where each earlier run ended. No clock is involved.

use crate::{DataId, Timestamp, VolumeGroupId, VolumeOperation};

/// Names one snapshot of a volume.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Generation {
    pub data: DataId,
    /// Random; 0 if the snapshot is from a version without generations.
    pub run: u64,
    /// Counts on from run to run.
    pub number: u64,
}

/// The snapshots from which some data descends.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Lineage {
    /// The last one of each run, oldest first.
    pub runs: Vec<Generation>,
}

/// A complete copy of another node's volumes, as its holder finds it on its disk.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct HeldCopy {
    pub group: VolumeGroupId,
    /// Never if it is from a version without generations, or cannot be read at present.
    pub taken_at: Timestamp,
    /// One for each volume.
    pub generations: Vec<Generation>,
}

impl Generation {
    pub fn is_known(self) -> bool {
        self.run != 0
    }

    /// Stands for all snapshots of its run, also the future ones.
    #[must_use]
    pub fn whole_run(self) -> Self {
        Self { number: u64::MAX, ..self }
    }

    /// Whether it is the other one, or a later one of the same run.
    pub fn includes(self, other: Self) -> bool {
        self.data == other.data && self.run == other.run && self.number >= other.number
    }

    /// Files and the tags of backups depend on this form.
    pub fn to_text(self) -> String {
        format!("{}/{:016x}/{}", self.data, self.run, self.number)
    }

    pub fn from_text(text: &str) -> Option<Self> {
        let (data, rest) = text.split_once('/')?;
        let (run, number) = rest.split_once('/')?;
        Some(Self {
            data: data.parse().ok()?,
            run: u64::from_str_radix(run, 16).ok()?,
            number: number.parse().ok()?,
        })
    }
}

impl Lineage {
    /// Earlier runs are forgotten, and only their numbers are compared.
    const RUNS_MAX: usize = 32;

    /// The newest snapshot of this data; an unknown one if it has had none.
    pub fn newest(&self, data: DataId) -> Generation {
        let last = self.runs.last().filter(|last| last.data == data);
        last.copied().unwrap_or(Generation { data, ..Generation::default() })
    }

    /// Notes another snapshot.
    pub fn advance(&mut self, data: DataId, run: u64) {
        let number = self.runs.last().map_or(0, |last| last.number).saturating_add(1);
        self.push(Generation { data, run, number });
    }

    /// The lineage as a node reports it. It includes all of the present run, so that a snapshot needs no new report.
    #[must_use]
    pub fn with_open_run(mut self, data: DataId, run: u64) -> Self {
        self.push(Generation { data, run, number: 0 }.whole_run());
        self
    }

    fn push(&mut self, generation: Generation) {
        self.runs.pop_if(|last| generation.includes(*last));
        self.runs.push(generation);
        self.runs.drain(..self.runs.len().saturating_sub(Self::RUNS_MAX));
    }

    pub fn includes(&self, generation: Generation) -> bool {
        self.descendant_of(generation).is_some()
    }

    /// The last snapshot of the generation's run that the data descends from; none if it does not descend from this one.
    pub fn descendant_of(&self, generation: Generation) -> Option<Generation> {
        // A full list may have forgotten the generation's run. Then only the numbers can be compared.
        if self.runs.len() >= Self::RUNS_MAX
            && let Some(oldest) = self.runs.first()
            && oldest.data.is_or_supersedes(generation.data)
            && generation.number < oldest.number
        {
            return Some(generation);
        }
        self.runs.iter().copied().find(|last| last.includes(generation))
    }

    /// Whether the data lacks the writes of this snapshot, after a rollback or a failover to an older copy. A restore begins a
    /// new lineage, which says nothing about the backups that its user has passed over.
    pub fn has_lost(&self, generation: Generation) -> bool {
        let is_covered = self.runs.first().is_some_and(|first| generation.data.is_or_supersedes(first.data));
        generation.is_known() && is_covered && !self.includes(generation)
    }

    /// Files and copies depend on this form.
    pub fn to_text(&self) -> String {
        Vec::from_iter(self.runs.iter().map(|last| last.to_text())).join(" ")
    }

    /// What cannot be read is left out, so nothing is replaced on the strength of it.
    pub fn from_text(text: &str) -> Self {
        Self { runs: text.split(' ').filter_map(Generation::from_text).take(Self::RUNS_MAX).collect() }
    }
}

impl HeldCopy {
    /// How [`Self::suffix`] begins.
    pub const SET_ASIDE: &str = "-before-resync-";
    /// What a node reports if it cannot even list its copies. The managers then keep their records of them.
    pub const UNLISTED: Self =
        Self { group: VolumeGroupId::new(u128::MAX), taken_at: Timestamp::NEVER, generations: Vec::new() };

    /// Whether nothing is lost if the `offered` volumes replace this copy or, if none are offered, if it is
    /// deleted. Up to the `expendable` generations, managers know that the data lives on or was removed by a user.
    pub fn may_be_replaced(&self, offered: &[(DataId, Lineage)], expendable: &[Generation]) -> bool {
        self.generations.iter().all(|held| {
            let descends = |(data, lineage): &(DataId, Lineage)| {
                if held.is_known() { lineage.includes(*held) } else { data.history == held.data.history }
            };
            // The sender knows its own data better than the managers do.
            let is_offered = offered.iter().any(|(data, _)| *data == held.data);
            !held.data.is_known()
                || offered.iter().any(descends)
                || (!is_offered && expendable.iter().any(|last| last.includes(*held)))
        })
    }

    /// Whether it differs from the other only by further snapshots. Managers hear of those from the sender.
    pub fn has_same_runs(&self, other: &Self) -> bool {
        let runs =
            |copy: &Self| Vec::from_iter(copy.generations.iter().map(|generation| generation.whole_run()));
        self.group == other.group && runs(self) == runs(other)
    }

    /// What is appended to the names of its volumes when it is set aside. It has the time of the copy, if that is known.
    pub fn suffix(&self, now: Timestamp) -> String {
        let time = if self.taken_at == Timestamp::NEVER { now } else { self.taken_at };
        format!("{}{}", Self::SET_ASIDE, VolumeOperation::time_in_name(time))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DATA: DataId = DataId { history: 7, branch: 0 };

    /// After one snapshot in each of these runs.
    fn after(runs: impl IntoIterator<Item = u64>) -> Lineage {
        let mut lineage = Lineage::default();
        runs.into_iter().for_each(|run| lineage.advance(DATA, run));
        lineage
    }

    fn copy_of(generation: Generation) -> HeldCopy {
        HeldCopy { group: VolumeGroupId::new(1), taken_at: Timestamp::NEVER, generations: vec![generation] }
    }

    #[test]
    fn a_disk_that_was_rolled_back_never_catches_up() {
        let copied = after([1, 1, 1]).newest(DATA);
        assert!(after([1, 1, 1, 2, 3]).includes(copied));
        assert!(after([1, 2, 2, 2, 2]).has_lost(copied) && after([2; 5]).has_lost(copied));
        let after_restore = Generation { data: DataId { branch: 9, ..DATA }, ..copied };
        assert!(after([1, 1, 1, 2]).has_lost(after_restore));
    }

    #[test]
    fn the_report_stays_the_same_during_a_run() {
        assert_eq!(after([1]).with_open_run(DATA, 2), after([1, 2, 2]).with_open_run(DATA, 2));
    }

    #[test]
    fn a_long_lineage_has_a_limit_and_still_includes_its_first_snapshot() {
        let long = after(1..1000);
        assert!(long.runs.len() == Lineage::RUNS_MAX && long.includes(after([1]).newest(DATA)));
        assert_eq!(Lineage::from_text(&long.to_text()), long);
        assert_eq!(after([10, 10]).to_text(), "0000000000000007.0/000000000000000a/2");
    }

    #[test]
    fn a_copy_gives_way_only_to_a_descendant_or_if_its_data_is_elsewhere() {
        let held = after([1, 1]).newest(DATA);
        let restored = [(DataId { branch: 9, ..DATA }, Lineage::default())];
        let (copy, expendable) = (copy_of(held), [held.whole_run()]);
        assert!(copy.may_be_replaced(&[(DATA, after([1, 1, 2]))], &[]));
        assert!(!copy.may_be_replaced(&[(DATA, after([1, 2, 2]))], &expendable));
        assert!(!copy.may_be_replaced(&restored, &[]) && copy.may_be_replaced(&restored, &expendable));
        assert!(!copy.may_be_replaced(&[], &[]) && copy.may_be_replaced(&[], &expendable));
    }

    #[test]
    fn the_copy_of_an_older_version_is_renewed_but_not_just_deleted() {
        let copy = copy_of(after([]).newest(DATA));
        assert!(copy.may_be_replaced(&[(DATA, after([1]))], &[]) && !copy.may_be_replaced(&[], &[]));
    }

    #[test]
    fn writes_stay_lost_after_a_move_but_a_restore_starts_anew() {
        let (mut moved, mut restored) = (after([1, 2]), Lineage::default());
        for lineage in [&mut moved, &mut restored] {
            lineage.advance(DataId { branch: 9, ..DATA }, 3);
        }
        let [kept, lost] = [after([1]), after([1, 1])].map(|lineage| lineage.newest(DATA));
        assert!(moved.has_lost(lost) && !moved.has_lost(kept) && !restored.has_lost(lost));
    }
}
