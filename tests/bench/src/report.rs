//! Writes the results as JSON.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::row::Row;
use crate::suite::Outcome;

/// Writes all samples to a JSON file, with times in seconds and memory in KiB.
///
/// # Errors
/// If the file cannot be written.
pub fn write(path: &Path, outcome: &Outcome) -> Result<()> {
    let rows: Vec<Value> = outcome.rows.iter().map(row).collect();
    let report = json!({
        "machine": outcome.machine,
        "load": { "start": outcome.load_start, "end": outcome.load_end },
        "versions": Value::from_iter(outcome.versions.iter().cloned()),
    "rows": rows,
        "notes": outcome.notes,
    });
    std::fs::write(path, format!("{report:#}\n")).with_context(|| format!("write {}", path.display()))
}

fn row(row: &Row) -> Value {
    let samples = row.measured.sides().iter().map(|(side, samples)| (*side, samples.all()));
    let bounds = row.bounds.iter().map(|bound| {
json!({ "side": bound.side(), "bound": row.bound_text(*bound), "holds": row.verdict(*bound) })
});
    json!({
        "name": row.name,
        "title": row.title,
        "unit": row.unit.kept_in(),
        "samples": Value::from_iter(samples),
        "bounds": Value::from_iter(bounds),
    })
}
