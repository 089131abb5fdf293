//! Follows for one client what only the leader knows: failing requests, and the findings of nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_model::{Bearing, Inquiry};
use skep_rest::Finding;
use skep_runtime::{Latest, Task};

use crate::context::api::Api;
use crate::context::uses::Uses;
use crate::host::daemon::DaemonHost;
use crate::views::routes::{FailingRequests, failing_requests};

const PERIOD: Duration = Duration::from_secs(3);

pub(super) struct LiveFindings {
    pub(super) failing: Latest<FailingRequests>,
    all: Latest<BTreeMap<String, Finding>>,
    sent: BTreeMap<String, Finding>,
    _asking: Task<()>,
}

impl LiveFindings {
    /// Without a `doctor`, it follows only the requests. Those are known when it returns, so that the first line is right.
    pub(super) async fn start(api: &Api, doctor: Option<Uses<dyn DaemonHost>>) -> Self {
        let (failing, all) = (Latest::new(failing_now(api).await), Latest::new(BTreeMap::new()));
        let (own, latest_failing, latest) = (api.clone(), failing.clone(), all.clone());
        let asking = async move {
            loop {
                if let Some(doctor) = &doctor {
                    let found = doctor.doctor(Inquiry::Routine).await.unwrap_or_default().findings;
                    let incidents = found.into_iter().filter(|finding| finding.bearing == Bearing::Incident);
                    latest.set(incidents.map(|finding| (finding.key(), finding.into())).collect());
                }
                own.env.sleep(PERIOD).await;
                latest_failing.set(failing_now(&own).await);
            }
        };
        Self { failing, all, sent: BTreeMap::new(), _asking: api.env.spawn("findings", asking) }
    }

    /// What the client does not know yet.
    pub(super) fn changes(&mut self) -> BTreeMap<String, Option<Finding>> {
        let before = std::mem::replace(&mut self.sent, self.all.get());
        super::sent::difference(&before, &self.sent).collect()
    }
}

async fn failing_now(api: &Api) -> FailingRequests {
    match api.managing().map(|managing| managing.view()) {
        Ok(view) => failing_requests(&*api.swarm, &api.env, &view).await,
        Err(_) => FailingRequests::new(),
    }
}
