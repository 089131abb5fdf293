//! Lets an intent count a directory as kept if its new path leads there, as the paths of `releases/1` and `releases/2` do by links.

use std::path::PathBuf;

use skep_model::{Change, Mount, NodeId, Timestamp, Volume};
use skep_store::View;

use crate::{Context, ControlError, Decision, Finding, FindingCode, Intent};

/// An intent, with what a node has seen of the paths that it gives to services.
#[derive(Clone, Debug)]
pub struct Following<I> {
    pub intent: I,
    pub node: NodeId,
    /// The directories with data on that node that are reached under another path, each after the name of its service.
    pub followed: Vec<(String, String)>,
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

impl<I: Intent> Intent for Following<I> {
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
        let is_it = |(service, directory): &(String, String)| {
            *service == record.service && *directory == record.directory
        };
        record.node == self.node && self.followed.iter().any(is_it)
    }

    fn findings(&self, decided: &Decision<I::Outcome>, now: Timestamp) -> Vec<Finding> {
        self.intent.findings(decided, now)
    }
}
