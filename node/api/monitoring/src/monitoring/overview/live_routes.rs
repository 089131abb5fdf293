//! Follows the state and the figures of routes for one client.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_api_base::context::api::Api;
use skep_api_base::views::routes;
use skep_rest::RouteStatus;
use skep_runtime::{Latest, Task};

const PERIOD: Duration = Duration::from_secs(2);

pub(super) struct LiveRoutes {
    now: Latest<BTreeMap<String, RouteStatus>>,
    sent: BTreeMap<String, RouteStatus>,
    _asking: Task<()>,
}

impl LiveRoutes {
    pub(super) fn start(api: &Api) -> Self {
        let now = Latest::new(BTreeMap::new());
        let (own, latest) = (api.clone(), now.clone());
        let asking = async move {
            while let Ok(view) = own.managing().map(|managing| managing.view()) {
                latest.set(
                    routes::all(&own, &view)
                        .await
                        .into_iter()
                        .map(|route| (route.url.clone(), route))
                        .collect(),
                );
                own.env.sleep(PERIOD).await;
            }
        };
        Self { now, sent: BTreeMap::new(), _asking: api.env.spawn("routes", asking) }
    }

    /// What the client does not know yet.
    pub(super) fn changes(&mut self) -> BTreeMap<String, Option<RouteStatus>> {
        let before = std::mem::replace(&mut self.sent, self.now.get());
        super::sent::difference(&before, &self.sent).collect()
    }
}
