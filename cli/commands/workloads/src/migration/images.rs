//! Copies an image from one engine to another.

use http::Method;
use http_body_util::BodyExt;
use serde_json::Value;
use skep_client::{Body, Engine, Failure, Query};
use skep_model::ImageReference;

use super::inventory::text;

const TAR: &str = "application/x-tar";

/// The id of an image, if the engine has it.
pub(super) async fn id_of(engine: &Engine, name: &str) -> Option<String> {
    let image: Value = engine.get(&format!("/images/{}/json", Query::segment(name))).await.ok()?;
    Some(text(&image["Id"]))
}

/// Copies it by its id, because its name may have moved on since the containers were created.
pub(super) async fn copy(from: &Engine, to: &Engine, id: &str, name: &str) -> Result<(), Failure> {
    let failed =
        |reason: &dyn std::fmt::Display| Failure::operation(format!("cannot copy image {name}"), reason);
    let name: ImageReference = name.parse().map_err(|error| failed(&error))?;
    let mut loaded = id_of(to, id).await;
    if loaded.is_none() {
        let archive = from.send(Method::GET, &format!("/images/{id}/get"), TAR, Body::default()).await?;
        let answer = to
            .send(Method::POST, "/images/load?quiet=0", TAR, archive.map_err(std::io::Error::other).boxed())
            .await?;
        let lines = answer.collect().await.map_err(|error| failed(&error))?.to_bytes();
        for line in serde_json::Deserializer::from_slice(&lines).into_iter::<Value>().map_while(Result::ok) {
            if let Some(error) = line["error"].as_str() {
                return Err(failed(&error));
            }
            // With containerd's image store, Docker has other ids than Skep.
            if let Some(("Loaded image ID" | "Loaded image", id)) =
                text(&line["stream"]).trim().split_once(": ")
            {
                loaded = Some(id.to_owned());
            }
        }
    }
    let id = loaded.ok_or_else(|| failed(&"the engine has not loaded it"))?;
    let path = Query::new(format!("/images/{}/tag", Query::segment(&id)))
        .with("repo", name.repository())
        .with("tag", name.tag().unwrap_or("latest"));
    to.json::<Value>(Method::POST, path.as_str(), &Value::Null).await.map(drop)
}
