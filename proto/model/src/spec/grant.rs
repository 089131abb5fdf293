//! What an admin can allow a stack beyond the role `deploy`.

use std::fmt;

use crate::{Invalid, UnknownWord, limits, name_matches};

/// One thing that an admin has allowed a stack.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Grant {
    pub kind: GrantKind,
    pub value: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum GrantKind {
    /// Exactly this path of the host; with `:ro`, only read-only.
    Bind,
    Device,
    Capability,
    Sysctl,
    /// `80` or `53/udp`.
    Port,
    /// A host name of routes. `*.example.com` also stands for each name in it.
    Host,
    Secret,
    Config,
    Network,
    Volume,
    /// The name of an image, without a tag.
    Image,
    /// One of [`Grant::SETTINGS`].
    Setting,
}

impl Grant {
    /// The settings that are granted as a whole, named as in stack files.
    pub const SETTINGS: [&str; 14] = [
        "privileged",
        "network_mode",
        "pid",
        "ipc",
        "uts",
        "cgroup",
        "security_opt",
        "oom_score_adj",
        "ulimits",
        "logging",
        "driver_opts",
        "ipam",
        "build.network",
        "backup.keep",
    ];

    /// Lets whoever deploys a stack delete its volumes. It is the one grant that a pattern of stacks can have.
    pub fn disposable() -> Self {
        Self::new(GrantKind::Setting, "disposable")
    }

    /// A grant in the one spelling in which it is stored and compared.
    pub fn new(kind: GrantKind, value: &str) -> Self {
        let value = match kind {
            GrantKind::Bind => {
                let (path, mode) = match value.strip_suffix(":ro") {
                    Some(path) => (path, ":ro"),
                    None => (value.strip_suffix(":rw").unwrap_or(value), ""),
                };
                let trimmed = path.trim_end_matches('/');
                // The root directory keeps its slash.
                let path = if trimmed.is_empty() { path.get(..1).unwrap_or_default() } else { trimmed };
                format!("{path}{mode}")
            }
            GrantKind::Capability => value.to_ascii_uppercase().trim_start_matches("CAP_").to_owned(),
            GrantKind::Port => value.trim_end_matches("/tcp").to_owned(),
            GrantKind::Host => value.to_ascii_lowercase(),
            GrantKind::Image => {
                let familiar = crate::image::familiar_image(value);
                crate::ImageName::split(&familiar).repository.to_owned()
            }
            _ => value.to_owned(),
        };
        Self { kind, value }
    }

    /// Whether this grant allows what the other one does.
    pub fn includes(&self, wanted: &Self) -> bool {
        if self.kind != wanted.kind {
            return false;
        }
        let granted = self.value.as_str();
        let value = wanted.value.as_str();
        match self.kind {
            // Paths below it are not included: a container could put a link there that leads anywhere.
            GrantKind::Bind => granted == value || value.strip_suffix(":ro") == Some(granted),
            GrantKind::Host => crate::host_matches(granted, value),
            GrantKind::Capability | GrantKind::Port | GrantKind::Setting => granted == value,
            _ => name_matches(granted, value),
        }
    }

    /// # Errors
    /// If it could never apply.
    pub fn validate(&self) -> Result<(), Invalid> {
        let value = self.value.as_str();
        let is_word = !value.is_empty()
            && value.len() <= limits::GRANT_BYTES_MAX
            && !value.contains(|c: char| c.is_control() || c == '{');
        let (is_valid, form) = match self.kind {
            GrantKind::Bind => {
                (value.starts_with('/') && !value.contains('*'), "an absolute path, with :ro or without")
            }
            GrantKind::Port => {
                (value.trim_end_matches("/udp").parse().is_ok_and(|port: u16| port != 0), "80 or 53/udp")
            }
            GrantKind::Host => {
                (crate::Route::at(value).is_ok_and(|route| route.host == value), "a host name")
            }
            GrantKind::Capability => {
                (value.chars().all(|c| c.is_ascii_uppercase() || c == '_'), "a name like NET_ADMIN")
            }
            GrantKind::Setting if !Self::SETTINGS.contains(&value) && *self != Self::disposable() => {
                let reason = format!("'{value}' is not one of {}", Self::SETTINGS.join(", "));
                return Err(Invalid::new("setting", reason));
            }
            _ => (!value.trim_end_matches('*').contains('*'), "a name, which may end with *"),
        };
        if is_word && is_valid {
            return Ok(());
        }
        Err(Invalid::new(
            self.kind.word(),
            format!("'{}' cannot be granted: use {form}", value.escape_debug()),
        ))
    }
}

