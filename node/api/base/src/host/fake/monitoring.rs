//! What the fake node measures: always one byte of memory.

use std::collections::BTreeMap;

use skep_macros::boxed_async;
use skep_manager::{Delays, RaftMetrics};
use skep_model::Traffic;
use skep_rest::{Load, UsageHistory};
use skep_usage::{Counters, Reading, Subject, Window};

use super::node::FakeHost;
use crate::host::error::HostError;
use crate::host::monitoring::MonitoringHost;

#[boxed_async]
impl MonitoringHost for FakeHost {
    async fn reading(&self) -> Reading {
        Reading { node: Counters { memory_bytes: 1, ..Counters::default() }, ..Reading::default() }
    }

    async fn history(&self, _subject: Subject, window: Window) -> Result<UsageHistory, HostError> {
        let mut history = window.empty();
        history.points.fill(Some(Load { memory: 1.0, ..Load::default() }));
        Ok(history)
    }

    fn manager_figures(&self) -> Option<(RaftMetrics, Option<Delays>)> {
        None
    }

    fn route_traffic(&self) -> BTreeMap<String, Traffic> {
        BTreeMap::new()
    }
}
