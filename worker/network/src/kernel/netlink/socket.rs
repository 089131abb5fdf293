//! A netlink socket that sends batches of requests and reads the answers.

use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use nix::errno::Errno;
use nix::sys::socket::{
    AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType, bind, getsockname, recv, send,
    setsockopt, socket, sockopt,
};
use socket2::{SockFilter, SockRef};

use super::{Message, Received};
use crate::{NetworkError, Result};

/// `NLM_F_*` of linux/netlink.h.
const REQUEST: u16 = 1;
const ACKNOWLEDGE: u16 = 4;
const DUMP: u16 = 0x300;
/// Message types that all families share.
const ERROR: u16 = 2;
const DONE: u16 = 3;
/// Size of the socket's buffers. A batch for a thousand services is below 2 MiB.
const BUFFER_BYTES: usize = 64 << 20;
/// The same for announcements. If more are waiting, the reader only learns that some were lost.
const ANNOUNCEMENT_BYTES: usize = 2 << 20;
/// Largest read. The kernel never returns more of a dump at once.
const READ_BYTES: usize = 64 << 10;

/// A netlink socket. It stays in the network namespace of the thread that opened it.
#[derive(Debug)]
pub(crate) struct NetlinkSocket {
    fd: OwnedFd,
    sequence: u32,
    read: Vec<u8>,
}

/// The answers to a batch.
#[derive(Debug, Default)]
struct BatchReplies {
    errors: Vec<(u32, Errno)>,
    acknowledged: u32,
    payloads: Vec<Vec<u8>>,
}

impl NetlinkSocket {
    /// A socket for links, addresses and routes.
    pub(crate) fn route() -> Result<Self> {
        Self::open(SockProtocol::NetlinkRoute)
    }

    /// A socket for nftables and connection tracking.
    pub(crate) fn netfilter() -> Result<Self> {
        Self::open(SockProtocol::NetlinkNetFilter)
    }

    /// A socket for the kernel's WireGuard.
    pub(crate) fn generic() -> Result<Self> {
        Self::open(SockProtocol::NetlinkGeneric)
    }

    /// A socket for queries about other sockets.
    pub(crate) fn diagnosis() -> Result<Self> {
        Self::open(SockProtocol::NetlinkSockDiag)
    }

    fn open(protocol: SockProtocol) -> Result<Self> {
        let fd = socket(AddressFamily::Netlink, SockType::Raw, SockFlag::SOCK_CLOEXEC, protocol)
            .map_err(|source| NetworkError::Netlink { action: "open a socket", source })?;
        // Setting these sizes needs privileges. If it fails the default sizes remain, which are enough for
        // small batches.
        let _ = setsockopt(&fd, sockopt::SndBufForce, &BUFFER_BYTES);
        let _ = setsockopt(&fd, sockopt::RcvBufForce, &BUFFER_BYTES);
        Ok(Self { fd, sequence: 0, read: vec![0; READ_BYTES] })
    }

    /// The number by which the kernel names this socket in announcements of its changes. It has one after its first
    /// request.
    pub(crate) fn port(&self) -> Result<u32> {
        let address = getsockname::<NetlinkAddr>(self.fd.as_raw_fd());
        Ok(address
            .map_err(|source| NetworkError::Netlink { action: "read a socket's address", source })?
            .pid())
    }

    /// Receives the announcements of these groups (1 to 32) from now on, except for changes that were made through the
    /// socket with the port `own`.
    pub(crate) fn subscribe(&self, groups: &[u32], own: u32) -> Result<()> {
        let failure = |source| NetworkError::Netlink { action: "listen for changes", source };
        // Classic BPF, which reads in network byte order: load the sender; if it is `own`, keep nothing, else all.
        let filter = [
            SockFilter::new(0x20, 0, 0, 12),
            SockFilter::new(0x15, 0, 1, own.to_be()),
            SockFilter::new(0x06, 0, 0, 0),
            SockFilter::new(0x06, 0, 0, u32::MAX),
        ];
        SockRef::from(&self.fd).attach_filter(&filter).map_err(|_| failure(Errno::last()))?;
        let _ = setsockopt(&self.fd, sockopt::RcvBufForce, &ANNOUNCEMENT_BYTES);
        let mask = groups.iter().fold(0, |mask, group| mask | 1 << (group - 1));
        bind(self.fd.as_raw_fd(), &NetlinkAddr::new(0, mask)).map_err(failure)
    }

