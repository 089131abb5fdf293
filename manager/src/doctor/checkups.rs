//! Sends checkups to nodes and collects their answers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::{Checkup, NodeId, NodeReport, PathReport, limits};
use skep_runtime::{Env, Latest};

use super::{Answer, paths, reach};

/// So many nodes are enough to tell whether a silent node's host is still there.
const WITNESSES_MAX: usize = 10;

/// The answers of nodes to one checkup.
#[derive(Clone, Debug, Default)]
struct Answers {
    checkup: u64,
    nodes: BTreeMap<NodeId, Arc<Answer>>,
}

/// The current checkup and the answers of nodes. Kept only in the leader's memory, because it is not worth
/// replicating.
#[derive(Debug)]
pub(crate) struct Checkups {
    asked: Latest<Option<Checkup>>,
    answers: Latest<Answers>,
    /// The nodes' latest measurements of their paths to others.
    paths: Mutex<BTreeMap<NodeId, Vec<PathReport>>>,
    /// Allows only one checkup at a time. Otherwise the probes of several would disturb each other.
    turn: tokio::sync::Mutex<()>,
}

/// Ends a checkup also if its caller goes away. Otherwise each new session would be asked for it.
struct WithdrawOnDrop<'a>(&'a Latest<Option<Checkup>>);

impl Drop for WithdrawOnDrop<'_> {
    fn drop(&mut self) {
        self.0.set(None);
    }
}

impl Default for Checkups {
    fn default() -> Self {
        Self {
            asked: Latest::new(None),
            answers: Latest::new(Answers::default()),
            paths: Mutex::default(),
            turn: tokio::sync::Mutex::default(),
        }
    }
}

impl Checkups {
    /// The checkup that all nodes should do now, if any.
    pub(crate) fn asked(&self) -> &Latest<Option<Checkup>> {
        &self.asked
    }

    /// Sends a checkup to these nodes and returns the answers that arrive in time.
    pub(crate) async fn ask(
        &self,
        env: &Env,
        nodes: &BTreeSet<NodeId>,
        checkup: Checkup,
    ) -> BTreeMap<NodeId, Arc<Answer>> {
        let _turn = self.turn.lock().await;
        // 0 is reserved for reports that nodes send on their own.
        let id = env.random().number().max(1);
        self.answers.set(Answers { checkup: id, nodes: BTreeMap::new() });
        self.asked.set(Some(Checkup { id, ..checkup }));
        let _withdrawal = WithdrawOnDrop(&self.asked);
        let all = self.answers.wait_for(|answers| nodes.iter().all(|node| answers.nodes.contains_key(node)));
        // Nodes that have not answered by then count as silent.
        let _ = env.timeout(limits::DOCTOR_DEADLINE, all).await;
        let mut answered = BTreeMap::new();
        self.answers.update(|answers| answered = std::mem::take(answers).nodes);
        answered
    }

    /// Accepts a node's answer to a checkup. Answers to old checkups are dropped.
    pub(crate) fn answered(&self, node: NodeId, checkup: u64, answer: Answer) {
        // A routine checkup measures none.
        if !answer.report.paths.is_empty() {
            self.noted(node, answer.report.paths.clone());
        }
        self.answers.update(|answers| {
            if answers.checkup == checkup {
                answers.nodes.insert(node, Arc::new(answer));
            }
        });
    }

    /// Stores a node's measurements of its paths. Returns the paths that have become better or worse.
    pub(crate) fn noted(&self, node: NodeId, mut paths: Vec<PathReport>) -> Vec<PathReport> {
        paths.sort_unstable_by_key(|path| path.peer);
        let mut known = self.paths.lock();
        let before = known.get(&node).map(Vec::as_slice).unwrap_or_default();
        let is_new = |path: &&PathReport| match before.iter().find(|old| old.peer == path.peer) {
            Some(old) => !old.is_like(path),
            None => !path.is_sound() || path.loss().is_some(),
        };
        let changed = paths.iter().filter(is_new).cloned().collect();
        known.insert(node, paths);
        changed
    }

    /// The latest measurements of these nodes' paths.
    pub(crate) fn known(&self, nodes: &BTreeSet<NodeId>) -> BTreeMap<NodeId, Arc<Answer>> {
        let known = self.paths.lock();
        let answer = |paths: &Vec<PathReport>| {
            let report = NodeReport { paths: paths.clone(), ..NodeReport::default() };
            Arc::new(Answer { report, ..Answer::default() })
        };
        nodes.iter().filter_map(|node| Some((*node, answer(known.get(node)?)))).collect()
    }

    /// Adds to the answers what their nodes have measured in the background. Of the million paths between a thousand
    /// nodes, these are only those with a problem, and a few to each node that did not answer.
    pub(crate) fn add_notable_paths(&self, answers: &mut BTreeMap<NodeId, Arc<Answer>>) {
        let (known, heard) = (self.paths.lock(), BTreeSet::from_iter(answers.keys().copied()));
        for (number, (node, answer)) in answers.iter_mut().enumerate() {
            let is_notable = |path: &&PathReport| match (paths::is_troubled(path), number < WITNESSES_MAX) {
                (true, is_witness) => is_witness || heard.contains(&path.peer),
                (false, is_witness) => is_witness && !heard.contains(&path.peer),
            };
            let notable = known.get(node).into_iter().flatten().filter(is_notable);
            Arc::make_mut(answer).report.paths = notable.cloned().collect();
        }
    }

    /// Those of the connected nodes that others cannot reach, according to the latest measurements.
    pub(crate) fn unreached(&self, connected: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        reach::unreached(&self.paths.lock(), connected)
    }

    /// Forgets the measurements of removed nodes.
    pub(crate) fn retain(&self, there: impl Fn(NodeId) -> bool) {
        self.paths.lock().retain(|node, _| there(*node));
    }
}
