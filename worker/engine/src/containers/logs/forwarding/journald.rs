//! Lines as entries of systemd's journal, in its native protocol (<https://systemd.io/JOURNAL_NATIVE_PROTOCOL/>). The
//! fields have the names that Docker gives them, so that `journalctl CONTAINER_NAME=web` finds them.

use jiff::Timestamp;
use skep_keeper::log::{LogLine, Stream};

use crate::containers::model::container::ContainerInfo;
use crate::containers::model::log_target::JournaldTarget;

/// Where journald takes entries, one in each datagram.
pub(super) const SOCKET: &str = "/run/systemd/journal/socket";

/// A line as an entry.
pub(super) fn entry(target: &JournaldTarget, info: &ContainerInfo, line: &LogLine) -> Vec<u8> {
    let time = Timestamp::from_nanosecond(i128::from(line.timestamp_ns)).unwrap_or_default().to_string();
    let fields = [
        // The severities of syslog: error and info.
        ("PRIORITY", if line.stream == Stream::Stderr { "3" } else { "6" }),
        ("CONTAINER_ID", info.id.get(..12).unwrap_or(&info.id)),
        ("CONTAINER_ID_FULL", &info.id),
        ("CONTAINER_NAME", &info.name),
        ("CONTAINER_TAG", &target.tag),
        ("IMAGE_NAME", &info.image),
        ("SYSLOG_IDENTIFIER", &target.tag),
        ("SYSLOG_TIMESTAMP", &time),
    ];
    let mut out = Vec::new();
    put(&mut out, "MESSAGE", &line.bytes);
    for (name, value) in
        fields.into_iter().chain(line.partial.then_some(("CONTAINER_PARTIAL_MESSAGE", "true")))
    {
        put(&mut out, name, value.as_bytes());
    }
    for (name, value) in &target.extra {
        put(&mut out, &field_name(name), value.as_bytes());
    }
    out
}

/// Adds a field. A value with a line break needs the form that has its length in front.
fn put(out: &mut Vec<u8>, name: &str, value: &[u8]) {
    out.extend(name.as_bytes());
    if value.contains(&b'\n') {
        out.push(b'\n');
        out.extend((value.len() as u64).to_le_bytes());
    } else {
        out.push(b'=');
    }
    out.extend(value);
    out.push(b'\n');
}

/// Names of fields have capital letters, digits and underscores. Those that start with an underscore are journald's own.
fn field_name(name: &str) -> String {
    let name = name.to_ascii_uppercase().replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    name.trim_start_matches('_').to_owned()
}

#[cfg(test)]
mod tests {
    use skep_model::LogDriver;

    use super::*;
    use crate::containers::model::log_target::ForwardTarget;

    #[test]
    fn a_line_has_dockers_fields() {
        let labels = [(".team-a".to_owned(), "x\ny".to_owned())].into();
        let info =
            ContainerInfo { id: "a1".repeat(32), name: "web".into(), labels, ..ContainerInfo::default() };
        let options =
            [("tag", "{{.Name}}"), ("labels", ".team-a")].map(|(key, value)| (key.into(), value.into()));
        let target =
            ForwardTarget::of(&LogDriver { name: "journald".into(), options: options.into() }, &info);
        let Ok(Some(ForwardTarget::Journald(target))) = target else { panic!("{target:?}") };
        let line = LogLine {
            timestamp_ns: 1_500_000_000,
            stream: Stream::Stderr,
            bytes: b"a=b".into(),
            partial: false,
        };
        let expected = format!(
            "MESSAGE=a=b\nPRIORITY=3\nCONTAINER_ID=a1a1a1a1a1a1\nCONTAINER_ID_FULL={}\nCONTAINER_NAME=web\nCONTAINER_TAG=web\n\
             IMAGE_NAME=\nSYSLOG_IDENTIFIER=web\nSYSLOG_TIMESTAMP=1970-01-01T00:00:01.5Z\nTEAM_A\n\x03\0\0\0\0\0\0\0x\ny\n",
            info.id
        );
        assert_eq!(String::from_utf8(entry(&target, &info, &line)).unwrap(), expected);
    }
}
