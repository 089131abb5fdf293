//! Who is let in on a host. Each host records what was granted, and nothing is granted twice: if it is gone, an operator has revoked it.

use skep_model::Subnet;
use skep_model::protocol::WEB_PORTS;

use super::plan::{Entry, HostPlan, Request, Role};
use crate::hosts::Facts;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Access {
    /// Whether the user becomes a member of the group skep.
    pub(super) admits_user: bool,
    /// The ports of routes that the firewall is to open to all.
    pub(super) web_ports: Vec<u16>,
    /// Those that it opens unless a rule names them. No program on the host can tell yet.
    pub(super) unjudged_ports: Vec<u16>,
    /// What the host is to record.
    pub(super) records: Vec<String>,
    /// For users: what stays closed, and why.
    pub(super) notes: Vec<String>,
}

impl Access {
    pub(super) fn of(host: &Facts, entry: Entry) -> Self {
        let mut access = Self::default();
        if entry == Entry::LooksOn {
            return access;
        }
        if !host.has("root") {
            access.decide_user(host);
        }
        WEB_PORTS.into_iter().for_each(|port| access.decide_port(host, entry, port));
        access
    }

    fn decide_user(&mut self, host: &Facts) {
        if is_user_revoked(host) {
            let user = host.get("user");
            self.notes.push(format!(
                "{user} was removed from the group skep, and stays out. To undo that: usermod -aG skep {user}"
            ));
        } else {
            self.admits_user = !host.has("grouped");
        }
        self.record(host, user_record(host));
    }

    fn decide_port(&mut self, host: &Facts, entry: Entry, port: u16) {
        let record = format!("port:{port}");
        // Such a node was set up by hand, or by a version that kept no records.
        let has_unknown_past = entry == Entry::IsThere && host.has("unit") && !host.has("records");
        let is_unlisted = host.all("unlisted").any(|unlisted| unlisted.parse() == Ok(port));
        if !host.has("firewall") {
            // It is open now, so a firewall that closes it later is the operator's doing.
        } else if has_unknown_past || has_record(host, &record) {
            if is_unlisted {
                self.notes.push(format!("Port {port} stays closed, as it may have been closed on purpose."));
            }
        } else if host.listens_on(port) {
            return self
                .notes
                .push(format!("Port {port} is not opened, because another program listens on it."));
        } else if !host.has("tester") {
            return self.unjudged_ports.push(port);
        } else if is_unlisted {
            self.web_ports.push(port);
        }
        self.record(host, record);
    }

    fn record(&mut self, host: &Facts, record: String) {
        if !has_record(host, &record) {
            self.records.push(record);
        }
    }
}

pub(super) fn is_user_revoked(host: &Facts) -> bool {
    !host.has("root")
        && !host.has("grouped")
        && (host.has("admitted-earlier") || has_record(host, &user_record(host)))
}

fn user_record(host: &Facts) -> String {
    format!("user:{}", host.get("user"))
}

fn has_record(host: &Facts, record: &str) -> bool {
    host.all("granted").any(|granted| granted == record)
}

/// Every manager lets in the clients that the user names. A new one also lets in those that all others still do.
pub(super) fn admit_clients(request: &Request<'_>, hosts: &mut [HostPlan]) -> Result<(), String> {
    let unseen_manager = request.unseen().find(|node| node.manager_status.is_some());
    if let Some(node) = unseen_manager
        && !request.clients.is_empty()
    {
        return Err(format!(
            "--allow-clients: the host of the manager {} was not reached: name it, or demote it if it is lost",
            node.description.hostname
        ));
    }
    let admitted =
        |host: &Facts| Vec::from_iter(host.all("clients").filter_map(|text| text.parse::<Subnet>().ok()));
    let managers = hosts
        .iter()
        .zip(&request.hosts)
        .filter(|(plan, host)| plan.role == Role::Manager && host.has("firewall"));
    let lists = Vec::from_iter(managers.map(|(_, host)| admitted(host)));
    let mut inherited = lists.first().cloned().unwrap_or_default();
    inherited.retain(|client| lists.iter().all(|list| list.contains(client)));
    for (plan, host) in hosts.iter_mut().zip(&request.hosts) {
        if plan.is_manager() && host.has("firewall") {
            plan.clients = [request.clients, &inherited].concat();
            plan.clients.retain(|client| !admitted(host).contains(client));
            plan.clients.sort();
            plan.clients.dedup();
        }
    }
    Ok(())
}

/// Reads an IPv4 address or subnet.
pub(super) fn parse_clients(text: &str) -> Result<Subnet, String> {
    match text.parse().map(Subnet::single).or_else(|_| text.parse()) {
        Ok(subnet) if !subnet.host_bits_set() => Ok(subnet),
        _ => Err("use an IPv4 address, or a subnet such as 198.51.100.0/24".into()),
    }
}
