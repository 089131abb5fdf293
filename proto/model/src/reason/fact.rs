//! The types that a reason's facts can have, and how they are stored.

use std::net::Ipv4Addr;

use super::Redactable;
use crate::TaskId;

pub(super) trait Fact: Sized {
    fn encode(&self) -> String;

    fn decode(text: String) -> Option<Self>;

    fn replace_output(&mut self, _with: &str) {}

    #[cfg(feature = "testing")]
    fn example(number: u8) -> Self;
}

macro_rules! parsed_facts {
    ($($type:ty: $example:expr),+) => {$(
        impl Fact for $type {
            fn encode(&self) -> String {
                self.to_string()
            }

            fn decode(text: String) -> Option<Self> {
                text.parse().ok()
            }

            #[cfg(feature = "testing")]
            fn example(number: u8) -> Self {
                $example(number)
            }
        }
    )+};
}
parsed_facts!(
    String: |number| format!("fact {number}"),
    bool: |number| number > 127,
    i32: i32::from,
    u32: u32::from,
    u64: u64::from,
    Ipv4Addr: |number| Ipv4Addr::new(10, 0, 0, number),
    TaskId: |number| TaskId::new(u128::from(number))
);

/// The offset of the output, if any, then a colon and the text.
impl Fact for Redactable {
    fn encode(&self) -> String {
        format!("{}:{self}", self.output_at().map(|at| at.to_string()).unwrap_or_default())
    }

    fn decode(text: String) -> Option<Self> {
        let (at, text) = text.split_once(':')?;
        Some(Self::new(text.to_owned(), if at.is_empty() { None } else { Some(at.parse().ok()?) }))
    }

    fn replace_output(&mut self, with: &str) {
        Self::replace_output(self, with);
    }

    #[cfg(feature = "testing")]
    fn example(number: u8) -> Self {
        Self::output(format!("output: {number}"))
    }
}
