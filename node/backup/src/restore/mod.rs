//! Restores a snapshot. One thread walks its trees and creates the entries; others fetch and write the content of files.
//!
//! Nothing can leave the destination: a name is one plain component, every entry is created anew, and no link is followed.

mod attributes;
mod content;
mod dump;
mod links;
mod run;
mod walk;

#[cfg(test)]
mod forged_test;
