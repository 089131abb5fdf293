//! Tests for the rules of this project. Nothing here is part of the product.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests run programs"))]

#[cfg(test)]
mod calls;
#[cfg(test)]
mod client;
#[cfg(test)]
mod dependencies;
#[cfg(test)]
mod documents;
#[cfg(test)]
mod imports;
#[cfg(test)]
mod map;
#[cfg(test)]
mod packages;
#[cfg(test)]
mod plain;
#[cfg(test)]
mod sizes;
#[cfg(test)]
mod tables;
#[cfg(test)]
mod tree;
#[cfg(test)]
mod words;
