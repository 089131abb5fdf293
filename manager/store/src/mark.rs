//! A hash of what was decided about an object, by which a write finds out whether what it has read is still true.
//!
//! What nodes report is left out: the states of tasks and nodes, and descriptions. A report is about the world outside
//! and may be outdated at any moment, so a decision that missed one is as good as one made just before it. So are
//! notes that only the planners keep for themselves, since their rounds follow each other.
//!
//! Every replica must come to the same result, also for old entries of the log: a change here needs a new data format.

use skep_model::{Meta, Network, Node, NodeSpec, Object, Service, Task};

/// The object's mark. Two objects, or two decided states of one, have the same only with a probability of 2^-64.
pub(crate) fn mark(object: &Object) -> u64 {
    let mut mark = Mark(0);
    let mut whole = |id: u128, meta: &Meta| mark.add(id).add(meta.version).0;
    match object {
        Object::Cluster(own) => whole(own.id.value(), &own.meta),
        Object::Stack(own) => whole(own.id.value(), &own.meta),
        Object::ServiceRelease(own) => whole(own.service.value() ^ u128::from(own.spec_version), &own.meta),
        Object::Attachment(own) => whole(own.id.value(), &own.meta),
        Object::Secret(own) => whole(own.id.value(), &own.meta),
        Object::Config(own) => whole(own.id.value(), &own.meta),
        Object::TaskRecord(own) => whole(own.id.value(), &own.meta),
        Object::Volume(own) => whole(own.id.value(), &own.meta),
        Object::VolumeGroup(own) => whole(own.id.value(), &own.meta),
        Object::BackupTarget(own) => whole(own.id.value(), &own.meta),
        Object::Credential(own) => whole(own.id.value(), &own.meta),
        Object::StackAccess(own) => whole(own.id.value(), &own.meta),
        Object::AuditEntry(own) => whole(own.id.value(), &own.meta),
        Object::Alerting(own) => whole(own.id.value(), &own.meta),
        Object::Certificate(own) => whole(own.id.value(), &own.meta),
        Object::StackRevision(own) => whole(own.stack.value() ^ u128::from(own.revision), &own.meta),
        Object::Node(node) => of_node(node),
        Object::Network(network) => of_network(network),
        Object::Service(service) => of_service(service),
        Object::Task(task) => of_task(task),
    }
}

fn of_node(node: &Node) -> u64 {
    let Node { id, spec, role, manager, key_digest, number, status, meta: _, description: _, certificate: _ } =
        node;
    let NodeSpec { labels, role: wanted_role, availability } = spec;
    let mut mark = Mark(0);
    mark.add(id.value()).add(*role as u8).add(*wanted_role as u8).add(*availability as u8).add(*number);
    mark.add(manager.as_ref().map_or(0, |own| own.raft_id)).add(status.given_up).text(key_digest);
    labels.iter().fold(&mut mark, |mark, (key, value)| mark.text(key).text(value)).0
}

fn of_network(network: &Network) -> u64 {
    // The spec changes only together with the subnet, and the IPv6 subnet follows from the two.
    let Network { id, subnet, removing, spec: _, subnet6: _, meta: _, address_cursor: _ } = network;
    let (address, bits) = subnet.map_or((0, 0), |subnet| (subnet.address.to_bits(), subnet.prefix_bits));
    Mark(0).add(id.value()).add(address).add(bits).add(*removing).0
}

fn of_service(service: &Service) -> u64 {
    // The number of the spec stands for the previous spec and the run of a job.
    let Service {
        id,
        spec,
        spec_version,
        endpoint,
        previous_spec: _,
        proven: _,
        releases: _,
        pruned: _,
        job: _,
        runs: _,
        pre_start: _,
        paused_routes: _,
        meta: _,
        update: _,
        rebalance: _,
        registry_login: _,
    } = service;
    let mut mark = Mark(0);
    mark.add(id.value()).add(*spec_version).add(spec.mode.replicas().unwrap_or(0));
    endpoint.ports.iter().fold(&mut mark, |mark, port| mark.add(port.published)).0
}

fn of_task(task: &Task) -> u64 {
    // Addresses and resources come with the assignment; the rest never changes or is reported.
    let Task {
        id,
        desired,
        node: _,
        networks: _,
        network_of: _,
        generic: _,
        service: _,
        spec_version: _,
        slot: _,
        restarts: _,
        dismissed: _,
        meta: _,
        status: _,
        timeline: _,
    } = task;
    Mark(0).add(id.value()).add(desired.index()).add(task.is_assigned()).0
}

struct Mark(u64);

impl Mark {
    fn add(&mut self, value: impl Into<u128>) -> &mut Self {
        let value = value.into();
        self.0 = mix(mix(self.0 ^ value as u64) ^ (value >> 64) as u64);
        self
    }

    fn text(&mut self, text: &str) -> &mut Self {
        let words = text
            .as_bytes()
            .chunks(16)
            .map(|part| part.iter().fold(0, |word, byte| word << 8 | u128::from(*byte)));
        words.fold(self.add(text.len() as u64), Self::add)
    }
}

/// The finalizer of splitmix64 (Steele, Lea, Flood 2014): every input bit affects every output bit.
pub(crate) fn mix(value: u64) -> u64 {
    let mut mixed = value.wrapping_add(0x9e37_79b9_7f4a_7c15);
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}
