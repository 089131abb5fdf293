//! The mounts of `RUN --mount=...`.

use skep_model::Budget;
use skep_model::units::parse_mount_bytes;

use crate::expand::{ExpandError, expand};
use crate::problem::Fault;
use crate::span::Span;
use crate::suggest::hint;

const KINDS: [&str; 5] = ["bind", "cache", "tmpfs", "secret", "ssh"];
/// Every option with its other names, and the kinds of mounts that refuse it.
const OPTIONS: [(&str, &[&str], &[&str]); 14] = [
    ("type", &[], &[]),
    ("target", &["dst", "destination"], &[]),
    ("source", &["src"], &[]),
    ("from", &[], &["secret"]),
    ("readonly", &["ro"], &[]),
    ("readwrite", &["rw"], &[]),
    ("id", &[], &[]),
    ("sharing", &[], &["bind", "tmpfs", "secret", "ssh"]),
    ("size", &[], &["bind", "cache", "secret", "ssh"]),
    ("required", &[], &["bind", "cache", "tmpfs"]),
    ("env", &[], &["bind", "cache", "tmpfs", "ssh"]),
    ("mode", &[], &["bind", "tmpfs"]),
    ("uid", &[], &["bind", "tmpfs"]),
    ("gid", &[], &["bind", "tmpfs"]),
];

/// One `--mount` flag. Its options may hold variables, so [`MountFlag::read`] makes a [`Mount`] of it while
/// building.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MountFlag {
    /// The options as written, without quotes.
    pub text: String,
    /// The stage, image or context of the option `from`. Holds no variables. See
    /// [`crate::Dockerfile::source_stage`].
    pub from: Option<String>,
}

/// A mount for a `RUN`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mount {
    /// Where it appears in the container; a relative path starts at the working directory. Bind, cache and tmpfs
    /// mounts always have one; a secret has none if it is only a variable, an SSH socket if the place is free.
    pub target: Option<String>,
    /// Whether it can't be written to. What is written to a bind mount is dropped after the `RUN`.
    pub read_only: bool,
    /// What is mounted.
    pub kind: MountKind,
}

/// What is mounted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MountKind {
    /// A part of the context, of a stage or of an image.
    Bind {
        /// The stage, image or context; without it, the build's own context.
        from: Option<String>,
        /// The path in it; without it, all of it.
        source: Option<String>,
    },
    /// A directory that outlives the build.
    Cache {
        /// Its name: the target if none is given.
        id: String,
        /// What it starts from when it is new; without it, it starts empty.
        from: Option<String>,
        /// The path in `from`.
        source: Option<String>,
        /// What happens when two builds want it at once.
        sharing: Sharing,
        /// Mode and owner when it is new.
        access: Access,
    },
    /// A directory in memory.
    Tmpfs {
        /// The most bytes it can hold.
        size: Option<u64>,
    },
    /// A secret that the user gave to the build.
    Secret {
        /// Its name.
        id: String,
        /// The variable that holds it.
        env: Option<String>,
        /// Whether the build fails without it.
        required: bool,
        /// Mode and owner of the file.
        access: Access,
    },
    /// The socket of an SSH agent.
    Ssh {
        /// Its name.
        id: String,
        /// Whether the build fails without it.
        required: bool,
        /// Mode and owner of the socket.
        access: Access,
    },
}

/// What happens when two builds want one cache at the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Sharing {
    /// Both use it.
    #[default]
    Shared,
    /// The second gets a new one.
    Private,
    /// The second waits.
    Locked,
}

/// Mode and owner of what is mounted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Access {
    /// The mode's bits.
    pub mode: u32,
    /// The user's number.
    pub uid: u32,
    /// The group's number.
    pub gid: u32,
}

impl MountFlag {
    /// Checks all that can be checked while values of variables are unknown.
    pub(crate) fn new(text: String, at: Span<'_>) -> Result<Self, Fault> {
        let options = Options::split(&text).map_err(|message| at.fault(message))?;
        let from = options.value("from").map(str::to_owned);
        if from.as_ref().is_some_and(|from| from.contains('$')) {
            let message = "from can't hold variables: name a stage with FROM ... AS name, and use that name";
            return Err(at.fault(message));
        }
        if !text.contains('$') {
            options.mount().map_err(|message| at.fault(message))?;
        }
        Ok(Self { text, from })
    }

    /// The mount, with the variables of its options expanded.
    ///
    /// # Errors
    ///
    /// A wrong use of a variable, or a value that does not fit its option.
    pub fn read(
        &self,
        escape: char,
        lookup: &dyn Fn(&str) -> Option<String>,
        budget: &Budget,
    ) -> Result<Mount, ExpandError> {
        let fail = |message| ExpandError { offset: 0, message };
        let mut options = Options::split(&self.text).map_err(fail)?;
        for (_, value) in &mut options.0 {
            *value = expand(value, escape, lookup, budget)?;
        }
        options.mount().map_err(fail)
    }
}

