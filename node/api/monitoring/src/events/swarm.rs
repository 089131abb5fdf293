//! Makes events from changes to the swarm's objects. Every manager reports them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_api_base::host::swarm::{SwarmHost, SwarmState};
use skep_manager::access::stack_of;
use skep_model::{Network, Node, Object, STACK_LABEL, Service, Timestamp};
use skep_rest::{Event, EventActor};
use skep_runtime::Env;
use skep_store::{Event as Change, Store, View};

use super::history::{EventHistory, Recorder};

/// How often to check whether this node is still a manager of the same swarm.
const LOOK: Duration = Duration::from_secs(1);

/// Is told of every change, with the state after it.
pub(crate) type OnChange = fn(&mut Recorder, &View, &Change);

/// Records changes to the swarm's objects while this node is a manager.
pub async fn record(history: EventHistory, host: Arc<dyn SwarmHost>, env: Env, on_change: OnChange) {
    loop {
        // Read this before checking for a store. If the node enters a swarm in between, the wait below ends
        // at once.
        let (seen, _) = history.entered.get_versioned();
        match store(&*host) {
            // A manager that starts first applies its log again. Those changes are no events.
            Some(store) if host.read_barrier().await.is_ok() => {
                follow(&history, &*host, &env, &store, on_change).await;
                history.following.set(false);
            }
            Some(_) => env.sleep(LOOK).await,
            // A promotion to manager is only noticed at the next check.
            None => drop(env.timeout(LOOK, history.entered.changed(seen)).await),
        }
    }
}

/// Only the store is kept: holding more of the manager would keep its log open.
fn store(host: &dyn SwarmHost) -> Option<Arc<Store>> {
    match host.swarm() {
        SwarmState::Member(member) => member.control.map(|control| Arc::clone(control.store())),
        _ => None,
    }
}

/// Records changes until this node is no longer a manager of this swarm.
async fn follow(
    history: &EventHistory,
    host: &dyn SwarmHost,
    env: &Env,
    own: &Arc<Store>,
    on_change: OnChange,
) {
    let mut watch = own.watch(own.view().version());
    history.following.set(true);
    loop {
        match env.timeout(LOOK, watch.next()).await {
            Ok(Ok(commit)) => {
                let (view, now) = (own.view(), env.now());
                let record = move |recorder: &mut Recorder| {
                    for change in &commit.events {
                        event(change, now).into_iter().for_each(|event| recorder.push(event));
                        on_change(recorder, &view, change);
                    }
                };
                history.write(record).await;
            }
            Ok(Err(behind)) => {
                tracing::warn!(%behind, "events of the swarm were missed");
                watch = own.watch(own.view().version());
            }
            Err(_) if store(host).is_none_or(|now| !Arc::ptr_eq(&now, own)) => return,
            Err(_) => {}
        }
    }
}

/// The event for a change; `None` if users neither made nor notice it.
fn event(change: &Change, now: Timestamp) -> Option<Event> {
    if let Some(Object::Volume(volume)) = &change.after {
        let is_known = matches!(&change.before, Some(Object::Volume(before)) if before.left == volume.left);
        let mut attributes = Attributes::named(&volume.name).0;
        attributes.insert("warning".into(), volume.warning().filter(|_| !is_known)?);
        attributes.insert("service".into(), volume.service.clone());
        return Some(of_swarm(
            ("volume", "relocate"),
            EventActor { id: volume.name.clone(), attributes },
            now,
        ));
    }
    let object = change.after.as_ref().or(change.before.as_ref())?;
    let (kind, id, mut attributes) = match object {
        Object::Node(node) => ("node", node.id.to_string(), node_attributes(node, before(change))),
        Object::Service(service) => {
            ("service", service.id.to_string(), service_attributes(service, before(change)))
        }
        Object::Network(network) => ("network", network.id.to_string(), network_attributes(network)),
        Object::Secret(secret) => ("secret", secret.id.to_string(), Attributes::named(&secret.spec.name).0),
        Object::Config(config) => ("config", config.id.to_string(), Attributes::named(&config.spec.name).0),
        _ => return None,
    };
    let action = match (&change.before, &change.after) {
        (None, _) => "create",
        (_, None) => "remove",
        // Only the name would be reported and no user asked for the change: for example, the allocator
        // assigned addresses.
        (Some(old), Some(new)) if attributes.len() < 2 && !asked_for(old, new) => return None,
        (Some(_), Some(_)) => "update",
    };
    attributes.extend(stack_of(object).map(|stack| (STACK_LABEL.to_owned(), stack.to_owned())));
    Some(of_swarm((kind, action), EventActor { id, attributes }, now))
}

fn of_swarm((kind, action): (&str, &str), actor: EventActor, now: Timestamp) -> Event {
    let at = now.as_nanos();
    let (kind, action) = (kind.to_owned(), action.to_owned());
    let time = at / 1_000_000_000;
    Event { kind, action, actor, scope: "swarm".into(), time, time_nano: at, ..Event::default() }
}