    /// Passes the waiting announcements to `read`. Returns false if some were lost.
    pub(crate) fn announcements(&mut self, mut read: impl FnMut(&Received<'_>)) -> bool {
        let mut complete = true;
        loop {
            match self.receive(MsgFlags::MSG_DONTWAIT) {
                Ok(length) => Received::all(&self.read[..length]).for_each(|message| read(&message)),
                Err(NetworkError::Netlink { source: Errno::ENOBUFS, .. }) => complete = false,
                Err(_) => return complete,
            }
        }
    }

    /// Sends the messages, which the kernel processes independently and in order; returns one result per
    /// message.
    pub(crate) fn each(&mut self, messages: &[Message]) -> Result<Vec<std::result::Result<(), Errno>>> {
        let first = self.sequence + 1;
        let answers = self.exchange(messages, |_| ACKNOWLEDGE)?;
        let mut results = vec![Ok(()); messages.len()];
        for (sequence, errno) in answers.errors {
            if let Some(result) = results.get_mut(sequence.wrapping_sub(first) as usize) {
                *result = Err(errno);
            }
        }
        Ok(results)
    }

    /// Sends the messages, which are processed in order. Returns the first error that is not in `tolerated`.
    pub(crate) fn all(&mut self, messages: &[Message], tolerated: &[Errno]) -> Result<()> {
        let results = self.each(messages)?;
        for (message, result) in messages.iter().zip(results) {
            if let Err(source) = result
                && !tolerated.contains(&source)
            {
                return Err(NetworkError::Refused { action: message.action.clone(), source });
            }
        }
        Ok(())
    }

    /// Sends a batch, which is applied as a whole. The message at index `acknowledged` is acknowledged by the
    /// kernel. Fails if any message fails.
    pub(crate) fn batch(&mut self, messages: &[Message], acknowledged: usize) -> Result<()> {
        let first = self.sequence + 1;
        let answers = self.exchange(messages, |at| if at == acknowledged { ACKNOWLEDGE } else { 0 })?;
        let refused = answers.errors.first().and_then(|(sequence, source)| {
            let message = messages.get(sequence.wrapping_sub(first) as usize)?;
            Some(NetworkError::Refused { action: message.action.clone(), source: *source })
        });
        match refused {
            Some(error) => Err(error),
            None if answers.acknowledged == 0 => {
                Err(NetworkError::Netlink { action: "commit a batch", source: Errno::ENODATA })
            }
            None => Ok(()),
        }
    }

    /// Sends a request and returns the bodies of the answers.
    pub(crate) fn ask(&mut self, message: Message) -> Result<Vec<Vec<u8>>> {
        let answers = self.exchange(std::slice::from_ref(&message), |_| ACKNOWLEDGE)?;
        match answers.errors.first() {
            Some((_, source)) => Err(NetworkError::Refused { action: message.action, source: *source }),
            None => Ok(answers.payloads),
        }
    }

    /// Lists all objects of a kind.
    pub(crate) fn dump(&mut self, message: Message) -> Result<Vec<Vec<u8>>> {
        let mut bodies = Vec::new();
        self.dump_each(message, |body| bodies.push(body))?;
        Ok(bodies)
    }

    /// The same for a list that may be too long to keep: `take` gets one object after the other.
    pub(crate) fn dump_each(&mut self, message: Message, mut take: impl FnMut(Vec<u8>)) -> Result<()> {
        let action = message.action.clone();
        self.write(std::slice::from_ref(&message), |_| DUMP)?;
        let mut answers = BatchReplies::default();
        loop {
            let length = self.receive(MsgFlags::empty())?;
            let done = self.sort(length, &mut answers);
            if let Some((_, source)) = answers.errors.first() {
                return Err(NetworkError::Refused { action, source: *source });
            }
            answers.payloads.drain(..).for_each(&mut take);
            if done {
                return Ok(());
            }
        }
    }

    fn exchange(&mut self, messages: &[Message], extra: impl Fn(usize) -> u16) -> Result<BatchReplies> {
        let mut answers = BatchReplies::default();
        if messages.is_empty() {
            return Ok(answers);
        }
        self.write(messages, extra)?;
        loop {
            match self.receive(MsgFlags::MSG_DONTWAIT) {
                Ok(length) => {
                    self.sort(length, &mut answers);
                }
                Err(NetworkError::Netlink { source: Errno::EAGAIN, .. }) => return Ok(answers),
                Err(error) => return Err(error),
            }
        }
    }

    fn write(&mut self, messages: &[Message], extra: impl Fn(usize) -> u16) -> Result<()> {
        let total: usize = messages.iter().map(|message| 16 + message.body.len()).sum();
        let mut bytes = Vec::with_capacity(total);
        for (at, message) in messages.iter().enumerate() {
            self.sequence = self.sequence.wrapping_add(1);
            let length = u32::try_from(16 + message.body.len()).unwrap_or(u32::MAX);
            bytes.extend_from_slice(&length.to_ne_bytes());
            bytes.extend_from_slice(&message.kind.to_ne_bytes());
            bytes.extend_from_slice(&(message.flags | REQUEST | extra(at)).to_ne_bytes());
            bytes.extend_from_slice(&self.sequence.to_ne_bytes());
            bytes.extend_from_slice(&[0; 4]);
            bytes.extend_from_slice(&message.body);
        }
        send(self.fd.as_raw_fd(), &bytes, MsgFlags::empty())
            .map_err(|source| NetworkError::Netlink { action: "send a request", source })?;
        Ok(())
    }

    fn receive(&mut self, flags: MsgFlags) -> Result<usize> {
        loop {
            match recv(self.fd.as_raw_fd(), &mut self.read, flags) {
                Err(Errno::EINTR) => {}
                Err(source) => return Err(NetworkError::Netlink { action: "read an answer", source }),
                Ok(length) => return Ok(length),
            }
        }
    }

    /// Splits the received bytes into errors and payloads; returns true at the end of a dump.
    fn sort(&self, length: usize, answers: &mut BatchReplies) -> bool {
        let mut done = false;
        for Received { kind, sequence, body, .. } in Received::all(&self.read[..length]) {
            match kind {
                ERROR => {
                    let code = super::read_u32(body, 0).unwrap_or(0).cast_signed();
                    if code == 0 {
                        answers.acknowledged += 1;
                    } else {
                        answers.errors.push((sequence, Errno::from_raw(-code)));
                    }
                }
                DONE => done = true,
                _ => answers.payloads.push(body.to_vec()),
            }
        }
        done
    }
}

impl AsFd for NetlinkSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}
