//! Lists the tables and base chains of all firewalls on this host.

use super::encoding::{DUMP_CHAINS, DUMP_RULES, GET_TABLE, SUBSYSTEM};
use crate::Result;
use crate::host::LINK_GROUP;
use crate::kernel::netlink::{Message, NetlinkSocket, attributes, first_attribute, text};

/// A base chain of any program's table for IP packets: the kernel sends packets through it by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BaseChain {
    /// `ip`, `ip6` or `inet`.
    pub(crate) family: &'static str,
    pub(crate) table: String,
    pub(crate) name: String,
    /// The hook that determines which packets pass it: a number of `enum nf_inet_hooks`.
    pub(crate) hook: u32,
    /// Whether it drops packets that none of its rules decides on.
    pub(crate) drops: bool,
}

/// All base chains in the socket's network namespace.
pub(crate) fn base_chains(socket: &mut NetlinkSocket) -> Result<Vec<BaseChain>> {
    // Family 0 means all families.
    let message = Message::new(DUMP_CHAINS | (SUBSYSTEM << 8), 0, &[0; 4], "list the firewall's chains");
    Ok(socket.dump(message)?.iter().filter_map(|body| read(body)).collect())
}

/// The names of all tables in the socket's network namespace, including empty ones.
pub(crate) fn table_names(socket: &mut NetlinkSocket) -> Result<Vec<String>> {
    let message = Message::new(GET_TABLE | (SUBSYSTEM << 8), 0, &[0; 4], "list the firewall's tables");
    let name = |body: &Vec<u8>| first_attribute(body.get(4..)?, 1).map(text);
    Ok(socket.dump(message)?.iter().filter_map(name).collect())
}

/// Whether a rule in the chain's table compares with the name or the group of our links.
pub(crate) fn names_our_links(socket: &mut NetlinkSocket, chain: &BaseChain) -> Result<bool> {
    let mut message = Message::new(DUMP_RULES | (SUBSYSTEM << 8), 0, &[0; 4], "list the firewall's rules");
    message.text(1, &chain.table);
    let is_ours = |(_, expression): (u16, &[u8])| {
        // NFTA_DATA_VALUE in NFTA_CMP_DATA in NFTA_EXPR_DATA.
        let value = [2, 3, 1].into_iter().try_fold(expression, first_attribute);
        value.is_some_and(|value| value == b"sk" || value == LINK_GROUP.to_ne_bytes())
    };
    let expressions = |body: &Vec<u8>| {
        body.get(4..)
            .and_then(|rest| first_attribute(rest, 4))
            .is_some_and(|list| attributes(list).any(is_ours))
    };
    Ok(socket.dump(message)?.iter().any(expressions))
}

fn read(body: &[u8]) -> Option<BaseChain> {
    // NFPROTO_INET, NFPROTO_IPV4, NFPROTO_IPV6 of linux/netfilter.h.
    let family = match *body.first()? {
        1 => "inet",
        2 => "ip",
        10 => "ip6",
        _ => return None,
    };
    let attributes = body.get(4..)?;
    let number = |value: &[u8]| value.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
    let hook = first_attribute(first_attribute(attributes, 4)?, 1).and_then(number)?;
    Some(BaseChain {
        family,
        table: first_attribute(attributes, 1).map(text)?,
        name: first_attribute(attributes, 3).map(text)?,
        hook,
        // NF_DROP.
        drops: first_attribute(attributes, 5).and_then(number) == Some(0),
    })
}
