//! What a host has besides its system and Skep.

/// A kind of host. The programs of all kinds are installed in each system, but do not start by themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Variant {
    Plain,
    Ufw,
    /// As a server is rented.
    UfwOnlySsh,
    Firewalld,
    /// With a container that has a published port.
    Docker,
    /// As Raspberry Pi OS boots.
    NoMemoryController,
}

// Operators open the ports of docs/networks.md and docs/routes.md, and do nothing else. 8071 is `CONTROL_PORT`.
const UFW: &str = "ufw allow proto tcp from 10.98.0.0/24 to any port 2377,7946
ufw allow proto udp from 10.98.0.0/24 to any port 4789,4790
ufw allow 80,443,8071/tcp
ufw --force enable
systemctl enable --now ufw";
const FIREWALLD: &str = "systemctl enable --now firewalld
firewall-cmd --permanent --add-port={80,443,2377,7946,8071}/tcp --add-port={4789,4790}/udp
firewall-cmd --reload";
const DOCKER: &str = "systemctl enable --now docker
tar -C / -c --transform s,usr/,, usr/bin/busybox | docker import - busybox
docker run -d --restart always --stop-signal KILL -p 8070:80 -v /mnt/web:/web:ro busybox busybox httpd -f -h /web
iptables -S FORWARD | grep -x -- '-P FORWARD DROP'";

impl Variant {
    /// The port of Docker's container.
    pub(crate) const DOCKER_PORT: u16 = 8070;

    /// The port of a web server outside any container, which shows what a firewall itself drops.
    pub(crate) const CONTROL_PORT: u16 = 8071;

    pub(crate) fn kernel_arguments(self) -> &'static str {
        if self == Self::NoMemoryController { "cgroup_disable=memory" } else { "" }
    }

    /// The script that turns a new host into this kind, before Skep is installed.
    pub(crate) fn setup(self) -> &'static str {
        match self {
            Self::Plain => "grep -w memory /sys/fs/cgroup/cgroup.controllers",
            Self::NoMemoryController => "! grep -w memory /sys/fs/cgroup/cgroup.controllers",
            Self::Ufw => UFW,
            Self::UfwOnlySsh => "ufw allow 22/tcp; ufw --force enable; systemctl enable --now ufw",
            Self::Firewalld => FIREWALLD,
            Self::Docker => DOCKER,
        }
    }

    /// The scripts that make the host's firewall write its rules again.
    pub(crate) fn firewall_restarts(self) -> &'static [&'static str] {
        match self {
            // Each reload of nftables.service begins with this.
            Self::Plain | Self::NoMemoryController => &["nft flush ruleset"],
            Self::Ufw | Self::UfwOnlySsh => &["ufw reload", "systemctl restart ufw"],
            Self::Firewalld => {
                &["firewall-cmd --reload", "systemctl restart firewalld; firewall-cmd --state"]
            }
            Self::Docker => &["systemctl restart docker"],
        }
    }
}
