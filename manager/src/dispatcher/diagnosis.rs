//! Collects what nodes measure about themselves and the paths to others, for `skep doctor`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_identity::valid_until;
use skep_model::protocol::IMAGE_PORT;
use skep_model::{Checkup, Diagnosis, NodeId, NodeReport, PathReport, SessionId, Timestamp};
use skep_plan::alerts::Survey;
use skep_store::{StoreWriter, View};

use super::{DispatchError, Dispatcher};
use crate::doctor::{Answer, Evidence, judge, overlaps, recalled, surveyed};

impl Dispatcher {
    /// Accepts a node's measurements: the answer to the checkup with this id, or its own background report
    /// (0). `certificate_ends` is when the node's certificate expires.
    ///
    /// # Errors
    /// If this is not the node's current session.
    pub fn diagnosed(
        &self,
        node: NodeId,
        session: SessionId,
        (checkup, report): (u64, NodeReport),
        certificate_ends: Timestamp,
    ) -> Result<(), DispatchError> {
        if !self.sessions.is_open(node, session) {
            return Err(DispatchError::NoSession(session));
        }
        if checkup == 0 {
            for path in self.checkups.noted(node, report.paths) {
                log(node, &path);
            }
            return Ok(());
        }
        self.checkups.answered(node, checkup, Answer { report, at: self.env.now(), certificate_ends });
        Ok(())
    }

    /// Asks all nodes to check themselves and the paths between them, and returns the problems found. Takes
    /// at most [`skep_model::limits::DOCTOR_DEADLINE`], after earlier requests have finished.
    pub async fn doctor(&self, repair: bool) -> Diagnosis {
        let began = self.env.uptime();
        let view = self.writer.view();
        self.checkups.retain(|node| view.node(node).is_some());
        let connected = self.sessions.nodes();
        let checkup = Checkup {
            id: 0,
            repair,
            managers: view.manager_addresses().into_iter().chain(self.exchange_addresses()).collect(),
            routine: false,
            has_routes: view.has_routes(),
        };
        let answers = self.checkups.ask(&self.env, &connected, checkup).await;
        // Use the current state for the result, because a node may have been removed in the meantime.
        let view = self.writer.view();
        judge(&self.evidence(&view, connected, answers), self.env.uptime() - began)
    }

    /// Where nodes take images and volumes from each other. Nothing else tries that port before it is needed.
    fn exchange_addresses(&self) -> Vec<String> {
        // All nodes connect to each of them.
        const TRIED_MAX: usize = 16;
        self.with_images(|images, now| {
            let addresses = now.connected.iter().filter_map(|node| images.address(*node, now));
            addresses.filter(|address| address.ends_with(&format!(":{IMAGE_PORT}"))).take(TRIED_MAX).collect()
        })
    }

    /// Like [`Self::doctor`], with a routine checkup.
    pub(crate) async fn survey(&self) -> Survey {
        let connected = self.sessions.nodes();
        let checkup = Checkup { routine: true, ..Checkup::default() };
        let mut answers = self.checkups.ask(&self.env, &connected, checkup).await;
        self.checkups.add_notable_paths(&mut answers);
        surveyed(&self.evidence(&self.writer.view(), connected, answers))
    }

    /// The findings of a recent survey. However many ask, they cause no more surveys than alerts do.
    pub(crate) async fn routine_findings(&self) -> Diagnosis {
        let mut last = self.routine.lock().await;
        if let Some((at, diagnosis)) = &*last
            && self.env.uptime() < *at + crate::alerts::survey_pause(&self.writer.view())
        {
            return diagnosis.clone();
        }
        let diagnosis = Diagnosis { findings: self.survey().await.findings, ..Diagnosis::default() };
        *last = Some((self.env.uptime(), diagnosis.clone()));
        diagnosis
    }

    /// Writes only while this manager leads.
    pub(crate) fn writer(&self) -> &StoreWriter {
        &self.writer
    }

    /// Problems on the paths between connected nodes, from the nodes' own background measurements.
    pub fn recall(&self) -> Diagnosis {
        let view = self.writer.view();
        let connected = self.sessions.nodes();
        let answers = self.checkups.known(&connected);
        recalled(&self.evidence(&view, connected, answers))
    }

    /// The networks that overlap addresses or routes of nodes.
    pub fn overlaps(&self) -> Diagnosis {
        Diagnosis {
            checks: 1,
            findings: overlaps(&self.writer.view(), self.env.now()),
            ..Diagnosis::default()
        }
    }

    fn evidence<'a>(
        &self,
        view: &'a View,
        connected: BTreeSet<NodeId>,
        answers: BTreeMap<NodeId, Arc<Answer>>,
    ) -> Evidence<'a> {
        let root = view.cluster().map(|cluster| cluster.root_ca.certificate_pem.clone());
        let root_ends = root.and_then(|root| valid_until(&root).ok());
        Evidence { view, now: self.env.now(), root_ends, connected, answers, proxies: self.proxy_status() }
    }
}

fn log(node: NodeId, path: &PathReport) {
    let PathReport { peer, mtu, link_mtu, .. } = path;
    if path.is_sound() && path.loss().is_none() {
        tracing::info!(from = %node, to = %peer, "packets between two nodes pass normally again");
    } else if path.is_silent() {
        tracing::warn!(from = %node, to = %peer, "no packets pass between two nodes: run \"skep doctor\" to see why");
    } else {
        tracing::warn!(from = %node, to = %peer, mtu, link_mtu, "not all packets pass between two nodes: run \"skep doctor\" to see why");
    }
}
