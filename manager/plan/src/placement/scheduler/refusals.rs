//! Collects the reasons why no node could get a task, and sums them up in a message.

use std::collections::BTreeMap;

use skep_model::TaskError;

use super::refusal::{Filter, NOT_AVAILABLE, Refusal};

/// The reasons why no node could get a task. The message is Docker Swarm's, followed by the closest node for
/// each filter with its numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Refusals {
    filters: BTreeMap<Filter, Refused>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Refused {
    nodes: u32,
    nearness: u128,
    example: String,
}

impl Refusals {
    pub(super) fn add(&mut self, hostname: &str, refusal: &Refusal) {
        self.add_with_nearness(hostname, refusal, refusal.nearness());
    }

    /// Of the nodes that one filter has refused, the nearest is named.
    pub(super) fn add_with_nearness(&mut self, hostname: &str, refusal: &Refusal, nearness: u128) {
        let new = || Refused { nodes: 0, nearness, example: refusal.example(hostname) };
        let refused = self.filters.entry(refusal.filter()).or_insert_with(new);
        refused.nodes += 1;
        if nearness > refused.nearness {
            refused.nearness = nearness;
            refused.example = refusal.example(hostname);
        }
    }

    fn by_count(&self) -> Vec<(Filter, &Refused)> {
        let mut all: Vec<(Filter, &Refused)> =
            self.filters.iter().map(|(filter, refused)| (*filter, refused)).collect();
        all.sort_by_key(|(filter, refused)| std::cmp::Reverse((refused.nodes, *filter)));
        all
    }
}

/// Docker Swarm's message, with the most common reason first.
impl From<Refusals> for TaskError {
    fn from(refusals: Refusals) -> Self {
        let (filters, examples): (Vec<String>, Vec<&str>) = refusals
            .by_count()
            .into_iter()
            .map(|(filter, refused)| (filter.text(refused.nodes), refused.example.as_str()))
            .unzip();
        Self::NoSuitableNode { filters: filters.join("; "), examples: examples.join("; ") }
    }
}

/// Whether two errors differ only in figures that change all the time. Why a node is not available does count: one that was down may
/// be back with a full disk.
pub(super) fn say_the_same(one: &TaskError, other: &TaskError) -> bool {
    one.cause() == other.cause() && unavailable_node(one) == unavailable_node(other)
}

fn unavailable_node(error: &TaskError) -> Option<&str> {
    let TaskError::NoSuitableNode { filters, examples } = error else { return None };
    examples.split("; ").nth(filters.split("; ").position(|filter| filter.ends_with(NOT_AVAILABLE))?)
}

#[cfg(test)]
mod tests {
    use skep_model::NodeState;

    use super::super::refusal::MissingResource;
    use super::*;

    #[test]
    fn the_most_common_reason_comes_first_and_the_nearest_node_is_named() {
        let mut refusals = Refusals::default();
        assert_eq!(TaskError::from(Refusals::default()).to_string(), "no suitable node");
        refusals.add("a", &Refusal::NotReady(NodeState::Down));
        let lack = |free| Refusal::Resources(MissingResource::Memory { asked: 512 << 20, free });
        for (host, free) in [("b", 100 << 20), ("c", 200 << 20), ("d", 0)] {
            refusals.add(host, &lack(free));
        }
        let text = "no suitable node (insufficient resources on 3 nodes; 1 node not available for new tasks): \
                    memory: 512 MiB asked, at most 200 MiB free, on c; a is down";
        assert_eq!(TaskError::from(refusals).to_string(), text);
    }

    #[test]
    fn a_node_that_is_back_with_a_full_disk_is_news() {
        let [down, full] = [Refusal::NotReady(NodeState::Down), Refusal::DiskFull].map(|refusal| {
            let mut refusals = Refusals::default();
            refusals.add("a", &refusal);
            TaskError::from(refusals)
        });
        assert!(say_the_same(&down, &down) && !say_the_same(&down, &full));
    }
}
