//! Has an HTTP endpoint write the record. The requests are those of lego's provider `httpreq`, for which servers exist.

use serde_json::json;
use skep_model::{ChallengeRecord, DnsProvider};

use super::provider::{Edit, send, with_json};

pub(super) async fn edit(
    client: &reqwest::Client,
    provider: &DnsProvider,
    record: &ChallengeRecord,
    edit: Edit,
) -> Result<(), String> {
    let action = if edit == Edit::Add { "present" } else { "cleanup" };
    let mut request = client.post(format!("{}/{action}", provider.server.trim_end_matches('/')));
    if !provider.key.is_empty() {
        request = request.basic_auth(&provider.key, Some(String::from_utf8_lossy(&provider.secret.0)));
    }
    let body = json!({"fqdn": format!("{}.", record.name), "value": record.value});
    // Its answer is not shown: all who may see the route would read it, and it may have the credentials of the provider.
    match send(with_json(request, &body)).await?.0 {
        status if status.is_success() => Ok(()),
        status => Err(format!("the hook answered {status}")),
    }
}
