//! Reads archives in the format of `docker save`: `manifest.json` names the files of each image
//! (<https://github.com/moby/docker-image-spec>, "Combined Image JSON + Filesystem Changeset Format").

use std::collections::BTreeMap;

use serde::Deserialize;

use super::spool::{Spool, json};
use super::{Archived, ArchivedLayer};
use crate::Error;
use crate::description::digest;

/// The file that identifies the format.
pub(super) const MANIFEST: &str = "manifest.json";
/// Directory in which newer versions store files, named by their digests.
const BLOBS: &str = "blobs/sha256/";

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ManifestItem {
    config: String,
    repo_tags: Option<Vec<String>>,
    layers: Option<Vec<String>>,
}

/// The images in the archive.
pub(super) fn images(spool: &Spool) -> Result<Vec<Archived>, Error> {
    let items: Vec<ManifestItem> = json(MANIFEST, &spool.bytes(MANIFEST)?)?;
    // Items with the same configuration are one image.
    let mut places = BTreeMap::new();
    let mut distinct: Vec<ManifestItem> = Vec::new();
    for item in items {
        spool.spend(1 + item.repo_tags.iter().chain(&item.layers).map(Vec::len).sum::<usize>(), 0)?;
        let place = *places.entry(spool.get(&item.config)?).or_insert(distinct.len());
        match distinct.get_mut(place) {
            Some(first) => {
                first.repo_tags.get_or_insert_default().extend(item.repo_tags.into_iter().flatten())
            }
            None => distinct.push(item),
        }
    }
    distinct.into_iter().map(|item| image(spool, item)).collect()
}

fn image(spool: &Spool, item: ManifestItem) -> Result<Archived, Error> {
    let config = spool.bytes(&item.config)?;
    if let Some(expected) = stated(&item.config) {
        let found = digest::of(&config);
        if found != expected {
            return Err(Error::Mismatch { what: format!("'{}'", item.config), expected, found });
        }
    }
    let references =
        item.repo_tags.unwrap_or_default().iter().map(|tag| tag.parse()).collect::<Result<_, _>>()?;
    let layer = |name: String| {
        let place = spool.get(&name)?;
        let digest = name.strip_prefix(BLOBS).filter(|digits| skep_model::is_sha256_hex(digits));
        let stated = digest.map(|digits| (format!("sha256:{digits}"), place.size));
        Ok(ArchivedLayer { place, stated, name })
    };
    let layers = item.layers.unwrap_or_default().into_iter().map(layer).collect::<Result<_, Error>>()?;
    Ok(Archived { config, references, layers })
}

/// The digest that a file's name states: `<digits>.json`, or `<digits>` in the directory of blobs.
fn stated(name: &str) -> Option<String> {
    let digits = name.strip_prefix(BLOBS).or_else(|| name.strip_suffix(".json"))?;
    skep_model::is_sha256_hex(digits).then(|| format!("sha256:{digits}"))
}
