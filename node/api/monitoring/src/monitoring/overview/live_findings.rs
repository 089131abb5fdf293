//! Follows for one client what only the leader knows: failing requests, and the findings of nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::views::routes::{FailingRequests, failing_requests};
use skep_model::{Bearing, Inquiry};
use skep_rest::Finding;
use skep_runtime::{Latest, Task};

const PERIOD: Duration = Duration::from_secs(3);
/// How long the first line waits for the leader.
const FIRST_ANSWER: Duration = Duration::from_secs(1);

pub(super) struct LiveFindings {
    pub(super) failing: Latest<FailingRequests>,
    all: Latest<BTreeMap<String, Finding>>,
    sent: BTreeMap<String, Finding>,
    _asking: Task<()>,
}

impl LiveFindings {
    /// Without a `doctor`, it follows only the requests. While no leader answers, what is known of them stays.
    pub(super) async fn start(api: &Api, doctor: Option<Uses<dyn DaemonHost>>) -> Self {
        let first = api.env.timeout(FIRST_ANSWER, failing_now(api)).await.ok().flatten();
        let (failing, all) = (Latest::new(first.unwrap_or_default()), Latest::new(BTreeMap::new()));
        let (own, latest_failing, latest) = (api.clone(), failing.clone(), all.clone());
        let asking = async move {
            loop {
                if let Some(doctor) = &doctor {
                    let found = doctor.doctor(Inquiry::Routine).await.unwrap_or_default().findings;
                    let incidents = found.into_iter().filter(|finding| finding.bearing == Bearing::Incident);
                    latest.set(incidents.map(|finding| (finding.key(), finding.into())).collect());
                }
                own.env.sleep(PERIOD).await;
                if let Some(failing) = failing_now(&own).await {
                    latest_failing.set(failing);
                }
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

async fn failing_now(api: &Api) -> Option<FailingRequests> {
    let view = api.managing().ok()?.view();
    failing_requests(&*api.swarm, &view, api.env.now()).await
}
