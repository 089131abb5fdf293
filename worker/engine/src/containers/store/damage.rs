//! Containers whose records cannot be read, because they are damaged or of another version. They are kept,
//! and their records are never written over.

use std::collections::BTreeSet;

use serde_json::{Map, Value};
use skep_model::limits;

use super::migration;
use crate::containers::model::container::StoredContainer;
use crate::containers::model::container::{ContainerInfo, Damage};
use crate::containers::model::state::ContainerState;

/// Number of digits of the id that replace an unknown name.
const SHORT_DIGITS: usize = 12;

/// Reads what is still readable of a container's record. Each field is tried on its own: a record of another
/// version differs in few of them.
pub(crate) fn rescue(id: &str, bytes: &[u8], reason: String) -> (StoredContainer, Damage) {
    let record = migration::parse(bytes).unwrap_or_default();
    let (info, known) = readable_fields(record.get("info").and_then(Value::as_object));
    let mut info = ContainerInfo { id: id.to_owned(), ..info };
    if info.name.is_empty() {
        info.name = id.chars().take(SHORT_DIGITS).collect();
    }
    if !known.contains("stop_grace_ms") {
        info.stop_grace_ms = u64::try_from(limits::STOP_GRACE_DEFAULT.as_millis()).unwrap_or_default();
    }
    info.logs |= !known.contains("logs");
    if let Some(standalone) = &mut info.standalone {
        standalone.auto_remove = false;
    }
    let ended = record.get("ended").cloned().unwrap_or_default();
    let ended = serde_json::from_value::<Option<ContainerState>>(ended).unwrap_or_default();
    let damage =
        Damage { reason, any_image: !known.contains("image_id"), any_volume: !known.contains("mounts") };
    (StoredContainer { info, ended }, damage)
}

/// The record of a container with every field that can be read, and the names of these fields.
fn readable_fields(fields: Option<&Map<String, Value>>) -> (ContainerInfo, BTreeSet<&str>) {
    let (mut info, mut known) = (ContainerInfo::default(), BTreeSet::new());
    let Ok(Value::Object(mut good)) = serde_json::to_value(&info) else { return (info, known) };
    for (name, value) in fields.into_iter().flatten() {
        let Some(before) = good.get(name).cloned() else { continue };
        good.insert(name.clone(), value.clone());
        match serde_json::from_value(Value::Object(good.clone())) {
            Ok(with_field) => {
                info = with_field;
                known.insert(name.as_str());
            }
            Err(_) => drop(good.insert(name.clone(), before)),
        }
    }
    (info, known)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::model::state::Phase;
    use crate::networks::connection::NetworkConnection;

    fn rescued(damage: impl Fn(String) -> String) -> (StoredContainer, Damage) {
        let networks = vec![NetworkConnection { address: "10.0.0.2".into(), ..NetworkConnection::default() }];
        let info = ContainerInfo {
            id: "abcdef0123456789".into(),
            name: "db".into(),
            image_id: "sha256:1".into(),
            networks,
            stop_grace_ms: 7,
            ..ContainerInfo::default()
        };
        let ended = Some(ContainerState { phase: Phase::Exited, exit_code: Some(3), ..Default::default() });
        let text = serde_json::to_string(&StoredContainer { info, ended }).unwrap();
        rescue("abcdef0123456789", damage(text).as_bytes(), "why".into())
    }

    #[test]
    fn one_damaged_field_costs_no_other() {
        let (stored, damage) = rescued(|text| text.replace("\"mounts\":[]", "\"mounts\":\"x\""));
        let info = stored.info;
        assert_eq!((info.name.as_str(), info.networks[0].address.as_str()), ("db", "10.0.0.2"));
        assert_eq!((info.stop_grace_ms, stored.ended.unwrap().exit_code), (7, Some(3)));
        assert_eq!(damage, Damage { reason: "why".into(), any_image: false, any_volume: true });
    }

    #[test]
    fn nothing_to_read_leaves_the_id() {
        for text in ["", "{\"info\":", "[]", "{}"] {
            let (stored, damage) = rescued(|_| text.to_owned());
            let info = stored.info;
            assert_eq!((info.id.as_str(), info.name.as_str()), ("abcdef0123456789", "abcdef012345"));
            assert!(info.logs && info.stop_grace_ms > 0 && stored.ended.is_none());
            assert!(damage.any_image && damage.any_volume);
        }
    }
}