/// Whether a user requested the change. Some changes, such as new labels, have no attribute in the event.
fn asked_for(old: &Object, new: &Object) -> bool {
    match (old, new) {
        (Object::Node(old), Object::Node(new)) => old.spec != new.spec,
        (Object::Network(old), Object::Network(new)) => old.spec != new.spec,
        (Object::Secret(_), Object::Secret(_)) | (Object::Config(_), Object::Config(_)) => true,
        _ => false,
    }
}

fn before(change: &Change) -> Option<&Object> {
    change.before.as_ref().filter(|_| change.after.is_some())
}

fn node_attributes(node: &Node, before: Option<&Object>) -> BTreeMap<String, String> {
    let mut attributes = Attributes::named(&node.description.hostname);
    if let Some(Object::Node(old)) = before {
        attributes.changed("state", old.status.state, node.status.state);
        attributes.changed("availability", old.spec.availability, node.spec.availability);
        attributes.changed("role", old.role, node.role);
    }
    attributes.0
}

fn service_attributes(service: &Service, before: Option<&Object>) -> BTreeMap<String, String> {
    let mut attributes = Attributes::named(&service.spec.name);
    if let Some(Object::Service(old)) = before {
        let replicas = |service: &Service| {
            service.spec.mode.replicas().map_or_else(String::new, |count| count.to_string())
        };
        attributes.changed("replicas", replicas(old), replicas(service));
        let image = |service: &Service| service.spec.task.container.image.clone();
        attributes.changed("image", image(old), image(service));
        attributes.changed("spec", old.spec_version, service.spec_version);
    }
    attributes.0
}

fn network_attributes(network: &Network) -> BTreeMap<String, String> {
    Attributes::named(&network.spec.name).0
}

/// The event's attributes: `name`, and `<field>.old` and `<field>.new` for changed fields, as in Docker.
struct Attributes(BTreeMap<String, String>);

impl Attributes {
    fn named(name: &str) -> Self {
        Self(BTreeMap::from([("name".to_owned(), name.to_owned())]))
    }

    fn changed<T: PartialEq + ToString>(&mut self, what: &str, old: T, new: T) {
        if old != new {
            self.0.insert(format!("{what}.old"), old.to_string());
            self.0.insert(format!("{what}.new"), new.to_string());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_model::{
        Availability, Config, ConfigId, ContentSpec, Meta, NetworkId, NetworkSpec, NodeDescription, NodeId,
        NodeRole, NodeSpec, NodeStatus, ObjectKey, Secret, SecretId,
    };

    fn update(change: impl Fn(&mut Node)) -> Option<Event> {
        let before = Node {
            id: NodeId::new(1),
            meta: Meta::default(),
            spec: NodeSpec::default(),
            role: NodeRole::Worker,
            description: NodeDescription { hostname: "w1".into(), ..NodeDescription::default() },
            status: NodeStatus::default(),
            manager: None,
            key_digest: String::new(),
            certificate: None,
            number: 0,
        };
        let mut after = before.clone();
        change(&mut after);
        let key = ObjectKey::Node(before.id);
        let change = Change { key, before: Some(before.into()), after: Some(after.into()) };
        event(&change, Timestamp::from_nanos(1_000_000_000))
    }

    #[test]
    fn what_people_do_and_notice_is_reported() {
        let drained = update(|node| node.spec.availability = Availability::Drain).unwrap();
        assert_eq!(drained.actor.attributes.get("availability.new").map(String::as_str), Some("drain"));
        let labelled = update(|node| {
            node.spec.labels.insert("disk".into(), "ssd".into());
        });
        assert_eq!(labelled.unwrap().action, "update");
        assert_eq!(update(|node| node.description.memory_bytes += 1), None);
    }

    /// The events when an object is created, updated and removed.
    fn life(object: Object) -> Vec<String> {
        let (key, none) = (object.key(), None::<Object>);
        let some = || Some(object.clone());
        let steps = [(none.clone(), some()), (some(), some()), (some(), none)];
        let reported = steps.into_iter().filter_map(|(before, after)| {
            event(&Change { key, before, after }, Timestamp::from_nanos(1_000_000_000))
        });
        reported
            .map(|it| format!("{} {} {} {}", it.scope, it.kind, it.action, it.actor.attributes["name"]))
            .collect()
    }

    #[test]
    fn networks_come_and_go() {
        let spec = NetworkSpec { name: "key".into(), ..NetworkSpec::default() };
        let network = Network {
            id: NetworkId::new(3),
            meta: Meta::default(),
            spec,
            subnet: None,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        };
        let reported = life(network.into());
        assert_eq!(reported, ["swarm network create key", "swarm network remove key"]);
    }

    #[test]
    fn secrets_and_configs_come_change_and_go() {
        let (meta, versions) = (Meta::default(), Vec::new());
        let spec = ContentSpec { name: "key".into(), ..ContentSpec::default() };
        let secret = Secret {
            id: SecretId::new(1),
            purged: Vec::new(),
            meta,
            spec: spec.clone(),
            versions: versions.clone(),
        };
        let config = Config { id: ConfigId::new(2), purged: Vec::new(), meta, spec, versions };
        let wanted =
            |kind: &str| ["create", "update", "remove"].map(|action| format!("swarm {kind} {action} key"));
        assert_eq!(life(secret.into()), wanted("secret"));
        assert_eq!(life(config.into()), wanted("config"));
    }
}
