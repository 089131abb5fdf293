//! Makes a virtual link finish the checksums of its packets, as a network card does before they reach a router.
//!
//! veth leaves them unfinished. After NAT, some kernels then find the outer checksum of a VXLAN packet wrong.

use std::io;
use std::net::UdpSocket;
use std::os::fd::AsRawFd;

use nix::libc;

/// `ETHTOOL_STXCSUM`.
const SET_CHECKSUM_OFFLOAD: u32 = 0x17;

/// As `ethtool -K LINK tx off`, in the caller's network namespace.
#[expect(unsafe_code, reason = "no library here wraps this ioctl")]
pub(crate) fn finish_checksums(link: &str) -> io::Result<()> {
    let (socket, mut command_and_value) = (UdpSocket::bind("0.0.0.0:0")?, [SET_CHECKSUM_OFFLOAD, 0]);
    // SAFETY: it has only numbers and raw pointers.
    let mut request: libc::ifreq = unsafe { std::mem::zeroed() };
    for (to, from) in request.ifr_name.iter_mut().zip(link.bytes()) {
        *to = libc::c_char::from_ne_bytes([from]);
    }
    request.ifr_ifru.ifru_data = command_and_value.as_mut_ptr().cast();
    // SAFETY: the request points to the two numbers that this command takes, and both outlive the call.
    let result = unsafe { libc::ioctl(socket.as_raw_fd(), libc::SIOCETHTOOL, &raw mut request) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}
