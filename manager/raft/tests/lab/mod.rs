//! Managers in one process for the tests, with an in-memory network and disks that lose what was not synced.
#![allow(dead_code, unused_imports, reason = "each test binary uses a part of it")]

mod managers;

pub(crate) use managers::{
    CLUSTER, Cluster, LIMIT, Ledger, Manager, address, options, put, until, until_within,
};
