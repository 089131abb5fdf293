//! Converts images to the API's format.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use skep_image::{HistoryStep, Image};
use skep_model::ImageReference;
use skep_rest::{ImageConfig, ImageInspect, ImageStep, ImageSummary, from_rfc3339};

/// Docker's id for steps that have no image of their own.
const MISSING: &str = "<missing>";

/// All images, newest first; `containers` contains the number of containers for each image id.
pub(crate) fn summaries(images: &[Image], containers: &BTreeMap<String, i64>) -> Vec<ImageSummary> {
    let mut users = BTreeMap::<&String, usize>::new();
    for layer in images.iter().flat_map(|image| &image.layers) {
        *users.entry(layer).or_default() += 1;
    }
    let summary = |image: &Image| {
        let layers = image.layers.iter().zip(&image.layer_bytes);
        let shared = layers.filter(|(layer, _)| users.get(layer).is_some_and(|users| *users > 1));
        let id = image.id.to_string();
        ImageSummary {
            containers: containers.get(&id).copied().unwrap_or_default(),
            id,
            parent_id: String::new(),
            repo_tags: names(&image.references),
            repo_digests: names(&image.shown_digests()),
            created: seconds(&image.created),
            created_ns: from_rfc3339(&image.created).as_nanos(),
            size: image.size_bytes,
            shared_size: i64::try_from(shared.map(|(_, bytes)| bytes).sum::<u64>()).unwrap_or(i64::MAX),
            labels: Some(image.config.labels.clone()),
        }
    };
    let mut summaries: Vec<ImageSummary> = images.iter().map(summary).collect();
    summaries.sort_by_key(|image| std::cmp::Reverse(image.created_ns));
    summaries
}

/// The full description of an image. `raw` is its original configuration.
pub(crate) fn inspected(image: &Image, raw: &[u8]) -> ImageInspect {
    let raw: Value = serde_json::from_slice(raw).unwrap_or_default();
    let text = |key: &str| raw.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    let layers =
        raw.pointer("/rootfs/diff_ids").filter(|ids| ids.as_array().is_some_and(|ids| !ids.is_empty()));
    ImageInspect {
        id: image.id.to_string(),
        repo_tags: names(&image.references),
        repo_digests: names(&image.shown_digests()),
        parent: text("parent"),
        comment: text("comment"),
        created: image.created.clone(),
        author: text("author"),
        config: config(image, &raw),
        architecture: image.architecture.clone(),
        variant: text("variant"),
        os: if image.os.is_empty() { "linux".into() } else { image.os.clone() },
        size: image.size_bytes,
        // The built-in image's configuration lists no layers.
        root_fs: json!({ "Type": "layers", "Layers": layers.cloned().unwrap_or_else(|| json!(image.layers)) }),
    }
}

fn config(image: &Image, raw: &Value) -> ImageConfig {
    let config = &image.config;
    let some = |list: &Vec<String>| (!list.is_empty()).then(|| list.clone());
    let set = |words: &[String]| words.iter().map(|word| (word.clone(), json!({}))).collect();
    let given =
        |key: &str| raw.get("config").and_then(|config| config.get(key)).filter(|value| !value.is_null());
    let words = |key: &str| given(key).and_then(|value| serde_json::from_value(value.clone()).ok());
    ImageConfig {
        user: config.user.clone(),
        env: some(&config.env),
        entrypoint: some(&config.entrypoint),
        cmd: some(&config.cmd),
        working_dir: config.working_dir.clone(),
        exposed_ports: Some(set(&config.exposed_ports)),
        volumes: Some(set(&config.volumes)).filter(|all: &BTreeMap<_, _>| !all.is_empty()),
        labels: Some(config.labels.clone()),
        stop_signal: config.stop_signal.clone().unwrap_or_default(),
        healthcheck: given("Healthcheck").cloned(),
        shell: words("Shell"),
        on_build: words("OnBuild"),
    }
}

/// The steps that created an image, the last one first. The last step has the id of the image itself.
pub(crate) fn steps(image: &Image, steps: Vec<HistoryStep>) -> Vec<ImageStep> {
    let step = |(at, step): (usize, HistoryStep)| ImageStep {
        id: if at == 0 { image.id.to_string() } else { MISSING.to_owned() },
        created: seconds(&step.created),
        created_by: step.created_by,
        tags: (at == 0).then(|| names(&image.references)).filter(|names| !names.is_empty()),
        size: step.size_bytes,
        comment: step.comment,
    };
    steps.into_iter().enumerate().map(step).collect()
}

/// Names in their short form.
fn names(canonical: &[String]) -> Vec<String> {
    let short =
        |name: &String| name.parse::<ImageReference>().map_or_else(|_| name.clone(), |name| name.to_string());
    canonical.iter().map(short).collect()
}

fn seconds(moment: &str) -> i64 {
    i64::try_from(from_rfc3339(moment).as_nanos() / 1_000_000_000).unwrap_or_default()
}
