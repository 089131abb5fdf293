//! Finds an existing link to other nodes.

use nix::errno::Errno;

use super::device::{GROUP, IFNAME};
use super::{Device, Kind};
use crate::host::links::{UP, link_header};
use crate::kernel::netlink::{Message, NetlinkSocket, first_attribute, read_u32, rtm};
use crate::{NetworkError, Result};

/// A link to other nodes that exists in the kernel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ExistingLink {
    pub(crate) index: u32,
    pub(crate) name: &'static str,
    /// None if the link was not created like ours, or is down.
    pub(crate) device: Option<Device>,
}

impl ExistingLink {
    /// Finds the link. Another program's link with the same name does not count.
    pub(crate) fn look(socket: &mut NetlinkSocket, kind: Kind, name: &'static str) -> Result<Option<Self>> {
        let mut message =
            Message::new(rtm::GET_LINK, 0, &link_header(0, 0, 0), format!("find the link {name}"));
        message.text(IFNAME, name);
        let answers = match socket.ask(message) {
            Err(NetworkError::Refused { source: Errno::ENODEV, .. }) => return Ok(None),
            answers => answers?,
        };
        Ok(answers.first().and_then(|body| {
            let attributes = body.get(16..)?;
            let group = first_attribute(attributes, GROUP).and_then(|value| read_u32(value, 0))?;
            // `ifi_flags` of linux/rtnetlink.h.
            let up = read_u32(body, 8)? & UP != 0;
            let device = Device::read(kind, attributes).filter(|_| up);
            (group == kind.group()).then_some(Self { index: read_u32(body, 4)?, name, device })
        }))
    }
}
