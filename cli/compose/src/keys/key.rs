//! The description of one key.

use skep_model::HostSettings;

use crate::reader::{Diagnostics, Field};

/// Reads the value of a key into a container's host settings.
pub(crate) type ReadHostSetting = fn(&Field<'_>, &mut HostSettings, &mut Diagnostics);

/// A key of stack files.
#[derive(Debug)]
pub(crate) struct Key {
    /// The key as written in files.
    pub(crate) name: &'static str,
    /// What Skep does with the key.
    pub(crate) support: Support,
    /// The type of its value.
    pub(crate) value_type: ValueType,
    /// What the key does, or why it has no effect and what to use instead. A sentence without its full stop,
    /// shown to users and in docs/compose.md.
    pub(crate) note: &'static str,
    /// None for the keys that `convert` reads.
    pub(crate) read: Option<ReadHostSetting>,
}

/// What Skep does with a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Support {
    /// The key works.
    Honoured,
    /// The key has nothing to change here, so it needs no warning.
    Accepted,
    /// The key has no effect, and the user gets a warning.
    Ignored,
    /// The key is an error, because without it the file would mean something else.
    Refused,
}

/// The type of a value, as far as it matters before the value is read.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ValueType {
    /// Any value. It is checked where it is used.
    Any,
    /// A text, even if it looks like a number.
    Text,
    /// A number; quotes are allowed.
    Number,
    /// True or false; quotes are allowed.
    Switch,
    /// A mapping with these keys, or a list of such mappings.
    Keys(&'static [Key]),
    /// A mapping whose keys are names chosen by the user, and whose values are mappings with these keys.
    Named(&'static [Key]),
}

/// A key that works.
pub(super) const fn honoured(name: &'static str, note: &'static str) -> Key {
    Key { name, support: Support::Honoured, value_type: ValueType::Any, note, read: None }
}

/// A key that has nothing to change here.
pub(super) const fn accepted(name: &'static str, note: &'static str) -> Key {
    Key { name, support: Support::Accepted, value_type: ValueType::Any, note, read: None }
}

/// A key that has no effect.
pub(super) const fn ignored(name: &'static str, note: &'static str) -> Key {
    Key { name, support: Support::Ignored, value_type: ValueType::Any, note, read: None }
}

/// A key that is an error.
pub(super) const fn refused(name: &'static str, note: &'static str) -> Key {
    Key { name, support: Support::Refused, value_type: ValueType::Any, note, read: None }
}

impl Key {
    /// The same key with values of this type.
    pub(super) const fn of(self, value_type: ValueType) -> Self {
        Self { value_type, ..self }
    }

    /// The same key, which sets a host setting.
    pub(super) const fn read_by(self, read: ReadHostSetting) -> Self {
        Self { read: Some(read), ..self }
    }
}