impl GrantKind {
    pub const ALL: [Self; 12] = [
        Self::Bind,
        Self::Device,
        Self::Capability,
        Self::Sysctl,
        Self::Port,
        Self::Host,
        Self::Secret,
        Self::Config,
        Self::Network,
        Self::Volume,
        Self::Image,
        Self::Setting,
    ];

    /// The name of its flag.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Bind => "bind",
            Self::Device => "device",
            Self::Capability => "capability",
            Self::Sysctl => "sysctl",
            Self::Port => "port",
            Self::Host => "hostname",
            Self::Secret => "secret",
            Self::Config => "config",
            Self::Network => "network",
            Self::Volume => "volume",
            Self::Image => "image",
            Self::Setting => "setting",
        }
    }
}

impl std::str::FromStr for GrantKind {
    type Err = UnknownWord;

    fn from_str(word: &str) -> Result<Self, UnknownWord> {
        let known = "bind, device, capability, sysctl, port, hostname, secret, config, network, volume, image, setting";
        Self::ALL
            .into_iter()
            .find(|kind| kind.word() == word)
            .ok_or_else(|| UnknownWord { word: word.into(), known })
    }
}

/// As a flag of `skep stack allow`. An admin may copy it into a shell, and a stack file chose the value.
impl fmt::Display for Grant {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::disposable() {
            return out.write_str("--disposable");
        }
        let flag = self.kind.word();
        let value = &self.value;
        if value.chars().all(|c| c.is_ascii_alphanumeric() || "/:._-".contains(c)) {
            return write!(out, "--{flag} {value}");
        }
        write!(out, "--{flag} '{}'", value.replace(char::is_control, "?").replace('\'', r"'\''"))
    }
}

#[cfg(test)]
mod tests {
    use super::GrantKind::*;
    use super::*;

    #[test]
    fn a_grant_includes_what_it_names_and_no_more() {
        let includes = |kind, own, wanted| Grant::new(kind, own).includes(&Grant::new(kind, wanted));
        assert!(
            includes(Bind, "/srv/", "/srv:ro")
                && includes(Bind, "/srv:ro", "/srv/:ro")
                && includes(Bind, "/", "//")
        );
        assert!(
            !includes(Bind, "/srv:ro", "/srv")
                && !includes(Bind, "/srv", "/srv/a")
                && !includes(Bind, "/srv", "/srv/..")
        );
        assert!(
            includes(Host, "*.example.com", "A.example.com")
                && !includes(Host, "a.example.com", "*.example.com")
        );
        assert!(
            includes(Image, "web", "docker.io/library/web:2")
                && includes(Image, "corp/*", "corp/web@sha256:1")
        );
        assert!(
            includes(Capability, "net_admin", "CAP_NET_ADMIN") && !includes(Capability, "NET_ADMIN", "ALL")
        );
        assert!(includes(Port, "80/tcp", "80") && !includes(Port, "80", "80/udp"));
    }

    #[test]
    fn a_grant_that_could_never_apply_is_refused() {
        for (kind, bad) in [
            (Bind, "srv"),
            (Bind, "/srv/*"),
            (Port, "http"),
            (Setting, "root"),
            (Volume, "*a"),
            (Host, "a/b"),
        ] {
            assert!(Grant::new(kind, bad).validate().is_err(), "{bad}");
        }
        assert_eq!(Grant::new(Host, "*.example.com").validate(), Ok(()));
    }

    #[test]
    fn a_value_stays_one_word_in_a_shell() {
        assert_eq!(Grant::new(Bind, "/a'; reboot #").to_string(), r"--bind '/a'\''; reboot #'");
    }
}
