//! Checks of what happens when a program of the host, or the host itself, starts again.

use anyhow::{Context, Result, ensure};
use skep_harness::Load;

use super::{routes, web};
use crate::machine::Machine;
use crate::patience::eventually;
use crate::site::Site;
use crate::variant::Variant;

const REQUESTS_PER_SECOND: u32 = 8;

/// networkd removes the rules and routes that it does not know when it configures a link. No request may
/// fail, and the host keeps its own addresses.
pub(super) fn networkd(site: &Site<'_>) -> Result<String> {
    let (note, failures) = under_load(site, |machine| {
        machine.run(match machine.variant {
            Variant::NetworkManager => {
                "systemctl restart NetworkManager; nm-online --wait-for-startup -t 300"
            }
            _ => "systemctl restart systemd-networkd; /lib/systemd/systemd-networkd-wait-online --any",
        })?;
        machine.run("busybox ping -c 1 -w 30 ::1").map(drop)
    })?;
    ensure!(failures.is_empty(), "{note}: {failures:#?}");
    Ok(note)
}

/// A firewall may reject requests while it writes its rules. Servers without Skep show how many, and Skep's
/// services must not lose more than that explains.
pub(super) fn firewall(site: &Site<'_>) -> Result<String> {
    let restart = |machine: &Machine| {
        machine.variant.firewall_restarts().iter().try_for_each(|script| machine.run(script).map(drop))
    };
    let port = Variant::CONTROL_PORT;
    site.each(|machine| {
        machine.run(&format!("systemd-run --unit control busybox httpd -f -p {port} -h /mnt/web"))
    })?;
    web::deploy(site)?;
    let servers: Vec<_> = site.machines.iter().map(|machine| (machine.address, port).into()).collect();
    servers.iter().try_for_each(|server| eventually(|| site.lab.request(*server, "GET", "/")).map(drop))?;
    let control = Load::start(&site.lab.namespace(), &[servers.as_slice(); 2].concat(), REQUESTS_PER_SECOND);
    let (note, failures) = under_load(site, restart)?;
    let rejected = control.count().1.len();
    site.each(|machine| machine.run("systemctl stop control"))?;
    // Half of the requests pass the firewalls of both hosts. And when a restart removes Skep's rules, each of a
    // target's two clients may lose one request until they are back.
    let restarts = site.manager().variant.firewall_restarts().len();
    let explained = rejected + rejected.div_ceil(2) + restarts * 2 * web::targets(site).len();
    let note = format!("{note}; to the hosts' own web servers {rejected} failed");
    ensure!(failures.len() <= explained, "{note}, which explains only {explained}: {failures:#?}");
    Ok(note)
}

pub(super) fn reboot(site: &Site<'_>) -> Result<()> {
    web::deploy(site)?;
    reboot_all(site)?;
    web::await_traffic(site)?;
    routes::await_answers(site)
}

/// Reads the journal of the boot before, from where the shutdown began.
pub(super) fn shutdown(site: &Site<'_>) -> Result<()> {
    if site.manager().run("[ -e /var/tmp/rebooted ]").is_err() {
        web::deploy(site)?;
        reboot_all(site)?;
    }
    let read = site.each(|machine| {
        let journal = machine.run("journalctl -b -1 -u skep -o cat")?;
        let (_, end) = journal.rsplit_once("Stopping skep.service").context("the unit was not stopped")?;
        let is_clean = !end.contains("ERROR") && end.contains("skep.service: Deactivated successfully");
        ensure!(is_clean, "the journal of {} ends with:{end}", machine.name);
        Ok(())
    });
    read.map(drop)
}

/// One after the other, workers first, as an operator would.
fn reboot_all(site: &Site<'_>) -> Result<()> {
    site.machines.iter().rev().try_for_each(Machine::reboot)?;
    site.manager().run("touch /var/tmp/rebooted").map(drop)
}

/// Disturbs all hosts while a client sends requests. Returns a summary and the requests that failed.
fn under_load(
    site: &Site<'_>,
    disturb: impl Fn(&Machine) -> Result<()> + Sync,
) -> Result<(String, Vec<String>)> {
    web::deploy(site)?;
    web::await_traffic(site).context("before the restart")?;
    let load = Load::start(&site.lab.namespace(), &web::targets(site), REQUESTS_PER_SECOND);
    let go_on = || {
        let enough = load.answered() + 3 * u64::from(REQUESTS_PER_SECOND);
        eventually(|| (load.answered() >= enough).then_some(()).context("requests get no answers"))
    };
    go_on()?;
    site.each(disturb)?;
    web::await_traffic(site)?;
    go_on()?;
    let (answered, failures) = load.count();
    Ok((format!("{} requests failed, {answered} were answered", failures.len()), failures))
}
