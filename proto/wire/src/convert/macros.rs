//! Macros that implement conversions field by field.

/// Implements the conversion of a struct whose fields have the same names on both sides. Fields that are
/// messages are listed after `nested`, or after `defaulted` if they are left out when they are empty. After `optional`, one that is left
/// out is the default of its type.
/// A text with its meaning in a second field is listed after `worded`. `as` names the message if its name differs from the type's.
macro_rules! message {
    (
        $type:ident as $form:ident { $($field:ident),* $(,)? }
        $(nested { $($nested:ident),* $(,)? })? $(defaulted { $($added:ident),* $(,)? })?
        $(optional { $($optional:ident),* $(,)? })?
        $(worded { $($text:ident + $meaning:ident),* $(,)? })?
    ) => {
        impl crate::Wire for skep_model::$type {
            type Form = crate::v1::$form;
            fn to_wire(&self) -> Self::Form {
                crate::v1::$form {
                    $($field: crate::Wire::to_wire(&self.$field),)*
                    $($($nested: Some(crate::Wire::to_wire(&self.$nested)),)*)?
                    $($($added: Some(crate::Wire::to_wire(&self.$added))
                        .filter(|form| *form != Default::default()),)*)?
                    $($($optional: (self.$optional != Default::default())
                        .then(|| crate::Wire::to_wire(&self.$optional)),)*)?
                    $($($text: $crate::convert::Worded::text(&self.$text),
                        $meaning: $crate::convert::Worded::meaning(&self.$text),)*)?
                }
            }
            fn from_wire(form: Self::Form) -> Result<Self, crate::WireError> {
                Ok(Self {
                    $($field: crate::Wire::from_wire(form.$field)?,)*
                    $($($nested: $crate::convert::required(
                        form.$nested, concat!(stringify!($form), ".", stringify!($nested)))?,)*)?
                    $($($added: crate::Wire::from_wire(form.$added.unwrap_or_default())?,)*)?
                    $($($optional: form.$optional.map(crate::Wire::from_wire).transpose()?.unwrap_or_default(),)*)?
                    $($($text: $crate::convert::Worded::read(form.$text, form.$meaning),)*)?
                })
            }
        }
    };
    ($type:ident { $($fields:tt)* } $($nested:tt)*) => {
        $crate::convert::message!($type as $type { $($fields)* } $($nested)*);
    };
}

/// Implements the conversion of an enum without data. The message's zero value means "unspecified" and is an
/// error.
macro_rules! words {
    ($type:ident { $($word:ident),+ $(,)? }) => {
        impl crate::Wire for skep_model::$type {
            type Form = i32;
            fn to_wire(&self) -> i32 {
                match self { $(Self::$word => crate::v1::$type::$word as i32,)+ }
            }
            fn from_wire(form: i32) -> Result<Self, crate::WireError> {
                match crate::v1::$type::try_from(form) {
                    $(Ok(crate::v1::$type::$word) => Ok(Self::$word),)+
                    Ok(crate::v1::$type::Unspecified) | Err(_) => {
                        Err(crate::WireError::Value { field: stringify!($type), value: form.to_string() })
                    }
                }
            }
        }
    };
}

/// The same for an enum that was added to an existing message. Here the zero value is the first variant,
/// which is the default.
macro_rules! defaulted_words {
    ($type:ident { $($word:ident),+ $(,)? }) => {
        impl crate::Wire for skep_model::$type {
            type Form = i32;
            fn to_wire(&self) -> i32 {
                match self { $(Self::$word => crate::v1::$type::$word as i32,)+ }
            }
            fn from_wire(form: i32) -> Result<Self, crate::WireError> {
                match crate::v1::$type::try_from(form) {
                    $(Ok(crate::v1::$type::$word) => Ok(Self::$word),)+
                    Err(_) => Err(crate::WireError::Value { field: stringify!($type), value: form.to_string() }),
                }
            }
        }
    };
}

pub(crate) use {defaulted_words, message, words};
