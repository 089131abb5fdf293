//! What all reasons have in common, and the macro that defines one from its table.

use std::fmt::Display;

/// An enum whose variants have a stable code, facts, and a wording for users.
pub trait Reason: Clone + Display + PartialEq {
    /// The variant's name in stored data and in the API. It never changes.
    fn code(&self) -> &'static str;

    /// The fields, in their order. A new one may only be added under a new code.
    fn facts(&self) -> Vec<String>;

    /// None if this version does not know the code, or the facts do not fit it.
    fn from_facts(code: &str, facts: Vec<String>) -> Option<Self>;

    /// Replaces what a program in a container has printed.
    fn replace_output(&mut self, with: &str);
}

/// Defines a reason, and an enum of its variants without their facts. A row is `Variant { facts } = "code" => (wording);`,
/// where the wording holds the arguments of `format!`.
macro_rules! reasons {
    (
        $(#[$meta:meta])* $name:ident, $kind:ident;
        $($(#[$doc:meta])* $variant:ident $({ $($fact:ident: $type:ty),+ })? = $code:literal => ($($wording:tt)+);)+
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum $name {
            $($(#[$doc])* $variant $({ $($fact: $type),+ })?,)+
        }

        #[doc = concat!("The variants of [`", stringify!($name), "`] without their facts, as clients know them.")]
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $kind {
            $($variant,)+
        }

        impl $kind {
            pub const CODES: &[&str] = &[$($code,)+];

            pub fn from_code(code: &str) -> Option<Self> {
                match code {
                    $($code => Some(Self::$variant),)+
                    _ => None,
                }
            }
        }

        impl $name {
            pub fn kind(&self) -> $kind {
                match self {
                    $(Self::$variant { .. } => $kind::$variant,)+
                }
            }
        }

        impl $crate::Reason for $name {
            fn code(&self) -> &'static str {
                $kind::CODES[self.kind() as usize]
            }

            fn facts(&self) -> Vec<String> {
                match self {
                    $(Self::$variant $({ $($fact),+ })? => vec![$($(super::fact::Fact::encode($fact)),+)?],)+
                }
            }

            fn from_facts(code: &str, facts: Vec<String>) -> Option<Self> {
                let mut facts = facts.into_iter();
                Some(match $kind::from_code(code)? {
                    $($kind::$variant => Self::$variant $({ $($fact: super::fact::Fact::decode(facts.next()?)?),+ })?,)+
                })
            }

            fn replace_output(&mut self, with: &str) {
                match self {
                    $(Self::$variant $({ $($fact),+ })? => { $($(super::fact::Fact::replace_output($fact, with);)+)? })+
                }
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self {
                    $(Self::$variant $({ $($fact),+ })? => write!(out, $($wording)+),)+
                }
            }
        }

        /// Any variant, with examples as facts. A derived generator would be too large for the stack.
        #[cfg(feature = "testing")]
        impl proptest::arbitrary::Arbitrary for $name {
            type Parameters = ();
            type Strategy = proptest::strategy::BoxedStrategy<Self>;

            fn arbitrary_with((): ()) -> Self::Strategy {
                use proptest::strategy::Strategy;
                let of = |(code, number): (&str, u8)| match $kind::from_code(code)? {
                    $($kind::$variant => Some(Self::$variant $({ $($fact: super::fact::Fact::example(number)),+ })?),)+
                };
                (proptest::sample::select($kind::CODES), 0..=u8::MAX).prop_filter_map("no such code", of).boxed()
            }
        }
    };
}

pub(super) use reasons;
