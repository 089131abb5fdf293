//! A route, and its proxy under systemd.

use anyhow::{Result, ensure};

use crate::patience::eventually;
use crate::site::Site;

const STACK: &str = "services: {web: {image: busybox, command: [busybox, httpd, -f, -h, /web], stop_signal: SIGKILL, \
    volumes: [/mnt/web:/web:ro], x-skep: {http: http://shop.internal}}}";
const PROXY: &str = "pgrep -u nobody -f 'skep prox[y]|exe prox[y]'";

pub(super) fn served(site: &Site<'_>) -> Result<()> {
    let deploy =
        format!("echo '{STACK}' | skep stack deploy --detach=false -c - shop; touch /var/tmp/routed");
    site.manager().run(&deploy)?;
    await_answers(site)?;
    site.each(|machine| {
        let before = machine.run(PROXY)?;
        let after = machine.run(&format!("systemctl restart skep; skep version >/dev/null; {PROXY}"))?;
        ensure!(before == after, "the proxy of {} was {before}, and is {after}", machine.name);
        Ok(())
    })?;
    await_answers(site)
}

/// Waits until each host reaches the route on every host, if it was deployed.
pub(super) fn await_answers(site: &Site<'_>) -> Result<()> {
    if site.manager().run("[ -e /var/tmp/routed ]").is_err() {
        return Ok(());
    }
    for address in site.machines.iter().map(|machine| machine.address) {
        let get = format!(
            "busybox timeout 30 busybox wget -q -O - --header 'Host: shop.internal' http://{address}/"
        );
        site.each(|machine| eventually(|| machine.prints(&get, "hello")))?;
    }
    Ok(())
}
