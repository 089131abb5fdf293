//! Conversions between messages and model types. The macros name every field on both sides, so a missing
//! field is a compile error.

mod access;
mod alerts;
mod ca;
mod choice;
mod common;
mod content;
mod dispatcher;
mod doctor;
mod host_settings;
mod images;
mod macros;
mod object;
mod relay;
mod release;
#[cfg(test)]
mod round_trip_test;
mod route;
mod spec;
mod store;
mod volume;
mod wire;
mod worded;

pub use ca::Certified;
pub use dispatcher::{Session, SessionUpdate};
pub(crate) use macros::{defaulted_words, message, words};
pub(crate) use wire::required;
pub use wire::{Wire, decode, encode};
use worded::Worded;
