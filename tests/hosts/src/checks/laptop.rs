//! From a laptop to fresh hosts, which have sshd and no Skep.

use std::fs;
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};
use skep_harness::Laptop;

use crate::machine::Machine;
use crate::patience::eventually;
use crate::program::output;
use crate::site::Site;
use crate::supplies::release;

/// Lets root in, and ann, who may use sudo.
const ADMIT: &str = "useradd --create-home ann; echo 'ann ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/ann
for user in root ann; do
  home=$(getent passwd $user | cut -d : -f 6); install -d -o $user $home/.ssh; echo \"$key\" > $home/.ssh/authorized_keys
done
# The image masks the unit that lets users log in after a boot.
rm -f /run/nologin; ln -s /dev/null /etc/tmpfiles.d/systemd-nologin.conf
systemctl enable --now ssh >/dev/null 2>&1";
const HELLO: &str = "{name: hello, services: {web: {image: skep/whoami}}}";
const PROJECT: [(&str, &str); 3] = [
    (
        "compose.yml",
        "{name: shop, services: {web: {build: ., stop_signal: SIGKILL, deploy: {replicas: 2}, x-skep: {http: shop.internal}}}}",
    ),
    (
        "Dockerfile",
        "FROM scratch\nCOPY busybox index.html /\nEXPOSE 80\nCMD [\"/busybox\", \"httpd\", \"-f\"]\n",
    ),
    ("index.html", "hello\n"),
];

/// The two commands give a site. Then the real systemd goes through a failed upgrade, a good one, and reboots.
pub(super) fn manages(site: &Site<'_>) -> Result<String> {
    let laptop = admitted(site)?;
    let run = |line: &str| run_on(&laptop, line);
    run("mkdir shop; cp /bin/busybox shop/; cp bin/skep new")?;
    if let Some(files) = release() {
        output(Command::new("cp").arg("-rL").arg(files).arg(laptop.path("files")))?;
        run("rm bin/skep; SKEP_DOWNLOAD_URL=file://$PWD/files sh files/install.sh --prefix $PWD")?;
        run("cp lib/skep/skep-linux-amd64 new")?;
    }
    run("cp new old; echo >> new")?;
    PROJECT.iter().try_for_each(|(name, text)| fs::write(laptop.path("shop").join(name), text))?;
    let [with_ufw, with_sudo, plain] = [0, 1, 2].map(|index| &site.machines[index].name);

    // One host begins as the README does.
    run(&format!("ssh ann@{with_sudo} 'cat > skep; chmod +x skep' < old"))?;
    run(&format!("echo '{HELLO}' | ssh ann@{with_sudo} sudo ./skep up -"))?;
    let process = || site.machines[1].run("~ann/skep inspect -f '{{.State.Pid}}' $(~ann/skep ps -q)");
    let before = process()?;
    run(&format!("ssh ann@{with_sudo} sudo ./skep system install"))?;
    ensure!(process()? == before, "the installation has restarted a container");

    run(&format!("skep node add ann@{with_sudo} root@{with_ufw} root@{plain}"))?;
    run("cd shop; skep up; skep route ca > ../ca.pem")?;
    answers(site, &laptop)?;

    let containers = || site.each(|machine| machine.run("skep ps -q"));
    let before = containers()?;
    laptop.make_dying_program();
    run("! skep swarm upgrade --binary dying 2> said; cat said; grep -q 'out of order' said")?;
    run("grep -q 'no node was upgraded' said && skep swarm upgrade --binary new")?;
    ensure!(containers()? == before, "the upgrade has replaced containers");

    let boots = || site.each(|machine| machine.run("cat /proc/sys/kernel/random/boot_id"));
    let before = boots()?;
    run("skep node reboot --all")?;
    site.each(Machine::await_boot)?;
    ensure!(boots()?.iter().all(|boot| !before.contains(boot)), "a host has not rebooted");
    answers(site, &laptop)?;
    site.machines[0].run("ufw status | grep -x 'Status: active'")?;
    Ok(String::new())
}

/// A laptop that can log in to all hosts.
pub(super) fn admitted(site: &Site<'_>) -> Result<Laptop> {
    let laptop = Laptop::new(site.lab.namespace());
    let key = fs::read_to_string(laptop.public_key())?;
    site.each(|machine| machine.run(&format!("key='{}'\n{ADMIT}", key.trim())))?;
    for machine in &site.machines {
        laptop.introduce(
            &machine.name,
            machine.address,
            &machine.run("cat /etc/ssh/ssh_host_ed25519_key.pub")?,
        );
    }
    Ok(laptop)
}

/// Runs a line of shell, and shows its output as it comes.
pub(super) fn run_on(laptop: &Laptop, line: &str) -> Result<()> {
    output(laptop.command(&format!("{{ {line}; }} >&2")).stderr(Stdio::inherit())).map(drop)
}

fn answers(site: &Site<'_>, laptop: &Laptop) -> Result<()> {
    site.machines.iter().try_for_each(|machine| {
        let get = format!(
            "curl -sS -m 30 --cacert ca.pem --resolve shop.internal:443:{} https://shop.internal/",
            machine.address
        );
        let page = eventually(|| output(&mut laptop.command(&get)))?;
        ensure!(page == "hello", "{} answers {page:?}", machine.name);
        Ok(())
    })
}
