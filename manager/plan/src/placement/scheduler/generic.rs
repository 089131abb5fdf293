//! Tracks which generic resources of a node are free, e.g. two of `GPU`.

use std::collections::BTreeMap;

use skep_model::{GenericCount, GenericResource, GenericValue, Node};
use skep_store::View;

/// The free generic resources of a node.
#[derive(Clone, Debug, Default)]
pub(crate) struct FreeGenericResources {
    kinds: BTreeMap<String, Kind>,
}

/// The free resources of one kind: a number, or the names if the operator named them.
#[derive(Clone, Debug, Default)]
struct Kind {
    number: u64,
    names: Vec<String>,
}

impl Kind {
    fn free(&self) -> u64 {
        if self.names.is_empty() { self.number } else { self.names.len() as u64 }
    }
}

impl FreeGenericResources {
    /// All generic resources that the node has.
    pub(crate) fn whole(node: &Node) -> Self {
        let mut stock = Self::default();
        for resource in &node.description.generic {
            let kind = stock.kinds.entry(resource.kind.clone()).or_default();
            match &resource.value {
                GenericValue::Discrete(number) => kind.number = kind.number.saturating_add(*number),
                GenericValue::Named(name) => kind.names.push(name.clone()),
            }
        }
        stock
    }

    /// The node's generic resources minus those held by its tasks.
    pub(super) fn of(view: &View, node: &Node) -> Self {
        let mut stock = Self::whole(node);
        // If the node has no generic resources, there is nothing to count.
        if !stock.kinds.is_empty() {
            let holding = view.node_tasks(node.id).filter(|task| !task.status.state.is_ended());
            // Tasks may hold resources that the node no longer has. Ignore these.
            for task in holding {
                let _ = stock.take_again(&task.generic);
            }
        }
        stock
    }

    /// Removes resources that a task already holds. Returns none if some of them do not exist; the others are
    /// removed anyway.
    pub(crate) fn take_again(&mut self, given: &[GenericResource]) -> Option<()> {
        let taken: Vec<Option<()>> = given.iter().map(|resource| self.take_one(resource)).collect();
        taken.into_iter().collect()
    }

    /// Number of free resources of a kind.
    pub(super) fn free(&self, kind: &str) -> u64 {
        self.kinds.get(kind).map_or(0, Kind::free)
    }

    /// Reserves resources for a task, which must be free. Named ones are taken in order.
    pub(super) fn claim(&mut self, asked: &[GenericCount]) -> Box<[GenericResource]> {
        let mut claimed = Vec::new();
        for GenericCount { kind, count } in asked {
            let Some(free) = self.kinds.get_mut(kind) else { continue };
            if free.names.is_empty() {
                free.number = free.number.saturating_sub(*count);
                claimed.push((kind.clone(), GenericValue::Discrete(*count)));
                continue;
            }
            let count = usize::try_from(*count).unwrap_or(usize::MAX).min(free.names.len());
            claimed.extend(free.names.drain(..count).map(|name| (kind.clone(), GenericValue::Named(name))));
        }
        claimed.into_iter().map(|(kind, value)| GenericResource { kind, value }).collect()
    }

    fn take_one(&mut self, resource: &GenericResource) -> Option<()> {
        let kind = self.kinds.get_mut(&resource.kind)?;
        match &resource.value {
            GenericValue::Discrete(number) => {
                let left = kind.number.checked_sub(*number);
                kind.number = left.unwrap_or_default();
                left.map(drop)
            }
            GenericValue::Named(name) => {
                let found = kind.names.iter().position(|free| free == name);
                // When the last name is taken, `free` would fall back to the number, so clear it.
                kind.number = 0;
                found.map(|found| drop(kind.names.remove(found)))
            }
        }
    }
}
