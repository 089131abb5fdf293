//! Transactions that change an nft table.

use nix::errno::Errno;

use super::encoding::{GET_TABLE, RULE_HASH, SUBSYSTEM};
use super::{Contents, Element, Expression, Set, Table};
use crate::kernel::family::Family;
use crate::kernel::netlink::{Message, NetlinkSocket};
use crate::{NetworkError, Result};

const NEW_TABLE: u16 = 0;
const DELETE_TABLE: u16 = 2;
const NEW_CHAIN: u16 = 3;
const DELETE_CHAIN: u16 = 5;
const NEW_RULE: u16 = 6;
const DELETE_RULE: u16 = 8;
const NEW_SET: u16 = 9;
const NEW_ELEMENTS: u16 = 12;
const DELETE_ELEMENTS: u16 = 14;
const CREATE: u16 = 0x400;
const APPEND: u16 = 0x800;
/// The length of an attribute has 16 bits, so long lists of elements are split.
const ELEMENTS_PER_MESSAGE: usize = 400;

/// The hook that a base chain is attached to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Hook {
    /// `filter` or `nat`.
    pub(crate) kind: &'static str,
    /// `NF_INET_*`: 0 prerouting, 1 input, 2 forward, 3 output, 4 postrouting.
    pub(crate) number: u32,
    pub(crate) priority: i32,
}

/// Changes to one table that are applied all together or not at all.
#[derive(Debug)]
pub(crate) struct Batch {
    table: Table,
    messages: Vec<Message>,
    /// The content that the changes would give an empty table, if it is recorded.
    contents: Option<Contents>,
}

impl Batch {
    pub(crate) fn new(table: Table) -> Self {
        Self { table, messages: Vec::new(), contents: None }
    }

    /// A batch that also records the content that its changes would give an empty table.
    pub(crate) fn recording(table: Table) -> Self {
        Self { contents: Some(Contents::default()), ..Self::new(table) }
    }

    /// The table's family.
    pub(crate) fn family(&self) -> Family {
        self.table.family
    }

    /// The recorded content; see [`Self::recording`].
    pub(crate) fn into_contents(self) -> Contents {
        self.contents.unwrap_or_default()
    }

    #[cfg(test)]
    pub(crate) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    fn message(&mut self, kind: u16, flags: u16, action: String) -> &mut Message {
        let mut message = Message::new(kind | (SUBSYSTEM << 8), flags, &self.table.header(), action);
        message.text(1, self.table.name);
        let at = self.messages.len();
        self.messages.push(message);
        &mut self.messages[at]
    }

    /// Creates the table unless it exists.
    pub(crate) fn table(&mut self) {
        self.message(NEW_TABLE, CREATE, "make the nft table".into());
    }

    /// Deletes the table with all its content.
    pub(crate) fn delete_table(&mut self) {
        self.message(DELETE_TABLE, 0, "delete the nft table".into());
    }

    /// Creates a chain unless it exists.
    pub(crate) fn chain(&mut self, name: &str, hook: Option<Hook>) {
        let message = self.message(NEW_CHAIN, CREATE, format!("make the nft chain {name}"));
        message.text(3, name);
        if let Some(contents) = &mut self.contents {
            contents.chains.entry(name.to_owned()).or_default().hook =
                hook.map(|hook| (hook.number, hook.priority));
        }
        let Some(message) = self.messages.last_mut() else { return };
        if let Some(hook) = hook {
            message.nest(4, |inner| {
                inner.be32(1, hook.number).be32(2, hook.priority.cast_unsigned());
            });
            message.be32(5, 1).text(7, hook.kind);
        }
    }

    /// Deletes a chain that has no rules and that no rule or element refers to.
    pub(crate) fn delete_chain(&mut self, name: &str) {
        if let Some(contents) = &mut self.contents {
            contents.chains.remove(name);
        }
        self.message(DELETE_CHAIN, 0, format!("delete the nft chain {name}")).text(3, name);
    }

    /// Deletes all rules of a chain.
    pub(crate) fn flush_chain(&mut self, name: &str) {
        if let Some(chain) = self.contents.as_mut().and_then(|contents| contents.chains.get_mut(name)) {
            chain.rules.clear();
        }
        self.message(DELETE_RULE, 0, format!("empty the nft chain {name}")).text(2, name);
    }

