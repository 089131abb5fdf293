//! Graylog's format, GELF 1.1.

use std::io::Write;

use flate2::Compression;
use flate2::write::{GzEncoder, ZlibEncoder};
use serde_json::{Map, Value, json};
use skep_keeper::log::Stream;

use crate::containers::model::container::ContainerInfo;
use crate::containers::model::log_target::{GelfCompression, GelfTarget};

/// Largest content of one datagram in bytes: some networks lose larger ones.
const CHUNK_BYTES: usize = 1420;
/// First bytes of each part of a message that takes several datagrams.
const CHUNK_MARK: [u8; 2] = [0x1e, 0x0f];
/// Largest number of parts of one message.
const CHUNKS_MAX: usize = 128;

/// A line as a GELF message.
pub(super) fn message(
    target: &GelfTarget,
    info: &ContainerInfo,
    host: &str,
    (at_ns, stream, text): (u64, Stream, &[u8]),
) -> Vec<u8> {
    let level = if stream == Stream::Stderr { 3 } else { 6 };
    let mut fields = Map::new();
    for (name, value) in [
        ("version", json!("1.1")),
        ("host", json!(host)),
        ("short_message", json!(String::from_utf8_lossy(text))),
        // Seconds with three decimals: a float is not precise enough for more.
        ("timestamp", json!((at_ns / 1_000_000) as f64 / 1000.0)),
        ("level", json!(level)),
        ("_container_id", json!(info.id)),
        ("_container_name", json!(info.name)),
        ("_image_id", json!(info.image_id)),
        ("_image_name", json!(info.image)),
        ("_command", json!(info.command.join(" "))),
        ("_tag", json!(target.tag)),
    ] {
        fields.insert(name.to_owned(), value);
    }
    for (name, value) in &target.extra {
        fields.insert(format!("_{name}"), json!(value));
    }
    Value::Object(fields).to_string().into_bytes()
}

/// The message as datagrams, compressed. None when it is too long for GELF.
pub(super) fn datagrams(message: &[u8], compression: GelfCompression, id: u64) -> Option<Vec<Vec<u8>>> {
    let bytes = compressed(message, compression)?;
    if bytes.len() <= CHUNK_BYTES {
        return Some(vec![bytes]);
    }
    let chunks = bytes.chunks(CHUNK_BYTES);
    let count = u8::try_from(chunks.len()).ok().filter(|count| usize::from(*count) <= CHUNKS_MAX)?;
    let numbered = (0..count).zip(chunks);
    Some(
        numbered
            .map(|(number, part)| [&CHUNK_MARK[..], &id.to_be_bytes(), &[number, count], part].concat())
            .collect(),
    )
}

fn compressed(message: &[u8], compression: GelfCompression) -> Option<Vec<u8>> {
    match compression {
        GelfCompression::None => Some(message.to_vec()),
        GelfCompression::Gzip => {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
            encoder.write_all(message).ok()?;
            encoder.finish().ok()
        }
        GelfCompression::Zlib => {
            let mut encoder = ZlibEncoder::new(Vec::new(), Compression::fast());
            encoder.write_all(message).ok()?;
            encoder.finish().ok()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_has_what_graylog_needs() {
        let info = ContainerInfo { id: "ab".into(), name: "web.1".into(), ..ContainerInfo::default() };
        let target = GelfTarget { extra: vec![("tier".into(), "front".into())], ..GelfTarget::default() };
        let bytes =
            message(&target, &info, "box", (1_700_000_000_123_000_000, Stream::Stderr, b"no \"way\""));
        let read: Value = serde_json::from_slice(&bytes).unwrap();
        assert_eq!((read["version"].as_str(), read["level"].as_u64()), (Some("1.1"), Some(3)));
        assert_eq!(read["short_message"], "no \"way\"");
        assert_eq!(read["timestamp"], 1_700_000_000.123);
        assert_eq!((&read["_container_name"], &read["_tier"]), (&json!("web.1"), &json!("front")));
    }

    #[test]
    fn long_messages_come_in_numbered_parts() {
        let parts = datagrams(&vec![b'x'; 3000], GelfCompression::None, 7).unwrap();
        assert_eq!(parts.len(), 3);
        assert_eq!(parts[1][..12], [0x1e, 0x0f, 0, 0, 0, 0, 0, 0, 0, 7, 1, 3]);
        assert_eq!(parts.iter().map(|part| part.len() - 12).sum::<usize>(), 3000);
        assert_eq!(datagrams(&vec![0; CHUNK_BYTES * 129], GelfCompression::None, 7), None);
        assert_eq!(datagrams(&vec![b'x'; 3000], GelfCompression::Gzip, 7).unwrap().len(), 1);
    }
}
