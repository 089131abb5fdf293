//! Turns the rows of the table into code. `table.rs` explains the columns.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::slice;

use super::row::SettingRow;
use crate::{Grant, Invalid};

/// A data format, and the setting that needs it, written for users.
pub(super) type NeededFormat = (u32, &'static str);

/// A struct that has a row for each of its fields.
pub(super) trait Settings {
    const ROWS: &'static [SettingRow];
    /// Raises `needed` to the format that its values need. Of several settings that need the same one, the first is named.
    fn raise_format(&self, needed: &mut NeededFormat);
    fn add_grants(&self, grants: &mut Vec<Grant>);
    fn redact(&mut self);
    fn check_ranges(&self) -> Result<(), Invalid>;
}

/// A field that holds any number of structs with rows.
pub(super) trait Parts<T> {
    fn parts(&self) -> &[T];
    fn parts_mut(&mut self) -> &mut [T];
}

impl<T> Parts<T> for T {
    fn parts(&self) -> &[T] {
        slice::from_ref(self)
    }
    fn parts_mut(&mut self) -> &mut [T] {
        slice::from_mut(self)
    }
}

impl<T> Parts<T> for Vec<T> {
    fn parts(&self) -> &[T] {
        self
    }
    fn parts_mut(&mut self) -> &mut [T] {
        self
    }
}

impl<T> Parts<T> for Option<T> {
    fn parts(&self) -> &[T] {
        self.as_slice()
    }
    fn parts_mut(&mut self) -> &mut [T] {
        self.as_mut_slice()
    }
}

impl<T> Parts<T> for Option<Box<T>> {
    fn parts(&self) -> &[T] {
        self.as_deref().map(slice::from_ref).unwrap_or_default()
    }
    fn parts_mut(&mut self) -> &mut [T] {
        self.as_deref_mut().map(slice::from_mut).unwrap_or_default()
    }
}

pub(super) fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}

pub(super) fn check_range<T>(field: &str, value: &T, range: RangeInclusive<T>) -> Result<(), Invalid>
where
    T: PartialOrd + Display,
{
    if range.contains(value) {
        return Ok(());
    }
    Err(Invalid::new(field, format!("'{value}' is not between {} and {}", range.start(), range.end())))
}

/// Implements [`Settings`] for structs.
macro_rules! settings {
    ($($type:ident {
        $($field:ident: $key:literal, $json:expr,
            $format:ident $(($($since:tt)*))?,
            $grant:ident $(($($argument:expr),*))?,
            $sensitivity:ident $(($hide:path))?
            $(, parts $parts:ident)? $(, range $range:expr)? $(, flags $flags:literal)?;
        )*
    })*) => {$(
        // A field without a row is missing in this initializer. The compiler's message for a pattern would not name it.
        const _: fn($type) -> $type = |all| $type { $($field: all.$field),* };

        impl expand::Settings for $type {
            const ROWS: &'static [SettingRow] = &[$(SettingRow {
                field: stringify!($field),
                key: $key,
                json: $json,
                format: settings!(@number $format $(($($since)*))?),
                sensitive: settings!(@sensitive $sensitivity $(($hide))?),
                flags: concat!($($flags)?),
                parts: settings!(@rows $($parts)?),
            }),*];

            fn raise_format(&self, _needed: &mut expand::NeededFormat) {$(
                settings!(@raise _needed, self.$field, $format $(($($since)*))?);
                $(for part in expand::Parts::<$parts>::parts(&self.$field) { part.raise_format(_needed); })?
            )*}

            fn add_grants(&self, grants: &mut Vec<Grant>) {$(
                grants.extend(grants::$grant(&self.$field $($(, $argument)*)?));
                $(for part in expand::Parts::<$parts>::parts(&self.$field) { part.add_grants(grants); })?
            )*}

            fn redact(&mut self) {$(
                $($hide(&mut self.$field);)?
                $(for part in expand::Parts::<$parts>::parts_mut(&mut self.$field) { part.redact(); })?
            )*}

            fn check_ranges(&self) -> Result<(), Invalid> {
                $(
                    $(expand::check_range(stringify!($field), &self.$field, $range)?;)?
                    $(expand::Parts::<$parts>::parts(&self.$field)
                        .iter()
                        .try_for_each($parts::check_ranges)
                        .map_err(|error| error.within(stringify!($field)))?;)?
                )*
                Ok(())
            }
        }
    )*};
    (@number original) => { None };
    (@number since($format:literal, $($rest:tt)*)) => { Some($format) };
    (@raise $needed:ident, $value:expr, original) => {};
    (@raise $needed:ident, $value:expr, since($format:literal, $what:expr)) => {
        if $format > $needed.0 && expand::is_set(&$value) {
            *$needed = ($format, $what);
        }
    };
    (@sensitive public) => { false };
    (@sensitive masked) => { true };
    (@sensitive hidden($hide:path)) => { true };
    (@rows) => { &[] };
    (@rows $parts:ident) => { $parts::ROWS };
}

pub(super) use settings;

#[cfg(test)]
mod tests {
    use super::super::row::JsonField;
    use super::super::{expand, grants};
    use super::*;

    struct Example {
        old: u32,
        new: u32,
    }

    settings! {
        Example {
            old: "old", JsonField::Elsewhere, original, free, public;
            new: "new", JsonField::Elsewhere, since(11, "a new setting"), free, public;
        }
    }

    #[test]
    fn a_new_setting_needs_its_format_only_if_it_is_used() {
        for (new, expected) in [(0, (0, "")), (1, (11, "a new setting"))] {
            let mut needed = (0, "");
            Example { old: 1, new }.raise_format(&mut needed);
            assert_eq!(needed, expected);
        }
    }
}
