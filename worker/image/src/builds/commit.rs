//! Makes an image of what a container has written.

use std::path::Path;

use jiff::Timestamp;
use serde_json::{Value, json};
use skep_model::ImageReference;

use crate::description::changes;
use crate::description::config::ConfigFile;
use crate::{BuildLayers, Config, Error, Image, ImageId, ImageStore};

/// What an image of a container is like.
#[derive(Clone, Debug, Default)]
pub struct Commit {
    /// How containers of it run.
    pub config: Config,
    /// Dockerfile instructions that change this.
    pub changes: Vec<String>,
    /// What the container ran, for the image's history.
    pub created_by: String,
    /// A comment for the history.
    pub comment: String,
    /// Who made it.
    pub author: String,
}

impl ImageStore {
    /// Makes an image of the layers of `base` and of what overlayfs has written to a directory.
    ///
    /// # Errors
    /// When a change is not possible, the directory cannot be read, or the store cannot be written.
    pub fn commit(
        &self,
        base: &Image,
        written: &Path,
        mut commit: Commit,
        name: Option<ImageReference>,
    ) -> Result<ImageId, Error> {
        changes::apply_all(&mut commit.config, &commit.changes)?;
        let build = BuildLayers::new(self);
        let layer = build.copy(written)?;
        let layers: Vec<String> = base.layers.iter().cloned().chain([layer]).collect();
        let now = Timestamp::now().to_string();
        let wrong = |error: serde_json::Error| Error::Archive(format!("the image's configuration: {error}"));
        let file = ConfigFile::new(&commit.config, now.clone(), Vec::new(), String::new());
        let new = serde_json::to_value(&file).map_err(wrong)?;
        let mut whole: Value = serde_json::from_slice(&self.raw_config(&base.id)?).map_err(wrong)?;
        if let Some(fields) = whole.as_object_mut() {
            fields.insert("config".to_owned(), new.get("config").cloned().unwrap_or_default());
            fields.insert("created".to_owned(), json!(now));
            fields.insert("parent".to_owned(), json!(base.id));
            fields.insert("comment".to_owned(), json!(commit.comment));
            fields.insert("author".to_owned(), json!(commit.author));
            let step = json!({ "created": now, "created_by": commit.created_by, "comment": commit.comment });
            match fields.get_mut("history").and_then(Value::as_array_mut) {
                Some(history) => history.push(step),
                None => drop(fields.insert("history".to_owned(), json!([step]))),
            }
        }
        build.compose(whole, &layers, name.as_slice())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn what_a_container_wrote_is_a_layer_of_the_new_image() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let dir = |name: &str| {
            let dir = home.path().join(name);
            fs::create_dir(&dir).unwrap();
            fs::write(dir.join(name), name).unwrap();
            dir
        };
        let layers = BuildLayers::new(&store);
        let layer = layers.copy(&dir("a")).unwrap();
        let config =
            json!({ "architecture": "amd64", "os": "linux", "history": [{ "created_by": "first" }] });
        let base = layers.compose(config, &[layer], &[]).unwrap();
        let base = store.find(&base.to_string()).unwrap();
        let commit =
            Commit { changes: vec!["CMD [\"b\"]".into()], created_by: "sh".into(), ..Commit::default() };
        let id = store.commit(&base, &dir("b"), commit, Some("kept:1".parse().unwrap())).unwrap();
        let image = store.find("kept:1").unwrap();
        assert_eq!(
            (image.id.clone(), image.layers.len(), image.config.cmd.clone()),
            (id, 2, vec!["b".to_owned()])
        );
        let steps: Vec<_> = store.history(&image).unwrap().into_iter().map(|step| step.created_by).collect();
        assert!(steps.contains(&"first".to_owned()) && steps.contains(&"sh".to_owned()), "{steps:?}");
    }
}
