//! Sends the overview to one client.

use std::time::Duration;

use axum::response::Response;
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::context::majority::is_led;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::NodeId;
use skep_rest::Overview;
use skep_runtime::{Latest, Task};

use super::live_findings::LiveFindings;
use super::live_routes::LiveRoutes;
use super::live_usage::LiveUsage;
use super::sent::Sent;

/// Changes are collected for this long. A client that reads slowly gets fewer lines, and nothing piles up.
const ROUND: Duration = Duration::from_millis(250);
/// In a large and busy swarm, the wait is this many times as long as the last round's work.
const REST_FACTOR: u32 = 10;
/// Time between two checks of the leader.
const LEADER_CHECK: Duration = Duration::from_secs(2);

struct Watcher {
    api: Api,
    own: NodeId,
    sent: Sent,
    usage: Option<LiveUsage>,
    routes: Option<LiveRoutes>,
    findings: LiveFindings,
    took: Duration,
    led: Latest<bool>,
    _checking: Task<()>,
}

/// `GET /overview?usage=`. It shows this manager's copy of the state, so it also works while there is no leader. It ends
/// when this node is no longer a manager.
pub async fn follow(
    api: Api,
    daemon_host: Uses<dyn DaemonHost>,
    params: Params,
) -> Result<Response, Refusal> {
    let (own, stop) = (api.managing()?.node, api.shutdown.clone().cancelled_owned());
    let usage = params.flag("usage").then(LiveUsage::default);
    let routes = usage.as_ref().map(|_| LiveRoutes::start(&api));
    let gets_findings = usage.is_some() && api.confined().is_none();
    let findings = LiveFindings::start(&api, gets_findings.then_some(daemon_host)).await;
    let led = Latest::new(true);
    let _checking = api.env.spawn("leader check", check_leader(api.clone(), led.clone()));
    let mut watcher = Watcher {
        api,
        own,
        sent: Sent::default(),
        usage,
        routes,
        findings,
        took: Duration::ZERO,
        led,
        _checking,
    };
    let lines = stream::iter(watcher.changes()).chain(stream::unfold(watcher, Watcher::next));
    Ok(streamed("application/json", lines.take_until(stop).map(|line| json_line(&line))))
}

/// The time until the next round, after one that took so long.
pub(super) fn pause_after(work: Duration) -> Duration {
    ROUND.max(work * REST_FACTOR)
}

async fn check_leader(api: Api, led: Latest<bool>) {
    loop {
        led.set(is_led(&*api.swarm, &api.env).await);
        api.env.sleep(LEADER_CHECK).await;
    }
}

impl Watcher {
    async fn next(mut self) -> Option<(Overview, Self)> {
        loop {
            self.api.env.sleep(pause_after(self.took)).await;
            let changes = self.changes()?;
            if changes != Overview::default() {
                return Some((changes, self));
            }
        }
    }

    fn changes(&mut self) -> Option<Overview> {
        let managing = self.api.managing().ok().filter(|managing| managing.node == self.own)?;
        let (view, began) = (managing.view(), self.api.env.uptime());
        self.sent.failing = self.findings.failing.get();
        let mut changes =
            self.sent.changes(&view, managing.leader.filter(|_| self.led.get()), self.api.env.now());
        changes.usage = self.usage.as_mut().map(|usage| usage.changes(&self.api, &view)).unwrap_or_default();
        changes.routes = self.routes.as_mut().map(LiveRoutes::changes).unwrap_or_default();
        changes.findings = self.findings.changes();
        self.took = self.api.env.uptime().saturating_sub(began);
        Some(changes)
    }
}
