//! Reads a service's log driver options: which log server gets the lines, and in which format.

use skep_model::template::{Term, expand};
use skep_model::{Labels, LogDriver};
use thiserror::Error;

use super::syslog::facility;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::log_address::{LogAddress, LogAddressError};
use crate::containers::model::log_target::{
    ForwardTarget, GELF_PORT, GelfCompression, GelfTarget, JournaldTarget, SyslogFormat, SyslogTarget,
};

pub(crate) const SYSLOG_PORT: u16 = 514;
/// Address of a node's own syslog.
const LOCAL_SYSLOG: &str = "unixgram:///dev/log";
/// Docker's default for the tag: the first digits of the container's id.
const TAG: &str = "{{.ID}}";

/// Why a log driver's options cannot be used.
#[derive(Debug, PartialEq, Eq, Error)]
pub(crate) enum LogOptionError {
    #[error(transparent)]
    Address(#[from] LogAddressError),
    #[error("syslog-facility: '{0}' is not a known facility")]
    Facility(String),
    #[error("syslog-format: '{0}' is not rfc3164, rfc5424 or rfc5424micro")]
    Format(String),
    #[error("gelf-address is missing: name the server")]
    NoGelfAddress,
    #[error("gelf-compression-type: '{0}' is not gzip, zlib or none")]
    Compression(String),
    #[error("tag: {0}")]
    Tag(String),
}

impl ForwardTarget {
    /// The server that a log driver's options name; none for drivers that keep lines on the node.
    ///
    /// # Errors
    /// A text for users that says what is wrong with an option.
    pub(crate) fn of(driver: &LogDriver, info: &ContainerInfo) -> Result<Option<Self>, LogOptionError> {
        let options = &driver.options;
        let option = |name: &str| options.get(name).map(String::as_str).filter(|text| !text.is_empty());
        let tag = tag(option("tag").unwrap_or(TAG), info)?;
        match driver.name.as_str() {
            "syslog" => {
                let address =
                    LogAddress::parse(option("syslog-address").unwrap_or(LOCAL_SYSLOG), SYSLOG_PORT)?;
                let word = option("syslog-facility").unwrap_or("daemon");
                let facility = facility(word).ok_or_else(|| LogOptionError::Facility(word.to_owned()))?;
                let format = match option("syslog-format").unwrap_or_default() {
                    "" => SyslogFormat::Unix,
                    "rfc3164" => SyslogFormat::Rfc3164,
                    "rfc5424" => SyslogFormat::Rfc5424,
                    "rfc5424micro" => SyslogFormat::Rfc5424Micro,
                    other => {
                        return Err(LogOptionError::Format(other.to_owned()));
                    }
                };
                Ok(Some(Self::Syslog(SyslogTarget { address, facility, format, tag })))
            }
            "gelf" => {
                let text = option("gelf-address").ok_or(LogOptionError::NoGelfAddress)?;
                let address = LogAddress::parse(text, GELF_PORT)?;
                let compression = match option("gelf-compression-type").unwrap_or("gzip") {
                    "gzip" => GelfCompression::Gzip,
                    "zlib" => GelfCompression::Zlib,
                    "none" => GelfCompression::None,
                    other => {
                        return Err(LogOptionError::Compression(other.to_owned()));
                    }
                };
                Ok(Some(Self::Gelf(GelfTarget { address, compression, tag, extra: extra(options, info) })))
            }
            "journald" => Ok(Some(Self::Journald(JournaldTarget { tag, extra: extra(options, info) }))),
            _ => Ok(None),
        }
    }
}

/// The labels and environment variables that the options `labels` and `env` name.
fn extra(options: &Labels, info: &ContainerInfo) -> Vec<(String, String)> {
    let names = |key: &str| {
        let text = options.get(key).cloned().unwrap_or_default();
        text.split(',').map(|name| name.trim().to_owned()).filter(|name| !name.is_empty()).collect::<Vec<_>>()
    };
    let labels =
        names("labels").into_iter().filter_map(|name| Some((name.clone(), info.labels.get(&name)?.clone())));
    let variable = |name: &str| {
        let entry = info.environment.iter().find_map(|entry| entry.strip_prefix(name)?.strip_prefix('='));
        entry.map(str::to_owned)
    };
    let variables = names("env").into_iter().filter_map(|name| Some((name.clone(), variable(&name)?)));
    labels.chain(variables).collect()
}

/// The option `tag` with Docker's fields filled in.
fn tag(template: &str, info: &ContainerInfo) -> Result<String, LogOptionError> {
    let short = |id: &str| id.trim_start_matches("sha256:").chars().take(12).collect::<String>();
    let value = |term: &Term<'_>| {
        let Term::Field(field) = term else { return None };
        Some(match *field {
            ".ID" => short(&info.id),
            ".FullID" => info.id.clone(),
            ".Name" => info.name.clone(),
            ".ImageID" => short(&info.image_id),
            ".ImageFullID" => info.image_id.clone(),
            ".ImageName" => info.image.clone(),
            ".DaemonName" => "skep".to_owned(),
            _ => return None,
        })
    };
    expand(template, &value).map_err(|error| LogOptionError::Tag(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, options: &[(&str, &str)]) -> Result<Option<ForwardTarget>, LogOptionError> {
        let options = options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let info = ContainerInfo {
            id: "0123456789abcdef".into(),
            name: "web.1".into(),
            environment: vec!["TIER=front".into()],
            ..ContainerInfo::default()
        };
        ForwardTarget::of(&LogDriver { name: name.into(), options }, &info)
    }

    #[test]
    fn options_are_dockers() {
        assert_eq!(read("json-file", &[]), Ok(None));
        let Ok(Some(ForwardTarget::Syslog(plain))) = read("syslog", &[]) else { panic!("no target") };
        assert_eq!((plain.tag.as_str(), plain.facility), ("0123456789ab", 3));
        let options = [("gelf-address", "tcp://log:9"), ("tag", "{{.Name}}"), ("env", "TIER,NONE")];
        let Ok(Some(ForwardTarget::Gelf(gelf))) = read("gelf", &options) else { panic!("no target") };
        assert_eq!((gelf.tag.as_str(), gelf.address), ("web.1", LogAddress::Tcp("log:9".into())));
        assert_eq!(gelf.extra, [("TIER".to_owned(), "front".to_owned())]);
    }

    #[test]
    fn what_is_wrong_is_named() {
        for (name, options, reported) in [
            ("gelf", &[][..], "gelf-address is missing"),
            ("gelf", &[("gelf-address", "udp://a"), ("gelf-compression-type", "x")], "'x' is not gzip"),
            ("syslog", &[("syslog-facility", "x")], "'x'"),
            ("syslog", &[("tag", "{{.Nothing}}")], "there is no .Nothing"),
        ] {
            assert!(read(name, options).unwrap_err().to_string().contains(reported), "{reported}");
        }
    }
}
