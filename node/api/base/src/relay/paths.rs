//! Asks another node what it has at some paths.

use std::time::Duration;

use skep_model::NodeId;
use skep_rest::NodePath;

use super::reports;
use crate::context::api::Api;
use crate::http::refusal::{Refusal, unavailable};

/// A path may lead to a file server that hangs.
const PATIENCE: Duration = Duration::from_secs(5);

/// `parameter` is another one of `GET /system/paths`.
pub async fn look(
    api: &Api,
    node: NodeId,
    paths: &[String],
    parameter: Option<(&str, String)>,
) -> Result<Vec<NodePath>, Refusal> {
    let escaped = |path: &String| String::from_iter(path.bytes().map(|byte| format!("%{byte:02X}")));
    let mut pairs: Vec<String> = paths.iter().map(|path| format!("path={}", escaped(path))).collect();
    pairs.extend(parameter.map(|(key, value)| format!("{key}={}", escaped(&value))));
    let query = pairs.join("&");
    let answer = api.env.timeout(PATIENCE, reports::read(api, node, &format!("/system/paths?{query}"))).await;
    answer.map_err(|_| unavailable("the node did not answer in time"))?
}
