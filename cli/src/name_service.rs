//! Replaces the C library's getaddrinfo(3) in this program with `skep_names`, and getpwuid_r(3) with a reader of
//! `/etc/passwd`.
//!
//! The standard library calls these for every host name, and for the home directory if `HOME` is not set; tokio, hyper
//! and clap call the standard library. The linker prefers the program's own definitions, so no caller reaches those that
//! load the host's NSS modules.
//! `tests/e2e/tests/name_service.rs` checks that the program contains no other way to load them.
#![expect(unsafe_code, reason = "these functions have the interface of the C library")]

use std::ffi::{CStr, c_char, c_int};
use std::net::SocketAddr;
use std::ptr::null_mut;

use libc::{addrinfo, passwd, sockaddr_in, sockaddr_in6};
use skep_names::{LookupError, Resolver};

/// One allocation for a list entry and the address that it points to.
#[repr(C)]
struct AddressEntry {
    info: addrinfo,
    address: Address,
}

#[repr(C)]
union Address {
    v4: sockaddr_in,
    v6: sockaddr_in6,
}

/// Does what the standard library needs: a host name without a service, for all address families.
///
/// # Safety
/// `name` is null or ends with a zero, and `list` is valid for a write.
#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    name: *const c_char,
    service: *const c_char,
    _hints: *const addrinfo,
    list: *mut *mut addrinfo,
) -> c_int {
    if name.is_null() || !service.is_null() {
        return libc::EAI_SERVICE;
    }
    // SAFETY: the caller passes a text that ends with a zero.
    let name = unsafe { CStr::from_ptr(name) }.to_string_lossy();
    match Resolver::of_host().addresses(&name) {
        Ok(found) => {
            let first = found.into_iter().rev().fold(null_mut(), prepend);
            // SAFETY: the caller passes a place for the result.
            unsafe { list.write(first) };
            0
        }
        Err(LookupError::Unknown) => libc::EAI_NONAME,
        Err(LookupError::NoAnswer) => libc::EAI_AGAIN,
    }
}

/// # Safety
/// `list` is null, or came from [`getaddrinfo`] and is not used again.
#[unsafe(no_mangle)]
unsafe extern "C" fn freeaddrinfo(mut list: *mut addrinfo) {
    while !list.is_null() {
        // SAFETY: `prepend` made each element as a box of an entry, which begins with its `addrinfo`.
        list = unsafe { Box::from_raw(list.cast::<AddressEntry>()) }.info.ai_next;
    }
}

/// # Safety
/// `user` and `found` are valid for a write, and `buffer` for `length` bytes.
#[unsafe(no_mangle)]
unsafe extern "C" fn getpwuid_r(
    uid: libc::uid_t,
    user: *mut passwd,
    buffer: *mut c_char,
    length: usize,
    found: *mut *mut passwd,
) -> c_int {
    // SAFETY: the caller passes a place for the result.
    unsafe { found.write(null_mut()) };
    let all = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let mut lines = all.lines().map(|line| line.split(':').collect::<Vec<_>>());
    let Some(fields) = lines.find(|fields| fields.len() == 7 && fields[2].parse() == Ok(uid)) else {
        return 0;
    };
    let Ok(gid) = fields[3].parse() else { return 0 };
    let texts = fields.join("\0") + "\0";
    if texts.len() > length {
        return libc::ERANGE;
    }
    let field = |index: usize| buffer.wrapping_add(fields[..index].iter().map(|text| text.len() + 1).sum());
    let [pw_name, pw_passwd, pw_gecos, pw_dir, pw_shell] = [0, 1, 4, 5, 6].map(field);
    // SAFETY: the texts fit into the caller's buffer, and the caller passes both places.
    unsafe {
        buffer.copy_from_nonoverlapping(texts.as_ptr().cast(), texts.len());
        user.write(passwd { pw_name, pw_passwd, pw_uid: uid, pw_gid: gid, pw_gecos, pw_dir, pw_shell });
        found.write(user);
    }
    0
}

fn prepend(next: *mut addrinfo, address: SocketAddr) -> *mut addrinfo {
    // SAFETY: an entry has only numbers and pointers, for which zero is valid.
    let mut entry: AddressEntry = unsafe { std::mem::zeroed() };
    let (family, length) = match address {
        SocketAddr::V4(address) => {
            entry.address.v4.sin_family = libc::AF_INET as _;
            entry.address.v4.sin_addr.s_addr = address.ip().to_bits().to_be();
            (libc::AF_INET, size_of::<sockaddr_in>())
        }
        SocketAddr::V6(address) => {
            entry.address.v6.sin6_family = libc::AF_INET6 as _;
            entry.address.v6.sin6_addr.s6_addr = address.ip().octets();
            entry.address.v6.sin6_scope_id = address.scope_id();
            (libc::AF_INET6, size_of::<sockaddr_in6>())
        }
    };
    entry.info.ai_family = family;
    entry.info.ai_socktype = libc::SOCK_STREAM;
    entry.info.ai_addrlen = length as _;
    entry.info.ai_next = next;
    let entry = Box::into_raw(Box::new(entry));
    // SAFETY: the entry has just been allocated, and stays at this place until it is freed.
    unsafe { (*entry).info.ai_addr = (&raw mut (*entry).address).cast() };
    entry.cast()
}

#[cfg(test)]
mod tests {
    use std::mem::MaybeUninit;
    use std::net::ToSocketAddrs;

    use super::*;

    fn found(name: &str) -> Vec<String> {
        (name, 80).to_socket_addrs().unwrap().map(|address| address.to_string()).collect()
    }

    #[test]
    fn the_standard_library_gets_its_addresses_here() {
        assert_eq!(found("not-in-any-file.localhost"), ["127.0.0.1:80", "[::1]:80"]);
        assert_eq!(found("fe80::1%lo"), ["[fe80::1%1]:80"]);
        assert!(("", 80).to_socket_addrs().is_err());
    }

    #[test]
    fn users_come_from_the_file() {
        let home = |uid, length| {
            let (mut user, mut buffer, mut found) = (MaybeUninit::uninit(), [0; 512], null_mut());
            // SAFETY: all places are valid, and the entry is read only if there is one.
            unsafe {
                let code = getpwuid_r(uid, user.as_mut_ptr(), buffer.as_mut_ptr(), length, &raw mut found);
                (code, found.as_ref().map(|user| CStr::from_ptr(user.pw_dir).to_owned()))
            }
        };
        assert_eq!(home(0, 512), (0, Some(c"/root".to_owned())));
        assert_eq!((home(0, 4), home(4_000_000_000, 512)), ((libc::ERANGE, None), (0, None)));
    }
}
