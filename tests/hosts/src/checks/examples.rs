//! The examples of the repository.

use anyhow::{Result, ensure};
use serde_json::Value;

use crate::patience::eventually;
use crate::site::Site;

const VOTING_PORT: u16 = 8090;
/// Under emulation, Python takes so long to start that the example's health check times out. A copy of the
/// example asks for the same page with wget, and gives the server time.
const COPY_VOTING: &str = r#"cp -r /mnt/examples/voting /var/tmp/
sed -i 's|test: .*|test: [CMD, wget, -qO-, "http://127.0.0.1/health"]\n      start_period: 10m|' /var/tmp/voting/compose.yml"#;

pub(super) fn hello(site: &Site<'_>) -> Result<()> {
    site.manager().run("skep up /mnt/examples/hello/compose.yml")?;
    let page = site.lab.request((site.manager().address, 8080).into(), "GET", "/")?;
    ensure!(page.contains("Task: hello_web."), "the page is not that of a task: {page}");
    Ok(())
}

pub(super) fn voting(site: &Site<'_>) -> Result<()> {
    let voted = vote(site);
    // It would keep the hosts busy during the other checks.
    let removed = site.manager().run("skep stack rm voting");
    voted.and(removed.map(drop))
}

fn vote(site: &Site<'_>) -> Result<()> {
    let manager = site.manager();
    manager.run(COPY_VOTING)?;
    manager.run("skep up --timeout 800s --name voting /var/tmp/voting/compose.yml")?;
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
