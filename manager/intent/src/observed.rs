//! Gives an intent what nodes have seen on their disks, since deciding does no I/O.

use std::path::PathBuf;

use skep_model::{Change, Mount, NodeId, Timestamp, Volume};
use skep_store::View;

use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// An intent, with what nodes have seen of the paths that it concerns.
#[derive(Clone, Debug)]
pub struct Observed<I> {
    pub intent: I,
    pub followed: Vec<FollowedDirectory>,
    pub originals: Vec<ChangedOriginal>,
}

/// A directory with data to which the service's new path leads too, as those of `releases/1` and `releases/2` do by links.
#[derive(Clone, Debug)]
pub struct FollowedDirectory {
    pub service: String,
    pub node: NodeId,
    pub directory: String,
}

/// A writable file or directory of a project that differs from the copy which another node would get.
#[derive(Clone, Debug)]
pub struct ChangedOriginal {
    pub service: String,
    pub hostname: String,
    pub path: String,
    /// False if the node did not answer.
    pub is_certain: bool,
}

impl ChangedOriginal {
    fn finding(&self) -> Finding {
        let Self { service, hostname, path, is_certain } = self;
        let text = match is_certain {
            true => format!(
                "On another node it starts with an older copy of {path}, which has changed since it was sent, and stays on {hostname}. \
                 To send it again, run \"skep up\" on {hostname}."
            ),
            false => format!(
                "On another node it starts with a copy of {path}, and {hostname} does not answer whether that has changed since it was sent."
            ),
        };
        Finding::new(FindingCode::LostData, service, text)
    }
}

impl<T> Decision<T> {
    /// The services that would lose data, each with the paths that it writes. Only those count that start on this node, because
    /// the same paths lead elsewhere on another.
    pub fn paths_to_follow(&self, node: NodeId) -> Vec<(String, Vec<PathBuf>)> {
        let lost = self.findings.iter().filter(|finding| finding.code == FindingCode::LostData);
        let specs = lost.filter_map(|finding| Some(&self.after.service_named(&finding.subject)?.spec));
        specs
            .filter(|spec| spec.project_node() == Some(node))
            .map(|spec| {
                let paths = spec.data_writing_mounts().filter_map(Mount::bind_source).map(PathBuf::from);
                (spec.name.clone(), paths.collect())
            })
            .collect()
    }
}

impl<I: Intent> Intent for Observed<I> {
    type Outcome = I::Outcome;

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, I::Outcome), ControlError> {
        self.intent.changes(view, context)
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        self.intent.asks_for(finding)
    }

    fn declared(&self) -> Option<Vec<&str>> {
        self.intent.declared()
    }

    fn has_followed(&self, record: &Volume) -> bool {
        self.followed.iter().any(|own| {
            (&own.service, own.node, &own.directory) == (&record.service, record.node, &record.directory)
        })
    }

    fn findings(&self, decided: &Decision<I::Outcome>, now: Timestamp) -> Vec<Finding> {
        self.intent
            .findings(decided, now)
            .into_iter()
            .chain(self.originals.iter().map(ChangedOriginal::finding))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Availability, NodeSpec};

    use super::*;
    use crate::fixture::{Swarm, db};
    use crate::nodes::{DrainNode, UpdateNode};

    fn unanswered<I>(intent: I) -> Observed<I> {
        let (service, hostname, path) = ("shop_db".into(), "a".into(), "/shop/conf.d".into());
        Observed {
            intent,
            followed: Vec::new(),
            originals: vec![ChangedOriginal { service, hostname, path, is_certain: false }],
        }
    }

    #[test]
    fn an_original_that_cannot_be_checked_stops_a_drain_and_is_named_by_dockers() {
        let swarm = Swarm::with(&[db()]);
        assert_eq!(swarm.needs(&unanswered(DrainNode::new("a"))), ["lost-data:shop_db"]);
        let spec = NodeSpec { availability: Availability::Drain, ..NodeSpec::default() };
        let update = unanswered(UpdateNode { reference: "a".into(), version: 0, spec });
        assert_eq!(
            (swarm.reported(&update), swarm.needs(&update)),
            (vec!["lost-data:shop_db".into()], vec![])
        );
    }
}
