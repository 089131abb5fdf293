//! Keeps the settings that Docker does not have through an update by a client that cannot know them.
//!
//! Such a client reads a spec into Docker's types, which drops these fields, and sends the rest back as the whole spec.
//! The versions of secrets and configs are not kept: `docker stack deploy` relies on getting the latest ones.

use std::collections::BTreeMap;

use serde_json::Value;

use super::ServiceSpec;

/// Objects, as JSON pointers, and their fields that Docker does not have.
const FIELDS: [(&str, &[&str]); 4] = [
    ("", &["DependsOn", "PreStart", "Schedule", "Routes", "Canary", "VolumePolicies"]),
    ("/TaskTemplate/Resources", &["SwapBytes"]),
    (
        "/TaskTemplate/ContainerSpec",
        &[
            "PostStart",
            "PreStop",
            "ProjectFiles",
            "PullPolicy",
            "Privileged",
            "Devices",
            "ShmSize",
            "PidMode",
            "IpcMode",
            "UTSMode",
            "HostConfig",
        ],
    ),
    ("/TaskTemplate/ContainerSpec/Privileges/AppArmor", &["Profile"]),
];

const PORTS: &str = "/EndpointSpec/Ports";

impl ServiceSpec {
    /// This spec, with those of the `current` one's fields that Docker does not have and that it leaves out.
    #[must_use]
    pub fn with_extensions_of(self, current: &Self) -> Self {
        let (Ok(mut new), Ok(old)) = (serde_json::to_value(&self), serde_json::to_value(current)) else {
            return self;
        };
        for (object, fields) in FIELDS {
            if let (Some(to), Some(from)) = (new.pointer_mut(object), old.pointer(object)) {
                fields.iter().for_each(|field| keep(to, from, field));
            }
        }
        if let (Some(Value::Array(to)), Some(Value::Array(from))) =
            (new.pointer_mut(PORTS), old.pointer(PORTS))
        {
            keep_addresses(to, from);
        }
        let is_kept = self.volume_policies.is_none();
        let mut spec: Self = serde_json::from_value(new).unwrap_or(self);
        if is_kept {
            spec.drop_unused_volume_policies();
        }
        spec
    }

    /// Removes the policies of volumes that it does not mount any more.
    fn drop_unused_volume_policies(&mut self) {
        let mounts = self.task_template.container_spec.mounts.iter().flatten();
        if let Some(policies) = &mut self.volume_policies {
            policies.retain(|policy| {
                policy.volume == skep_model::VolumePolicy::ALL_DATA
                    || mounts.clone().any(|mount| mount.source == policy.volume)
            });
        }
    }
}

/// A port may be listed once for each address, so equal ports are paired in order.
fn keep_addresses(ports: &mut [Value], before: &[Value]) {
    let numbers =
        |port: &Value| ["TargetPort", "PublishedPort"].map(|key| port.get(key).and_then(Value::as_u64));
    let mut unpaired = BTreeMap::<_, Vec<&Value>>::new();
    before.iter().rev().for_each(|port| unpaired.entry(numbers(port)).or_default().push(port));
    for port in ports {
        if let Some(from) = unpaired.get_mut(&numbers(port)).and_then(Vec::pop) {
            keep(port, from, "HostIP");
        }
    }
}

fn keep(to: &mut Value, from: &Value, field: &str) {
    if let (Some(to), Some(value)) = (to.as_object_mut(), from.get(field)) {
        to.entry(field).or_insert_with(|| value.clone());
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_the_client_dropped_comes_back_and_its_changes_stay() {
        let spec = |container: Value, ports: Value| -> ServiceSpec {
            serde_json::from_value(
                json!({ "TaskTemplate": { "ContainerSpec": container }, "EndpointSpec": { "Ports": ports } }),
            )
            .unwrap()
        };
        let local = json!({ "TargetPort": 80, "PublishedPort": 8080, "HostIP": "127.0.0.1" });
        let added = json!({ "TargetPort": 81 });
        let current = spec(
            json!({ "Image": "a", "User": "ann", "ShmSize": 1, "HostConfig": { "SeccompProfile": "{}" } }),
            json!([local]),
        );
        let sent = spec(
            json!({ "Image": "b", "ShmSize": 2 }),
            json!([added, { "TargetPort": 80, "PublishedPort": 8080 }]),
        );
        let wanted = spec(
            json!({ "Image": "b", "ShmSize": 2, "HostConfig": { "SeccompProfile": "{}" } }),
            json!([added, local]),
        );
        assert_eq!(sent.with_extensions_of(&current), wanted);
    }

    #[test]
    fn the_policy_of_a_volume_stays_as_long_as_its_mount() {
        let spec = |source: &str, policies: Value| -> ServiceSpec {
            let container = json!({ "Mounts": [{ "Type": "volume", "Source": source, "Target": "/d" }] });
            serde_json::from_value(
                json!({ "TaskTemplate": { "ContainerSpec": container }, "VolumePolicies": policies }),
            )
            .unwrap()
        };
        let current = spec("db", json!([{ "Volume": "db", "Copies": 1 }]));
        assert_eq!(spec("db", Value::Null).with_extensions_of(&current), current);
        assert_eq!(spec("other", Value::Null).with_extensions_of(&current), spec("other", json!([])));
        let of_service = spec("db", json!([{ "Volume": "*" }]));
        assert_eq!(spec("db", Value::Null).with_extensions_of(&of_service), of_service);
    }
}
