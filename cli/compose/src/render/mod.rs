//! Renders the JSON of a service's spec as the keys and values of a Compose file, by the model's table of settings.
//! `stack import` writes the result as YAML, and plans compare it line by line.

mod json_fields;
mod settings;

pub use json_fields::JsonFields;
pub use settings::{ComposeKey, ComposeValue, render};
