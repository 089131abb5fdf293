//! Log driver options that decide how much of a container's output its node keeps.

use crate::units::parse_whole_bytes;
use crate::{Invalid, LogDriver, limits};

/// The log drivers that nodes have.
pub const LOG_DRIVERS: [&str; 6] = ["json-file", "local", "none", "syslog", "gelf", "journald"];

/// Size and number of a container's log files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogFiles {
    /// Size at which a new file is started, in bytes.
    pub size_max_bytes: u64,
    /// Number of files that are kept, including the current one; 0 means that no output is kept.
    pub files_max: u32,
}

impl Default for LogFiles {
    fn default() -> Self {
        Self { size_max_bytes: limits::LOG_FILE_BYTES_MAX, files_max: limits::LOG_FILES_KEPT }
    }
}

/// Options that are accepted but have no effect here. What they would add to each line is not shown, or they
/// are Docker's default.
const ATTRIBUTES: [&str; 7] =
    ["tag", "labels", "labels-regex", "env", "env-regex", "mode", "max-buffer-size"];
const SYSLOG: [&str; 8] = [
    "syslog-address",
    "syslog-facility",
    "syslog-format",
    "syslog-tls-ca-cert",
    "syslog-tls-cert",
    "syslog-tls-key",
    "syslog-tls-skip-verify",
    "cache-disabled",
];
const GELF: [&str; 6] = [
    "gelf-address",
    "gelf-compression-level",
    "gelf-compression-type",
    "gelf-tcp-max-reconnect",
    "gelf-tcp-reconnect-delay",
    "cache-disabled",
];

impl LogFiles {
    /// Reads the settings from a log driver's options.
    ///
    /// `json-file` and `local` are the same here and take `max-size` and `max-file`. `syslog`, `gelf` and
    /// `journald` send lines to a server and also keep files, set with `cache-max-size` and `cache-max-file`.
    /// `none` keeps nothing.
    ///
    /// # Errors
    /// If the driver is unknown or does not have one of the options.
    pub fn of(driver: &LogDriver) -> Result<Self, Invalid> {
        let (name, driver_options, prefix): (_, &[&str], _) = match driver.name.as_str() {
            "" => ("json-file", &[], ""),
            "json-file" | "local" => (driver.name.as_str(), &[], ""),
            "syslog" => ("syslog", &SYSLOG, "cache-"),
            "gelf" => ("gelf", &GELF, "cache-"),
            "journald" => ("journald", &["cache-disabled"], "cache-"),
            // As in Docker, its options are not checked.
            "none" => return Ok(Self { files_max: 0, ..Self::default() }),
            other => {
                let reason = format!("'{other}' is not one of {}", LOG_DRIVERS.join(", "));
                return Err(Invalid::new("name", reason));
            }
        };
        let mut files = Self::default();
        for (key, text) in &driver.options {
            if ATTRIBUTES.contains(&key.as_str()) || driver_options.contains(&key.as_str()) {
                continue;
            }
            let file_option = key.strip_prefix(prefix).unwrap_or_default();
            if !files.read(file_option, text).map_err(|what| wrong(key, text, what))? {
                let known = ["max-size", "max-file"].map(|key| format!("{prefix}{key}"));
                let known =
                    known.iter().map(String::as_str).chain(driver_options.iter().copied()).chain(ATTRIBUTES);
                let known = known.collect::<Vec<_>>().join(", ");
                let reason = format!("unknown log opt '{key}' for {name} log driver: it has {known}");
                return Err(Invalid::new("options", reason));
            }
        }
        Ok(files)
    }

    /// Reads one option; false if the name is unknown.
    fn read(&mut self, key: &str, text: &str) -> Result<bool, &'static str> {
        match key {
            "max-size" => self.size_max_bytes = parse_whole_bytes(text).ok_or("a size like 10m")?,
            "max-file" => {
                let count = text.parse().ok().filter(|count| (1..=1000).contains(count));
                self.files_max = count.ok_or("a number from 1 to 1000")?;
            }
            // The files are few and small, so they are never compressed.
            "compress" if matches!(text, "true" | "false") => {}
            "compress" => return Err("true or false"),
            _ => return Ok(false),
        }
        Ok(true)
    }
}

fn wrong(key: &str, text: &str, what: &str) -> Invalid {
    Invalid::new("options", format!("{key}: '{text}' is not {what}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, options: &[(&str, &str)]) -> Result<(u64, u32), String> {
        let options = options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let files = LogFiles::of(&LogDriver { name: name.into(), options });
        files.map(|files| (files.size_max_bytes, files.files_max)).map_err(|error| error.to_string())
    }

    #[test]
    fn drivers_and_their_options() {
        let default = LogFiles::default();
        assert_eq!(read("", &[]), Ok((default.size_max_bytes, default.files_max)));
        assert_eq!(read("local", &[("max-size", "10m"), ("max-file", "2")]), Ok((10 << 20, 2)));
        assert_eq!(
            read("json-file", &[("max-size", "512"), ("compress", "false")]),
            Ok((512, default.files_max))
        );
        assert_eq!(read("none", &[("max-file", "1")]).map(|(_, files)| files), Ok(0));
        assert_eq!(read("", &[("tag", "{{.Name}}"), ("labels", "a"), ("compress", "true")]), read("", &[]));
        let away = [("syslog-address", "udp://10.0.0.1:514"), ("cache-max-file", "5"), ("tag", "x")];
        assert_eq!(read("syslog", &away), Ok((default.size_max_bytes, 5)));
        assert_eq!(read("gelf", &[("gelf-address", "udp://10.0.0.1:12201")]), read("", &[]));
        for (name, options, reported) in [
            ("splunk", &[][..], "name: 'splunk' is not one of json-file, local, none"),
            (
                "local",
                &[("size", "x")],
                "options: unknown log opt 'size' for local log driver: it has max-size",
            ),
            ("syslog", &[("max-size", "1m")], "options: unknown log opt 'max-size' for syslog log driver"),
            ("local", &[("compress", "x")], "options: compress: 'x' is not true"),
            ("local", &[("max-size", "much")], "options: max-size: 'much' is not a size"),
            ("local", &[("max-size", "0")], "options: max-size: '0' is not a size"),
            ("local", &[("max-file", "0")], "options: max-file: '0' is not a number"),
        ] {
            let error = read(name, options).unwrap_err();
            assert!(error.starts_with(reported), "{error}");
        }
    }
}
