//! Writes the record with version 4 of Cloudflare's API.

use http::Method;
use serde_json::{Value, json};
use skep_model::{ChallengeRecord, DnsProvider};

use super::provider::{Edit, and_parents, send, with_json};

const API: &str = "https://api.cloudflare.com/client/v4";
/// The shortest that all plans allow.
const TTL_SECONDS: u32 = 60;

pub(super) async fn edit(
    client: &reqwest::Client,
    provider: &DnsProvider,
    record: &ChallengeRecord,
    edit: Edit,
) -> Result<(), String> {
    let api = Api { client, provider };
    let records = format!("zones/{}/dns_records", api.zone(&record.name).await?);
    let listed =
        api.call(Method::GET, &format!("{records}?type=TXT&name.exact={}", record.name), None).await?;
    let is_own =
        |it: &&Value| it["content"].as_str().is_some_and(|text| text.trim_matches('"') == record.value);
    let own: Vec<&str> =
        listed.as_array().into_iter().flatten().filter(is_own).filter_map(|it| it["id"].as_str()).collect();
    if edit == Edit::Remove {
        for id in own {
            api.call(Method::DELETE, &format!("{records}/{id}"), None).await?;
        }
    } else if own.is_empty() {
        let content = format!("\"{}\"", record.value);
        let new = json!({"type": "TXT", "name": record.name, "content": content, "ttl": TTL_SECONDS});
        api.call(Method::POST, &records, Some(new)).await?;
    }
    Ok(())
}

struct Api<'a> {
    client: &'a reqwest::Client,
    provider: &'a DnsProvider,
}

impl Api<'_> {
    /// The id of the closest zone that the token may see.
    async fn zone(&self, name: &str) -> Result<String, String> {
        for zone in and_parents(name).filter(|zone| zone.contains('.') && !zone.starts_with('_')) {
            if let Some(id) =
                self.call(Method::GET, &format!("zones?name={zone}"), None).await?[0]["id"].as_str()
            {
                return Ok(id.to_owned());
            }
        }
        Err("the API token sees no zone with that name: give it Zone:Read and DNS:Edit for the zone".into())
    }

    /// Returns the `result` of the answer.
    async fn call(&self, method: Method, path: &str, body: Option<Value>) -> Result<Value, String> {
        let DnsProvider { server, secret, .. } = self.provider;
        let url = format!("{}/{path}", if server.is_empty() { API } else { server.trim_end_matches('/') });
        let mut request = self.client.request(method, url).bearer_auth(String::from_utf8_lossy(&secret.0));
        if let Some(body) = body {
            request = with_json(request, &body);
        }
        let (status, answer) = send(request).await?;
        let answer: Value = serde_json::from_slice(&answer).unwrap_or_default();
        if status.is_success() && answer["success"] != false {
            return Ok(answer["result"].clone());
        }
        Err(format!(
            "the API answered {status}: {}",
            answer["errors"][0]["message"].as_str().unwrap_or("no reason")
        ))
    }
}
