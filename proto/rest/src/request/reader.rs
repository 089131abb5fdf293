//! A deserializer for parsed JSON with the rules of Go's `encoding/json`.

use std::vec;

use serde::de::value::{BorrowedStrDeserializer, MapDeserializer, SeqDeserializer};
use serde::de::{
    DeserializeSeed, Deserializer, Error as _, Expected, IntoDeserializer, MapAccess, Unexpected, Visitor,
};
use serde_json::{Map, Value, json};

use super::error::DecodeError;
use super::missing::is_missing;

/// The largest integer that Docker's clients can read.
const INTEGER_MAX: u64 = i64::MAX.unsigned_abs();

/// Which unknown fields are refused if they have a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RefusedFields {
    /// Those of Docker's that Skep does not support.
    Listed,
    /// All of them.
    Every,
}

/// Deserializes a value.
#[derive(Debug)]
pub(super) struct Reader {
    value: Value,
    unknown: RefusedFields,
}

impl Reader {
    pub(super) fn new(value: Value, unknown: RefusedFields) -> Self {
        Self { value, unknown }
    }

    /// The same, with `zero` in place of null.
    fn or(self, zero: Value) -> Self {
        if self.value.is_null() { Self { value: zero, ..self } } else { self }
    }

    /// Reads this value as a struct. With one way to do so, the derived code of each struct is compiled once.
    fn into_fields(
        mut self,
        name: &'static str,
        known: &'static [&'static str],
        expected: &dyn Expected,
    ) -> Result<StructFields, DecodeError> {
        let fields = match self.value.take() {
            Value::Null => Vec::new(),
            Value::Object(given) => self.fields(name, known, given)?,
            // Some languages write an empty object as `[]`.
            Value::Array(items) => known.iter().copied().zip(items).collect(),
            other => return Err(DecodeError::invalid_type(unexpected(&other), expected)),
        };
        Ok(StructFields { fields: fields.into_iter(), unknown: self.unknown, next: None })
    }

    /// The fields of a struct under the names that `known` has for them. Null means that a field is missing.
    fn fields(
        &self,
        name: &'static str,
        known: &'static [&'static str],
        given: Map<String, Value>,
    ) -> Result<Vec<(&'static str, Value)>, DecodeError> {
        let mut fields: Vec<(&'static str, Value)> = Vec::with_capacity(given.len());
        for (key, value) in given.into_iter().filter(|(_, value)| !value.is_null()) {
            let exact = known.iter().find(|field| **field == key);
            let alike = || known.iter().find(|field| field.eq_ignore_ascii_case(&key));
            let Some(field) = exact.or_else(alike) else {
                if self.refuses(name, &key, &value) {
                    return Err(DecodeError::unsupported(key));
                }
                continue;
            };
            match fields.iter_mut().find(|(present, _)| present == field) {
                // A name that is written exactly wins.
                Some(present) if exact.is_some() => present.1 = value,
                Some(_) => {}
                None => fields.push((field, value)),
            }
        }
        Ok(fields)
    }

    fn refuses(&self, name: &str, key: &str, value: &Value) -> bool {
        match self.unknown {
            RefusedFields::Listed => is_missing(name, key, value),
            RefusedFields::Every => !asks_for_nothing(value),
        }
    }
}

fn unexpected(value: &Value) -> Unexpected<'_> {
    match value {
        Value::Null => Unexpected::Unit,
        Value::Bool(flag) => Unexpected::Bool(*flag),
        Value::Number(number) => match number.as_i64() {
            Some(integer) => Unexpected::Signed(integer),
            None => Unexpected::Float(number.as_f64().unwrap_or_default()),
        },
        Value::String(text) => Unexpected::Str(text),
        Value::Array(_) => Unexpected::Seq,
        Value::Object(_) => Unexpected::Map,
    }
}

/// Whether a value has no effect, like `false`, `0`, `""` or `{}`. Clients send many such fields.
pub(super) fn asks_for_nothing(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(asks_for_nothing),
    }
}

/// Deserializes null as the zero value of the requested type.
macro_rules! null_is {
    ($($method:ident: $zero:expr,)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
            self.or($zero).deserialize_any(visitor)
        })*
    };
}

impl<'de> Deserializer<'de> for Reader {
    type Error = DecodeError;

    null_is! {
        deserialize_bool: false.into(),
        deserialize_i8: 0.into(),
        deserialize_i16: 0.into(),
        deserialize_i32: 0.into(),
        deserialize_i64: 0.into(),
        deserialize_u8: 0.into(),
        deserialize_u16: 0.into(),
        deserialize_u32: 0.into(),
        deserialize_u64: 0.into(),
        deserialize_f32: 0.into(),
        deserialize_f64: 0.into(),
        deserialize_str: "".into(),
        deserialize_string: "".into(),
        deserialize_seq: json!([]),
        deserialize_map: json!({}),
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
        let unknown = self.unknown;
        match self.value {
            Value::Null => visitor.visit_unit(),
            Value::Bool(flag) => visitor.visit_bool(flag),
            Value::String(text) => visitor.visit_string(text),
            Value::Number(number) => match (number.as_u64(), number.as_i64()) {
                (Some(large), _) if large > INTEGER_MAX => Err(DecodeError::custom(format!(
                    "{large} is too large: the largest number is {INTEGER_MAX}"
                ))),
                (Some(positive), _) => visitor.visit_u64(positive),
                (None, Some(negative)) => visitor.visit_i64(negative),
                (None, None) => visitor.visit_f64(number.as_f64().unwrap_or_default()),
            },
            Value::Array(items) => {
                let items = items.into_iter().map(|item| Self::new(item, unknown));
                visitor.visit_seq(SeqDeserializer::new(items))
            }
            Value::Object(entries) => {
                let entries = entries.into_iter().map(|(key, value)| (key, Self::new(value, unknown)));
                visitor.visit_map(MapDeserializer::new(entries))
            }
        }
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, DecodeError> {
        if self.value.is_null() { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        known: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        let fields = self.into_fields(name, known, &visitor)?;
        visitor.visit_map(fields)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _name: &'static str,
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, DecodeError> {
        self.value.deserialize_enum(name, variants, visitor).map_err(DecodeError::custom)
    }

    serde::forward_to_deserialize_any! {
        i128 u128 char bytes byte_buf unit unit_struct tuple tuple_struct identifier ignored_any
    }
}

impl<'de> IntoDeserializer<'de, DecodeError> for Reader {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// The fields of a struct.
struct StructFields {
    fields: vec::IntoIter<(&'static str, Value)>,
    unknown: RefusedFields,
    next: Option<(&'static str, Value)>,
}

impl<'de> MapAccess<'de> for StructFields {
    type Error = DecodeError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, DecodeError> {
        self.next = self.fields.next();
        let key = self.next.as_ref().map(|(field, _)| BorrowedStrDeserializer::new(field));
        key.map(|key| seed.deserialize(key)).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, DecodeError> {
        let (field, value) = self.next.take().unwrap_or_default();
        let reader = Reader::new(value, self.unknown);
        seed.deserialize(reader).map_err(|error| error.within(field))
    }
}