/// The options of a mount by their full names.
struct Options(Vec<(&'static str, String)>);

impl Options {
    fn split(text: &str) -> Result<Self, String> {
        text.split(',').map(option).collect::<Result<_, _>>().map(Self)
    }

    /// The last value of an option.
    fn value(&self, name: &str) -> Option<&str> {
        self.0.iter().rev().find(|(known, _)| *known == name).map(|(_, value)| value.as_str())
    }

    fn text(&self, name: &str) -> Option<String> {
        self.value(name).filter(|value| !value.is_empty()).map(str::to_owned)
    }

    fn mount(&self) -> Result<Mount, String> {
        let kind = self.value("type").unwrap_or("bind").to_ascii_lowercase();
        if !KINDS.contains(&kind.as_str()) {
            return Err(format!("unknown type of mount: {kind:?}{}", hint(&kind, &KINDS)));
        }
        let refused =
            |name: &str| OPTIONS.iter().any(|(known, _, not)| *known == name && not.contains(&&*kind));
        if let Some((name, _)) = self.0.iter().find(|(name, _)| refused(name)) {
            return Err(format!("a mount of type {kind} has no option {name}"));
        }
        let target = self.text("target");
        let needed = || target.clone().ok_or_else(|| format!("a mount of type {kind} needs a target"));
        let read_only = self.read_only(!matches!(kind.as_str(), "cache" | "tmpfs"))?;
        let (from, source) = (self.text("from"), self.text("source"));
        let kind = match kind.as_str() {
            "cache" => {
                let id = self.text("id").map_or_else(needed, Ok)?;
                needed()?;
                MountKind::Cache { id, from, source, sharing: self.sharing()?, access: self.access(0o755)? }
            }
            "tmpfs" => {
                needed()?;
                MountKind::Tmpfs { size: self.value("size").map(size).transpose()? }
            }
            "secret" => return self.secret(target, read_only),
            "ssh" => {
                let id = self.text("id").unwrap_or_else(|| "default".to_owned());
                MountKind::Ssh { id, required: self.switch("required", false)?, access: self.access(0o600)? }
            }
            _ => {
                needed()?;
                MountKind::Bind { from, source }
            }
        };
        Ok(Mount { target, read_only, kind })
    }

    fn secret(&self, target: Option<String>, read_only: bool) -> Result<Mount, String> {
        let named = match (self.text("id"), self.text("source")) {
            (Some(_), Some(_)) => return Err("a secret has either an id or a source".to_owned()),
            (id, source) => id.or(source),
        };
        let last = |path: &str| path.trim_end_matches('/').rsplit('/').next().unwrap_or_default().to_owned();
        let id = named.or_else(|| target.as_deref().map(last)).filter(|id| !id.is_empty());
        let id = id.ok_or("a secret needs an id or a target")?;
        let env = self.text("env");
        let place = || Some(format!("/run/secrets/{}", last(&id))).filter(|_| env.is_none());
        let target = target.or_else(place);
        let required = self.switch("required", false)?;
        let kind = MountKind::Secret { id, env, required, access: self.access(0o400)? };
        Ok(Mount { target, read_only, kind })
    }

    fn read_only(&self, default: bool) -> Result<bool, String> {
        let last = self.0.iter().rev().find(|(name, _)| matches!(*name, "readonly" | "readwrite"));
        match last {
            Some(("readonly", _)) => self.switch("readonly", default),
            Some(_) => self.switch("readwrite", !default).map(|writable| !writable),
            None => Ok(default),
        }
    }

    fn switch(&self, name: &str, default: bool) -> Result<bool, String> {
        match self.value(name).map(str::to_ascii_lowercase).as_deref() {
            None => Ok(default),
            Some("true" | "t" | "1") => Ok(true),
            Some("false" | "f" | "0") => Ok(false),
            Some(value) => Err(format!("the option {name} must be true or false, not {value:?}")),
        }
    }

    fn sharing(&self) -> Result<Sharing, String> {
        match self.value("sharing").map(str::to_ascii_lowercase).as_deref() {
            None | Some("shared") => Ok(Sharing::Shared),
            Some("private") => Ok(Sharing::Private),
            Some("locked") => Ok(Sharing::Locked),
            Some(other) => {
                Err(format!("the option sharing must be shared, private or locked, not {other:?}"))
            }
        }
    }

    fn access(&self, mode: u32) -> Result<Access, String> {
        let number = |name: &str, radix, default| {
            let Some(value) = self.value(name) else { return Ok(default) };
            let what = if radix == 8 { "an octal number" } else { "a number" };
            u32::from_str_radix(value, radix)
                .map_err(|_| format!("the option {name} must be {what}, not {value:?}"))
        };
        Ok(Access { mode: number("mode", 8, mode)?, uid: number("uid", 10, 0)?, gid: number("gid", 10, 0)? })
    }
}

fn option(text: &str) -> Result<(&'static str, String), String> {
    let (key, value) = text.split_once('=').map_or((text, None), |(key, value)| (key, Some(value)));
    let key = key.trim().to_ascii_lowercase();
    let known = OPTIONS.iter().find(|(name, others, _)| *name == key || others.contains(&&*key));
    let Some((name, _, _)) = known else {
        let names: Vec<&str> = OPTIONS.iter().map(|(name, _, _)| *name).collect();
        return Err(format!("a mount has no option {key:?}{}", hint(&key, &names)));
    };
    match value {
        Some(value) => Ok((name, value.to_owned())),
        None if matches!(*name, "readonly" | "readwrite" | "required") => Ok((name, "true".to_owned())),
        None => Err(format!("the option {key} needs a value: {key}=...")),
    }
}

fn size(text: &str) -> Result<u64, String> {
    parse_mount_bytes(text)
        .ok_or_else(|| format!("the option size must be a number of bytes such as 64m, not {text:?}"))
}
