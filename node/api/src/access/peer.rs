//! Who is at the other end of a connection.

use std::fs;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use axum::http::HeaderMap;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_manager::access::Caller;
use skep_model::Rights;

use super::Session;

#[derive(Debug)]
pub(crate) enum Peer {
    /// Whoever can open the socket has all rights. The name is looked up when it is first needed.
    Socket { uid: u32, pid: Option<i32>, name: OnceLock<String> },
    /// So has whoever has a certificate of the operator's CA.
    Certified { name: String, address: IpAddr },
    /// On the managers' port.
    Port(Arc<Session>),
}

impl Peer {
    pub(super) fn is_remote(&self) -> bool {
        !matches!(self, Self::Socket { .. })
    }

    pub(super) async fn caller(&self, api: &Api, headers: &HeaderMap) -> Result<Caller, Refusal> {
        let root = |name, source| Ok(Caller { name, source, credential: None, rights: Rights::ROOT });
        match self {
            Self::Socket { uid, pid, name } => {
                let name = name.get_or_init(|| format!("{}@{}", local_user(*uid, *pid), api.hostname));
                root(name.clone(), "socket".into())
            }
            Self::Certified { name, address } => root(format!("CN={name}"), address.to_string()),
            Self::Port(session) => session.caller(api, headers).await,
        }
    }
}

/// Behind root, the user who has logged in and used sudo. The kernel keeps that id for its own audit.
fn local_user(uid: u32, pid: Option<i32>) -> String {
    let login =
        pid.filter(|_| uid == 0).and_then(|pid| fs::read_to_string(format!("/proc/{pid}/loginuid")).ok());
    let uid = login.and_then(|text| text.parse().ok()).filter(|login| *login != u32::MAX).unwrap_or(uid);
    // The C library would load other libraries for this, which a static program must not do.
    name_in(&fs::read_to_string("/etc/passwd").unwrap_or_default(), uid)
}

fn name_in(passwd: &str, uid: u32) -> String {
    let line = passwd.lines().find(|line| line.split(':').nth(2).is_some_and(|id| id.parse() == Ok(uid)));
    line.and_then(|line| line.split(':').next()).map_or_else(|| format!("uid{uid}"), str::to_owned)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_user_without_a_name_is_shown_by_number() {
        let passwd = "root:x:0:0::/root:/bin/sh\nann:x:1000:0::/home/ann:/bin/sh\n";
        assert_eq!([1000, 7].map(|uid| super::name_in(passwd, uid)), ["ann", "uid7"]);
    }
}