    /// Appends a rule. Its user data is a hash of the rule's content. The kernel does not change rules, so a
    /// rule with the same hash is the same rule, and the audit does not have to read its details.
    pub(crate) fn rule(&mut self, chain: &str, expressions: &[Expression]) {
        let family = self.family();
        let message = self.message(NEW_RULE, CREATE | APPEND, format!("add an nft rule to {chain}"));
        let before = message.body.len();
        message.text(2, chain).nest(4, |list| {
            for expression in expressions {
                expression.encode(family, list);
            }
        });
        let mark = mark(message.body.get(before..).unwrap_or_default());
        // The length includes the terminating zero byte.
        let length = u8::try_from(mark.len() + 1).unwrap_or(u8::MAX);
        message.bytes(7, &[&[RULE_HASH, length], mark.as_bytes(), &[0]].concat());
        if let Some(contents) = &mut self.contents {
            contents.chains.entry(chain.to_owned()).or_default().rules.push(mark);
        }
    }

    /// Creates a set unless an identical one exists.
    pub(crate) fn set(&mut self, set: &Set) {
        let family = self.family();
        let message = self.message(NEW_SET, CREATE, format!("make the nft set {}", set.name));
        set.encode(family, message);
        if let Some(contents) = &mut self.contents {
            contents.sets.entry(set.name.to_owned()).or_default();
        }
    }

    /// Adds elements; existing ones are kept.
    pub(crate) fn add(&mut self, set: &Set, elements: &[Element]) {
        if let Some(contents) = &mut self.contents {
            contents.sets.entry(set.name.to_owned()).or_default().extend(elements.iter().cloned());
        }
        for chunk in elements.chunks(ELEMENTS_PER_MESSAGE) {
            let action = format!("add to the nft set {}", set.name);
            let message = self.message(NEW_ELEMENTS, CREATE, action);
            message.text(2, set.name);
            encode_elements(message, chunk);
        }
    }

    /// Removes elements, which must exist.
    pub(crate) fn remove(&mut self, set: &Set, elements: &[Element]) {
        if let Some(there) = self.contents.as_mut().and_then(|contents| contents.sets.get_mut(set.name)) {
            elements.iter().for_each(|element| {
                there.remove(element);
            });
        }
        for chunk in elements.chunks(ELEMENTS_PER_MESSAGE) {
            let action = format!("remove from the nft set {}", set.name);
            let message = self.message(DELETE_ELEMENTS, 0, action);
            message.text(2, set.name);
            encode_elements(message, chunk);
        }
    }

    /// Applies the changes.
    pub(crate) fn commit(self, socket: &mut NetlinkSocket) -> Result<()> {
        Self::commit_all([self], socket)
    }

    /// Applies the changes to several tables, all together or not at all.
    pub(crate) fn commit_all(
        batches: impl IntoIterator<Item = Self>,
        socket: &mut NetlinkSocket,
    ) -> Result<()> {
        let changes: Vec<_> = batches.into_iter().flat_map(|batch| batch.messages).collect();
        if changes.is_empty() {
            return Ok(());
        }
        // The resource field of the messages that begin and end a transaction contains the subsystem.
        let edge = [0, 0, 0, SUBSYSTEM as u8];
        let mut messages = Vec::with_capacity(changes.len() + 2);
        messages.push(Message::new(16, 0, &edge, "begin an nft transaction"));
        messages.extend(changes);
        let last = messages.len() - 1;
        messages.push(Message::new(17, 0, &edge, "commit an nft transaction"));
        socket.batch(&messages, last)
    }
}

/// A 64-bit FNV-1a hash as 16 hexadecimal digits.
fn mark(rule: &[u8]) -> String {
    let hash = rule.iter().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    });
    format!("skep-{hash:016x}")
}

fn encode_elements(message: &mut Message, elements: &[Element]) {
    message.nest(3, |list| {
        for element in elements {
            element.encode(list);
        }
    });
}

/// Whether the table exists in the kernel.
pub(crate) fn table_there(socket: &mut NetlinkSocket, table: Table) -> Result<bool> {
    let mut message =
        Message::new(GET_TABLE | (SUBSYSTEM << 8), 0, &table.header(), "look for the nft table");
    message.text(1, table.name);
    match socket.ask(message) {
        Ok(_) => Ok(true),
        Err(NetworkError::Refused { source: Errno::ENOENT, .. }) => Ok(false),
        Err(error) => Err(error),
    }
}
