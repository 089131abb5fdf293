//! The daemon's setting `default-ulimits`.

use std::collections::BTreeMap;

use serde::Deserialize;
use skep_client::Failure;
use skep_model::{Ulimit, validate_ulimit};

/// A limit in the configuration file, as dockerd has it. Its key there is its name.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase", deny_unknown_fields)]
pub(super) struct FileUlimit {
    #[serde(alias = "name")]
    name: Option<String>,
    #[serde(alias = "soft")]
    soft: i64,
    #[serde(alias = "hard")]
    hard: i64,
}

/// The limits of the flags and of the file, checked. Of several flags for one limit, the last counts.
pub(super) fn checked(
    flags: Vec<Ulimit>,
    file: Option<BTreeMap<String, FileUlimit>>,
) -> Result<Vec<Ulimit>, Failure> {
    let read = |(key, FileUlimit { name, soft, hard })| Ulimit { name: name.unwrap_or(key), soft, hard };
    let all = file.into_iter().flatten().map(read).chain(flags);
    let by_name: BTreeMap<String, Ulimit> = all.map(|limit| (limit.name.clone(), limit)).collect();
    by_name
        .values()
        .try_for_each(validate_ulimit)
        .map_err(|error| Failure::Invalid(format!("default-{error}")))?;
    Ok(by_name.into_values().collect())
}
