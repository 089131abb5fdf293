//! Keeps the settings that Docker does not have through an update that leaves them out.
//!
//! Most clients read a spec into Docker's types, or build a new one, and send that as the whole spec. So an update removes
//! such a field only if it names it, with null or an empty value. The versions of secrets and configs are not kept:
//! `docker stack deploy` relies on getting the latest ones.

use std::collections::BTreeMap;

use serde_json::Value;

use super::ServiceSpec;
use crate::RequestError;
use crate::request::read_value;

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
    /// Reads the body of an update to a service that has the `current` spec.
    ///
    /// # Errors
    /// As for any request.
    pub fn read_update(sent: &Value, current: &Self) -> Result<Self, RequestError> {
        let (mut new, old) = (json(&read_value(sent.clone())?), json(current));
        for (object, fields) in FIELDS {
            if let (Some(to), Some(from)) = (new.pointer_mut(object), old.pointer(object)) {
                let given = find(sent, object);
                fields.iter().for_each(|field| keep(to, given, from, field));
            }
        }
        if let (Some(Value::Array(to)), Some(Value::Array(from))) =
            (new.pointer_mut(PORTS), old.pointer(PORTS))
        {
            keep_addresses(to, find(sent, PORTS), from);
        }
        let mut spec: Self = read_value(new)?;
        if find(sent, "/VolumePolicies").is_none() {
            spec.drop_unused_volume_policies();
        }
        Ok(spec)
    }

    /// The body of an update from the `current` spec to exactly this one: it names what is to be removed.
    pub fn as_update_of(&self, current: &Self) -> Value {
        let mut spec = self.clone();
        let had = |key: &&str| current.labels.as_ref().is_some_and(|labels| labels.contains_key(*key));
        for key in skep_model::SETTING_LABELS.into_iter().filter(had) {
            spec.labels.get_or_insert_default().entry(key.into()).or_default();
        }
        let mut body = json(&spec);
        for (object, fields) in FIELDS {
            if let Some(object) = body.pointer_mut(object) {
                fields.iter().for_each(|field| name(object, field));
            }
        }
        if let Some(Value::Array(ports)) = body.pointer_mut(PORTS) {
            ports.iter_mut().for_each(|port| name(port, "HostIP"));
        }
        body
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

fn json(spec: &ServiceSpec) -> Value {
    serde_json::to_value(spec).unwrap_or_default()
}

/// Follows a JSON pointer through objects. As everywhere in requests, the case of names does not matter.
fn find<'v>(value: &'v Value, pointer: &str) -> Option<&'v Value> {
    pointer.split('/').skip(1).try_fold(value, |object, name| member(object, name))
}

fn member<'v>(object: &'v Value, name: &str) -> Option<&'v Value> {
    object.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// A port may be listed once for each address, so equal ports are paired in order.
fn keep_addresses(ports: &mut [Value], given: Option<&Value>, before: &[Value]) {
    let numbers =
        |port: &Value| ["TargetPort", "PublishedPort"].map(|key| port.get(key).and_then(Value::as_u64));
    let mut unpaired = BTreeMap::<_, Vec<&Value>>::new();
    before.iter().rev().for_each(|port| unpaired.entry(numbers(port)).or_default().push(port));
    for (index, port) in ports.iter_mut().enumerate() {
        if let Some(from) = unpaired.get_mut(&numbers(port)).and_then(Vec::pop) {
            keep(port, given.and_then(|all| all.get(index)), from, "HostIP");
        }
    }
}

/// Copies a field, unless the object that the client has `given` names it.
fn keep(to: &mut Value, given: Option<&Value>, from: &Value, field: &str) {
    if given.and_then(|given| member(given, field)).is_none()
        && let (Some(to), Some(value)) = (to.as_object_mut(), from.get(field))
    {
        to.insert(field.into(), value.clone());
    }
}

fn name(object: &mut Value, field: &str) {
    if let Some(object) = object.as_object_mut() {
        object.entry(field).or_insert(Value::Null);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn spec(body: &Value) -> ServiceSpec {
        serde_json::from_value(body.clone()).unwrap()
    }

    fn body(container: &Value, ports: &Value) -> Value {
        json!({ "TaskTemplate": { "ContainerSpec": container }, "EndpointSpec": { "Ports": ports } })
    }

    fn local_port() -> Value {
        json!({ "TargetPort": 80, "PublishedPort": 8080, "HostIP": "127.0.0.1" })
    }

    #[test]
    fn what_the_client_dropped_comes_back_and_its_changes_stay() {
        let added = json!({ "TargetPort": 81 });
        let current = body(
            &json!({ "Image": "a", "User": "ann", "ShmSize": 1, "HostConfig": { "SeccompProfile": "{}" } }),
            &json!([local_port()]),
        );
        let sent = body(
            &json!({ "Image": "b", "ShmSize": 2 }),
            &json!([added, { "TargetPort": 80, "PublishedPort": 8080 }]),
        );
        let wanted = body(
            &json!({ "Image": "b", "ShmSize": 2, "HostConfig": { "SeccompProfile": "{}" } }),
            &json!([added, local_port()]),
        );
        assert_eq!(ServiceSpec::read_update(&sent, &spec(&current)).unwrap(), spec(&wanted));
    }

    #[test]
    fn null_or_an_empty_value_removes_a_field_in_any_spelling() {
        let mut current =
            body(&json!({ "Privileged": true, "ShmSize": 1, "PidMode": "host" }), &json!([local_port()]));
        current["Schedule"] = json!({ "Cron": "@daily" });
        let port = json!({ "TargetPort": 80, "PublishedPort": 8080, "hostip": "" });
        let mut sent = body(&json!({ "privileged": false, "ShmSize": 0, "PidMode": null }), &json!([port]));
        sent["schedule"] = Value::Null;
        let wanted = body(&json!({}), &json!([{ "TargetPort": 80, "PublishedPort": 8080 }]));
        assert_eq!(ServiceSpec::read_update(&sent, &spec(&current)).unwrap(), spec(&wanted));
    }

    #[test]
    fn our_client_names_what_it_removes() {
        let mut current = body(&json!({ "Privileged": true }), &json!([local_port()]));
        current["Schedule"] = json!({ "Cron": "@daily" });
        current["Labels"] = json!({ "skep.suspended": "true", "team": "x" });
        let mut wanted = spec(&body(&json!({}), &json!([{ "TargetPort": 80, "PublishedPort": 8080 }])));
        let read = ServiceSpec::read_update(&wanted.as_update_of(&spec(&current)), &spec(&current)).unwrap();
        wanted.labels = Some([("skep.suspended".into(), String::new())].into());
        assert_eq!(read, wanted);
    }

    #[test]
    fn the_policy_of_a_volume_stays_as_long_as_its_mount() {
        let mounting = |source: &str| {
            let container = json!({ "Mounts": [{ "Type": "volume", "Source": source, "Target": "/d" }] });
            json!({ "TaskTemplate": { "ContainerSpec": container } })
        };
        let with = |source: &str, policies: Value| {
            let mut body = mounting(source);
            body["VolumePolicies"] = policies;
            spec(&body)
        };
        let updated = |source: &str, current| ServiceSpec::read_update(&mounting(source), current).unwrap();
        let current = with("db", json!([{ "Volume": "db", "Copies": 1 }]));
        assert_eq!(updated("db", &current), current);
        assert_eq!(updated("other", &current), with("other", json!([])));
        let of_service = with("db", json!([{ "Volume": "*" }]));
        assert_eq!(updated("db", &of_service), of_service);
    }
}
