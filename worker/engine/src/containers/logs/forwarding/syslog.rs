//! Lines in syslog's formats.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use skep_keeper::log::Stream;

use crate::containers::model::log_target::{SyslogFormat, SyslogTarget};

/// Severities of RFC 5424.
const ERROR: u8 = 3;
const INFO: u8 = 6;
/// Names of facilities by number, from RFC 5424, section 6.2.1; empty where there is no name.
const FACILITIES: [&str; 24] = [
    "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "",
    "", "", "", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
];

/// The number of a facility, by name or number.
pub(crate) fn facility(word: &str) -> Option<u8> {
    let named = FACILITIES.iter().position(|name| !name.is_empty() && *name == word);
    let number = named.or_else(|| word.parse().ok().filter(|number| *number < FACILITIES.len()))?;
    u8::try_from(number).ok()
}

/// Formats a line for the server. Times are in UTC.
pub(super) fn message(target: &SyslogTarget, host: &str, line: (u64, Stream, &[u8])) -> Vec<u8> {
    let (at_ns, stream, text) = line;
    let severity = if stream == Stream::Stderr { ERROR } else { INFO };
    let priority = u16::from(target.facility) * 8 + u16::from(severity);
    // A line break would end the record.
    let (tag, pid) = (target.tag.replace(char::is_control, "_"), std::process::id());
    let time = Timestamp::from_nanosecond(i128::from(at_ns)).unwrap_or_default();
    let short = || time.to_zoned_datetime(TimeZone::UTC).strftime("%b %e %H:%M:%S").to_string();
    let start = match target.format {
        SyslogFormat::Unix => format!("<{priority}>{} {tag}[{pid}]: ", short()),
        SyslogFormat::Rfc3164 => format!("<{priority}>{} {host} {tag}[{pid}]: ", short()),
        SyslogFormat::Rfc5424 => format!("<{priority}>1 {time:.0} {host} {tag} {pid} {tag} - "),
        SyslogFormat::Rfc5424Micro => format!("<{priority}>1 {time:.6} {host} {tag} {pid} {tag} - "),
    };
    [start.as_bytes(), text].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_format_is_written_as_specified() {
        let line = |format, stream| {
            let target = SyslogTarget { facility: 3, format, tag: "web".into(), ..SyslogTarget::default() };
            let bytes = message(&target, "box", (1_700_000_000_123_456_789, stream, b"hello"));
            String::from_utf8(bytes).unwrap().replace(&std::process::id().to_string(), "PID")
        };
        assert_eq!(line(SyslogFormat::Unix, Stream::Stdout), "<30>Nov 14 22:13:20 web[PID]: hello");
        assert_eq!(line(SyslogFormat::Rfc3164, Stream::Stderr), "<27>Nov 14 22:13:20 box web[PID]: hello");
        assert_eq!(
            line(SyslogFormat::Rfc5424, Stream::Stdout),
            "<30>1 2023-11-14T22:13:20Z box web PID web - hello"
        );
        assert_eq!(
            line(SyslogFormat::Rfc5424Micro, Stream::Stdout),
            "<30>1 2023-11-14T22:13:20.123456Z box web PID web - hello"
        );
    }

    #[test]
    fn facilities_have_names_and_numbers() {
        assert_eq!((facility("daemon"), facility("local7"), facility("5")), (Some(3), Some(23), Some(5)));
        assert_eq!((facility("none"), facility("24"), facility("")), (None, None, None));
    }

    #[test]
    fn a_tag_does_not_split_the_record() {
        let target = SyslogTarget { tag: "a\n<0>b".into(), ..SyslogTarget::default() };
        let text = String::from_utf8(message(&target, "box", (0, Stream::Stdout, b"hello"))).unwrap();
        assert!(text.contains(" a_<0>b[") && !text.contains('\n'), "{text}");
    }
}
