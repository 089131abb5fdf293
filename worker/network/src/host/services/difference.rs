//! The changes to the nft tables that lead from one plan to the next.

use std::collections::{BTreeMap, BTreeSet};

use super::plan::Uses;
use super::{Balance, ChoiceChain, Chooser, Key, ServicePlan};
use crate::kernel::nft::{Batch, Element, Set};

/// Elements by the name of their set.
type Elements = BTreeMap<&'static str, (&'static Set, Vec<Element>)>;

/// The changes from one plan to the next.
#[derive(Debug, Default)]
pub(crate) struct Difference {
    removed: Elements,
    added: Elements,
    before: Uses,
    after: Uses,
    /// Chains that need an additional chooser.
    grown: BTreeSet<ChoiceChain>,
    /// Chains in which a chooser is no longer needed.
    shrunk: BTreeSet<ChoiceChain>,
}

impl Difference {
    /// The changes from `whole` to the plan in which the entries for `keys` are replaced by `part`; without
    /// `keys`, `part` is the whole new plan.
    pub(crate) fn new(whole: &ServicePlan, part: &ServicePlan, keys: Option<&BTreeSet<Key>>) -> Self {
        let changed = part.changed(whole, keys);
        let (mut removed, mut added) = (Elements::new(), Elements::new());
        let chains: BTreeSet<ChoiceChain> = changed.iter().map(|key| ChoiceChain::of(*key)).collect();
        let touched = whole.uses.iter().filter(|(chooser, _)| chains.contains(&chooser.chain));
        let before: Uses = touched.map(|(chooser, count)| (*chooser, *count)).collect();
        let mut after = before.clone();
        for key in changed {
            let (old, new) = (whole.leads.get(&key), part.leads.get(&key));
            collect(&mut removed, old, new, key);
            collect(&mut added, new, old, key);
            if let Some(new) = new {
                *after.entry(Chooser::of(key, new)).or_default() += 1;
            }
            if let Some(uses) = old.and_then(|old| after.get_mut(&Chooser::of(key, old))) {
                *uses = uses.saturating_sub(1);
            }
        }
        after.retain(|_, count| *count > 0);
        let lacking = |one: &Uses, other: &Uses| {
            one.keys().filter(|chooser| !other.contains_key(chooser)).map(|chooser| chooser.chain).collect()
        };
        let (grown, shrunk) = (lacking(&after, &before), lacking(&before, &after));
        Self { removed, added, before, after, grown, shrunk }
    }

    /// What must exist before the change. A packet that is being processed continues with the old rules but
    /// already finds the new elements. Without this preparation the old rules would have no chooser for them.
    pub(crate) fn prepare(&self, batch: &mut Batch) {
        for chain in &self.grown {
            let all = self.before.keys().chain(self.after.keys()).copied();
            make(*chain, all.collect(), batch);
            if !has(&self.before, *chain) {
                batch.add(chain.kind.chains(), &[chain.element(batch.family())]);
            }
        }
    }

    /// The change itself.
    pub(crate) fn change(&self, batch: &mut Batch) {
        for (set, elements) in self.removed.values() {
            batch.remove(set, elements);
        }
        for (set, elements) in self.added.values() {
            batch.add(set, elements);
        }
        for chain in &self.shrunk {
            if has(&self.after, *chain) {
                make(*chain, self.after.keys().copied().collect(), batch);
            } else {
                batch.remove(chain.kind.chains(), &[chain.element(batch.family())]);
                batch.flush_chain(&chain.name());
                batch.delete_chain(&chain.name());
            }
        }
    }
}

fn has(uses: &Uses, chain: ChoiceChain) -> bool {
    uses.keys().any(|chooser| chooser.chain == chain)
}

/// Creates the chain with those of the choosers that belong to it.
fn make(chain: ChoiceChain, choosers: BTreeSet<Chooser>, batch: &mut Batch) {
    batch.chain(&chain.name(), None);
    batch.flush_chain(&chain.name());
    choosers.into_iter().filter(|chooser| chooser.chain == chain).for_each(|chooser| chooser.rules(batch));
}

/// Collects the elements that `one` has and `other` lacks.
fn collect(into: &mut Elements, one: Option<&Balance>, other: Option<&Balance>, key: Key) {
    let elements = |balance: &Balance| balance.elements(key);
    let others = other.map(elements).unwrap_or_default();
    // Both are sorted by index, so that equal elements are at the same position.
    for (at, (set, element)) in one.map(elements).unwrap_or_default().into_iter().enumerate() {
        if others.get(at).is_none_or(|(_, other)| *other != element) {
            into.entry(set.name).or_insert_with(|| (set, Vec::new())).1.push(element);
        }
    }
}
