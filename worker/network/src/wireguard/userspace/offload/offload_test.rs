//! Tests that splitting and joining undo each other. The tests of encrypted networks show that the kernel agrees.

use super::header::{HEADER, Header};
use super::packet::{ACK, FIN, FLAGS, PSH, SEQUENCE, TCP, TCP_CHECKSUM, put, set_length};
use super::{Merger, checksum, split};
use crate::wireguard::userspace::encrypt::ETHERNET;

/// What the kernel would send: TCP with this much payload, in segments of 1,000 bytes.
fn large(is_ipv6: bool, payload: usize, flags: u8) -> Vec<u8> {
    let mut packet = match is_ipv6 {
        false => vec![0x45, 0, 0, 0, 0xff, 0xfe, 0x40, 0, 64, TCP, 0, 0, 10, 0, 0, 1, 10, 0, 0, 2],
        true => [&[0x60, 0, 0, 0, 0, 0, TCP, 64][..], &[1; 16], &[2; 16]].concat(),
    };
    let ip = packet.len();
    packet.extend([0, 80, 0, 81, 0xff, 0xff, 0xff, 0, 0, 0, 0, 9, 0x60, flags, 1, 0, 0, 0, 0, 0, 1, 1, 1, 1]);
    packet.extend((0..payload).map(|at| (at % 251) as u8));
    set_length(&mut packet).unwrap();
    let sum = !pseudo_header(&packet, ip);
    put(&mut packet, ip + TCP_CHECKSUM, sum).unwrap();
    let header = Header { checksum: Some(((ETHERNET + ip) as u16, TCP_CHECKSUM as u16)), segment: 1000 };
    [&header.write(is_ipv6, (ETHERNET + ip + 24) as u16)[..], &[7; ETHERNET], &packet].concat()
}

fn pseudo_header(packet: &[u8], ip: usize) -> u16 {
    checksum(&packet[if ip == 20 { 12 } else { 8 }..ip], u32::from(TCP) + (packet.len() - ip) as u32)
}

fn packets(read: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut all = Vec::new();
    split(read, (&mut vec![0; 70_000], 3), |frame| {
        all.push(frame.get(3 + ETHERNET..)?.to_vec());
        Some(())
    })?;
    Some(all)
}

fn merged(packets: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let (mut merger, mut written) = (Merger::default(), Vec::new());
    packets.iter().for_each(|packet| merger.push(&[7; ETHERNET], packet, |it| written.push(it.to_vec())));
    merger.flush(|it| written.push(it.to_vec()));
    written
}

#[test]
fn the_checksum_is_that_of_rfc_1071() {
    assert_eq!(checksum(&[0, 1, 0xf2, 3, 0xf4, 0xf5, 0xf6, 0xf7], 0), !0xddf2);
    assert_eq!(checksum(&[0, 1, 0xf2, 3, 0xf4, 0xf5, 0xf6], 0xf7), !0xddf2);
}

#[test]
fn segments_are_valid_and_are_joined_again() {
    for (is_ipv6, ip) in [(false, 20), (true, 40)] {
        let read = large(is_ipv6, 64_001, ACK | PSH);
        let parts = packets(&read).unwrap();
        assert_eq!(parts.len(), 65);
        for packet in &parts {
            assert_eq!(checksum(&packet[ip..], (!pseudo_header(packet, ip)).into()), 0);
            assert!(is_ipv6 || checksum(&packet[..ip], 0) == 0);
        }
        assert_eq!(merged(&parts), [read]);
        let ending = packets(&large(is_ipv6, 1500, ACK | FIN)).unwrap();
        assert_eq!([0, 1].map(|at| ending[at][ip + FLAGS]), [ACK, ACK | FIN]);
        assert_eq!(merged(&ending).len(), 2);
    }
}

#[test]
fn segments_that_differ_in_more_than_id_and_checksums_stay_apart_and_unchanged() {
    let parts = packets(&large(false, 2000, ACK)).unwrap();
    for at in 0..44 {
        let mut parts = parts.clone();
        parts[1][at] ^= 1;
        let written = merged(&parts);
        if matches!(at, 4 | 5 | 10 | 11 | 36 | 37) {
            assert_eq!(written.len(), 1, "{at}");
        } else {
            let alone = |packet: &Vec<u8>| [&[0; HEADER][..], &[7; ETHERNET], packet].concat();
            assert_eq!(written, parts.iter().map(alone).collect::<Vec<_>>(), "{at}");
        }
    }
    // No packet is longer than IP allows.
    let mut many = packets(&large(false, 60_000, ACK)).unwrap();
    for mut packet in many.clone() {
        let next = super::packet::sequence(&packet[20..]).unwrap().wrapping_add(60_000);
        packet[20 + SEQUENCE..][..4].copy_from_slice(&next.to_be_bytes());
        many.push(packet);
    }
    assert_eq!(merged(&many).iter().map(|frame| frame.len() / 1000).collect::<Vec<_>>(), [65, 55]);
}

#[test]
fn damaged_frames_do_not_panic() {
    for is_ipv6 in [false, true] {
        let read = large(is_ipv6, 2100, ACK);
        let whole = packets(&read).unwrap();
        for at in 0..100 {
            assert!(packets(&read[..at]).is_none_or(|parts| parts.len() < 2));
            assert_eq!(merged(&[whole[0].clone(), whole[1][..at].to_vec()]).len(), 2);
            for value in [0, 1, 15, 0x45, 0x60, 0xf0, 0xff] {
                let mut changed = read.clone();
                changed[at] = value;
                let parts = packets(&changed).unwrap_or_default();
                assert!(merged(&parts).len() <= parts.len());
            }
        }
    }
}
