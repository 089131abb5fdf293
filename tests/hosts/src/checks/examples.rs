//! The examples of the repository, as they are.

use anyhow::{Result, ensure};
use serde_json::Value;

use crate::patience::eventually;
use crate::site::Site;

const VOTING_PORT: u16 = 8090;
/// Follows the log until PostgreSQL has made its database. It has no health check for `skep up` to wait for.
const AWAIT_DATABASE: &str =
    "grep -q 'ready to accept connections' <(exec skep service logs -f voting_db 2>&1)
kill $! || true";

pub(super) fn hello(site: &Site<'_>) -> Result<()> {
    site.manager().run("skep up /mnt/examples/hello/compose.yml")?;
    let page = site.lab.request((site.manager().address, 8080).into(), "GET", "/")?;
    ensure!(page.contains("Task: hello_web."), "the page is not that of a task: {page}");
    site.manager().run("skep down hello").map(drop)
}

pub(super) fn voting(site: &Site<'_>) -> Result<()> {
    let voted = vote(site);
    // It would keep the hosts busy during the other checks.
    let removed = site.manager().run("skep stack rm voting");
    voted.and(removed.map(drop))
}

fn vote(site: &Site<'_>) -> Result<()> {
    let manager = site.manager();
    manager.run("skep up --timeout 800s --name voting /mnt/examples/voting/compose.yml")?;
    manager.run(AWAIT_DATABASE)?;
    // With one task, a request to the other host must cross over.
    manager.run("skep service scale voting_front=1")?;
    site.each(|machine| site.lab.request((machine.address, VOTING_PORT).into(), "POST", "/cats"))?;
    let hosts = site.machines.len();
    let counted = site.each(|machine| {
        eventually(|| {
            let page = site.lab.request((machine.address, VOTING_PORT).into(), "GET", "/")?;
            let page: Value = serde_json::from_str(&page)?;
            // The agent of each node has written to the one queue.
            let nodes = page["nodes"].as_object().map_or(0, serde_json::Map::len);
            ensure!(
                page["votes"]["cats"].as_str() == Some(&hosts.to_string()) && nodes == hosts,
                "the page shows {page}"
            );
            Ok(())
        })
    });
    counted.map(drop)
}
