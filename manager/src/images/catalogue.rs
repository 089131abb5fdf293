//! The leader's list of the nodes' images, which keeps each image of a service on two nodes.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_model::{
    Availability, FoundImage, HeldImage, ImageCopy, ImageDuties, ImageHolder, Node, NodeId, NodeRole,
    NodeState, PulledImage, TaskState,
};
use skep_store::View;

use super::pulled::{PulledImages, canonical};
use super::used::UsedImages;

/// Number of nodes that should have an image that a service uses.
const COPIES: usize = 2;
/// Number of nodes that are named as sources of an image from a registry.
const SOURCES_MAX: usize = 16;
/// When a node reports again if the copies of one of its images depend on it.
const SOON: Duration = Duration::from_secs(10);
/// When any other node reports again.
const LATER: Duration = Duration::from_secs(300);
/// After this time another node is chosen for a copy, in case the first choice cannot get it.
const CHOICE_LASTS: Duration = Duration::from_secs(600);

/// What a node reported.
#[derive(Clone, Debug, Default)]
pub(crate) struct Report {
    /// The port on which it sends images.
    pub(crate) port: u16,
    /// Those that no registry has.
    pub(crate) images: Vec<HeldImage>,
}

/// What the nodes reported to this leader.
#[derive(Debug, Default)]
pub(crate) struct ImageCatalogue {
    reports: Mutex<BTreeMap<NodeId, Report>>,
    /// Locked after `reports`.
    pulled: Mutex<PulledImages>,
    used: Mutex<Arc<UsedImages>>,
}

/// The state of the swarm at the moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SwarmSnapshot<'a> {
    pub(crate) view: &'a View,
    /// The nodes that have a session. Others may be gone.
    pub(crate) connected: &'a BTreeSet<NodeId>,
    pub(crate) used: &'a UsedImages,
    /// The leader's uptime.
    pub(crate) time: Duration,
}

impl ImageCatalogue {
    pub(crate) fn used(&self, view: &View) -> Arc<UsedImages> {
        let mut used = self.used.lock();
        if !used.is_current(view) {
            *used = Arc::new(UsedImages::of(view));
        }
        Arc::clone(&used)
    }

    /// Replaces a node's report, and returns what the node should do. `unfit` are nodes that it could not give
    /// a copy to.
    pub(crate) fn report(
        &self,
        node: NodeId,
        report: Report,
        unfit: &[NodeId],
        now: SwarmSnapshot<'_>,
    ) -> ImageDuties {
        let mut reports = self.reports.lock();
        for (removed, _) in reports.extract_if(.., |node, _| now.view.node(*node).is_none()) {
            self.pulled.lock().replace(removed, &[]);
        }
        let images = report.images.clone();
        reports.insert(node, report);
        let mut duties = ImageDuties { again: LATER, ..ImageDuties::default() };
        for image in &images {
            let holders = holders(&reports, now, &image.id);
            if holders.iter().take(COPIES).any(|holder| holder.node == node) {
                duties.again = SOON;
            }
            let mut keys = [&image.id].into_iter().chain(&image.names);
            let name = keys.find_map(|key| now.used.named.get(key));
            if let Some(name) = name
                && holders.first().is_some_and(|first| first.node == node)
                && let Some(to) = match holders.len() {
                    ..COPIES => place(&reports, now, (node, &image.id, name), unfit),
                    _ => standby_without(now.view, name, &holders)
                        .filter(|standby| !unfit.contains(standby))
                        .find_map(|standby| holder(now, standby, reports.get(&standby)?)),
                }
            {
                duties.copies.push(ImageCopy {
                    image: image.id.clone(),
                    name: name.to_string(),
                    to,
                    holders,
                });
            }
        }
        duties
    }

    /// The same for the node's images from registries, whose duties are added to `duties`.
    pub(crate) fn report_pulled(
        &self,
        node: NodeId,
        images: &[PulledImage],
        unfit: &[NodeId],
        now: SwarmSnapshot<'_>,
        duties: &mut ImageDuties,
    ) {
        let (reports, mut pulled) = (self.reports.lock(), self.pulled.lock());
        pulled.replace(node, images);
        for image @ PulledImage { name, id, .. } in images {
            let keepers = keepers(&pulled, now, node, image);
            if !keepers.contains(&node) {
                continue;
            }
            // Also for an unused image: a service may name it at any moment, and nothing changes on the node then.
            duties.again = SOON;
            if now.used.running.contains(name)
                && keepers.len() < COPIES
                && now.connected.contains(&node)
                && let Some(to) = place(&reports, now, (node, id, name), unfit)
                && !is_pulling(now.view, to.node, name)
            {
                let holders = with_addresses(&reports, now, &keepers);
                duties.pulled_copies.push(ImageCopy { image: id.clone(), name: name.clone(), to, holders });
            }
        }
    }

    /// The ids of a node's images from registries for which no service relies on it. None before it has reported.
    pub(crate) fn spare(&self, node: NodeId, now: SwarmSnapshot<'_>) -> Vec<String> {
        let pulled = self.pulled.lock();
        let mut spare: BTreeSet<&String> = pulled.of_node(node).iter().map(|image| &image.id).collect();
        for image in pulled.of_node(node) {
            if now.used.running.contains(&image.name) && keepers(&pulled, now, node, image).contains(&node) {
                spare.remove(&image.id);
            }
        }
        spare.into_iter().cloned().collect()
    }

    /// The nodes from which `node` can get a service's image in place of its registry.
    pub(crate) fn find_pulled(&self, node: NodeId, image: &str, now: SwarmSnapshot<'_>) -> FoundImage {
        let name = canonical(image);
        let is_used = now.used.running.contains(&name);
        let (reports, pulled) = (self.reports.lock(), self.pulled.lock());
        match pulled.find(&name, SOURCES_MAX, |other| can_supply(now, other, node)) {
            Some((id, nodes)) if is_used => {
                let holders = with_addresses(&reports, now, &nodes);
                FoundImage { id: id.to_owned(), holders, ..FoundImage::default() }
            }
            _ => FoundImage::default(),
        }
    }

    /// The address of a node's port for other nodes; none until it has reported.
    pub(crate) fn address(&self, node: NodeId, now: SwarmSnapshot<'_>) -> Option<String> {
        Some(holder(now, node, self.reports.lock().get(&node)?)?.address)
    }

    /// The nodes with an image, which is given by its id or canonical name. If images on several nodes have the
    /// name, those on managers come first, and among them the newest.
    pub(crate) fn find(&self, wanted: &str, now: SwarmSnapshot<'_>) -> FoundImage {
        let reports = self.reports.lock();
        let connected = reports.iter().filter(|(node, _)| now.connected.contains(node));
        let manages = |node| now.view.node(node).is_some_and(|node| node.role == NodeRole::Manager);
        let images = connected.flat_map(|(node, report)| report.images.iter().map(|image| (*node, image)));
        let ranked = images.filter_map(|(node, image)| {
            // A digest is no name that a node could give to an image of its choice.
            let is_named = !wanted.starts_with("sha256:") && image.names.iter().any(|name| name == wanted);
            let certain = image.id == wanted || (is_named && manages(node));
            (certain || is_named).then_some((certain, &image.created, Reverse(&image.id), image))
        });
        let best = ranked.max_by(|one, other| (one.0, one.1, &one.2).cmp(&(other.0, other.1, &other.2)));
        best.map_or_else(FoundImage::default, |(certain, _, _, image)| FoundImage {
            id: image.id.clone(),
            platform: image.platform.clone(),
            certain,
            holders: holders(&reports, now, &image.id),
        })
    }
}

/// The connected nodes that have an image. All callers get them in the same order, so that all ask the same node
/// first, which then shares out the work.
fn holders(reports: &BTreeMap<NodeId, Report>, now: SwarmSnapshot<'_>, id: &str) -> Vec<ImageHolder> {
    let having = reports.iter().filter(|(_, report)| report.images.iter().any(|image| image.id == id));
    having.filter_map(|(node, report)| holder(now, *node, report)).collect()
}

/// The nodes that are to keep an image of `node`. None if its name stands for a newer image by now.
fn keepers(pulled: &PulledImages, now: SwarmSnapshot<'_>, node: NodeId, image: &PulledImage) -> Vec<NodeId> {
    match pulled.find(&image.name, COPIES, |other| can_supply(now, other, node)) {
        Some((best, keepers)) if best == image.id => keepers,
        _ => Vec::new(),
    }
}

fn with_addresses(
    reports: &BTreeMap<NodeId, Report>,
    now: SwarmSnapshot<'_>,
    nodes: &[NodeId],
) -> Vec<ImageHolder> {
    nodes.iter().filter_map(|node| holder(now, *node, reports.get(node)?)).collect()
}

/// Whether what `source` has pulled is of use to `node`. A registry gives each architecture another image.
fn can_supply(now: SwarmSnapshot<'_>, source: NodeId, node: NodeId) -> bool {
    let architecture = |id| now.view.node(id).map(|node| &node.description.architecture);
    // A node reports to a new leader before it has a session there, and must not be told that nobody relies on it.
    let is_there = source == node || now.connected.contains(&source);
    is_there && architecture(source) == architecture(node)
}

fn holder(now: SwarmSnapshot<'_>, node: NodeId, report: &Report) -> Option<ImageHolder> {
    let address: IpAddr = now.view.node(node)?.status.address.parse().ok()?;
    let address = SocketAddr::new(address, report.port).to_string();
    now.connected.contains(&node).then_some(ImageHolder { node, address })
}

/// The node for another copy: one that runs the service, if possible, because it gets the image anyway.
fn place(
    reports: &BTreeMap<NodeId, Report>,
    now: SwarmSnapshot<'_>,
    (own, id, name): (NodeId, &str, &str),
    unfit: &[NodeId],
) -> Option<ImageHolder> {
    let own_description = &now.view.node(own)?.description;
    let is_fit = |node: &Node| {
        node.id != own
            && !unfit.contains(&node.id)
            && node.status.state == NodeState::Ready
            && node.spec.availability != Availability::Drain
            && node.description.can_write()
            && node.description.architecture == own_description.architecture
    };
    let fit = reports.iter().filter(|(node, _)| now.view.node(**node).is_some_and(|node| is_fit(node)));
    let fit = fit.filter_map(|(node, report)| holder(now, *node, report));
    fit.max_by_key(|holder| {
        let mut hasher = DefaultHasher::new();
        (id, holder.node, now.time.as_secs() / CHOICE_LASTS.as_secs()).hash(&mut hasher);
        (runs(now.view, holder.node, name), hasher.finish())
    })
}

/// The nodes that lack the image of a service whose volume they have a copy of. After a failover, they may be the only ones left.
fn standby_without(view: &View, image: &str, holders: &[ImageHolder]) -> impl Iterator<Item = NodeId> {
    let groups = view.volume_groups().filter(move |group| {
        let records =
            group.volumes.iter().flat_map(|volume| view.volumes_named(&volume.name, Some(group.node)));
        let mut users = records.filter_map(|record| view.service_named(&record.service));
        !group.copies.is_empty()
            && users.any(|service| service.spec.task.container.images().any(|own| own == image))
    });
    let nodes = groups.flat_map(|group| &group.copies).map(|copy| copy.node);
    nodes.filter(move |node| holders.iter().all(|holder| holder.node != *node))
}

/// Whether the node has a task with this image.
fn runs(view: &View, node: NodeId, name: &str) -> bool {
    let releases =
        view.specs_on_node(node).filter_map(|(service, version, _)| view.release(service, version));
    let mut images = releases.flat_map(|release| release.spec.task.container.images());
    let wanted = canonical(name);
    images.any(|image| canonical(image) == wanted)
}

/// Whether the node is getting the image with this canonical name for a task.
fn is_pulling(view: &View, node: NodeId, name: &str) -> bool {
    let preparing = view
        .node_tasks(node)
        .filter(|task| task.status.state <= TaskState::Preparing && task.desired <= TaskState::Running);
    preparing
        .filter_map(|task| view.task_spec(task))
        .any(|spec| spec.pulled_images().any(|image| canonical(image) == name))
}

#[cfg(test)]
mod tests {
    use skep_model::{
        Change, Meta, NodeDescription, NodeSpec, NodeStatus, Service, ServiceId, ServiceSpec, Timestamp,
        Transaction,
    };
    use skep_store::Store;

    use super::*;

    fn store(nodes: u128) -> Store {
        let node = |id: u128| Node {
            id: NodeId::new(id),
            meta: Meta::default(),
            spec: NodeSpec::default(),
            role: if id == 3 { NodeRole::Manager } else { NodeRole::Worker },
            description: NodeDescription::default(),
            status: NodeStatus {
                state: NodeState::Ready,
                address: format!("10.0.0.{id}"),
                ..NodeStatus::default()
            },
            manager: None,
            key_digest: String::new(),
            certificate: None,
            number: 0,
        };
        let store = Store::default();
        let changes = (1..=nodes).map(|id| Change::Create(node(id).into())).collect();
        store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        store
    }

    fn held(id: &str, name: &str, created: &str) -> HeldImage {
        let names = if name.is_empty() { Vec::new() } else { vec![name.to_owned()] };
        HeldImage { id: id.into(), names, created: created.into(), platform: String::new() }
    }

    fn report(images: Vec<HeldImage>) -> Report {
        Report { port: 7946, images }
    }

    #[test]
    fn an_image_is_found_by_id_and_the_newest_by_name() {
        let (store, catalogue) = (store(3), ImageCatalogue::default());
        let (view, connected) = (store.view(), (1..=3).map(NodeId::new).collect::<BTreeSet<_>>());
        let now = SwarmSnapshot {
            view: &view,
            connected: &connected,
            used: &catalogue.used(&view),
            time: Duration::ZERO,
        };
        let web = "docker.io/library/web:1";
        catalogue.report(NodeId::new(1), report(vec![held("sha256:a", web, "2026-01-01")]), &[], now);
        catalogue.report(NodeId::new(2), report(vec![held("sha256:b", web, "2026-01-02")]), &[], now);
        catalogue.report(NodeId::new(3), report(vec![held("sha256:a", "", "2026-01-01")]), &[], now);
        let found = |wanted: &str, now| {
            let found = catalogue.find(wanted, now);
            (found.id, found.holders.into_iter().map(|holder| holder.address).collect::<Vec<_>>().join(" "))
        };
        assert_eq!(found(web, now), ("sha256:b".into(), "10.0.0.2:7946".into()));
        assert_eq!(found("sha256:a", now), ("sha256:a".into(), "10.0.0.1:7946 10.0.0.3:7946".into()));
        assert_eq!(found("docker.io/library/other:1", now), Default::default());
        assert!(catalogue.find("sha256:a", now).certain && !catalogue.find(web, now).certain);
        // A worker cannot take a name away from a manager's image.
        catalogue.report(NodeId::new(3), report(vec![held("sha256:c", web, "2025-01-01")]), &[], now);
        assert_eq!((found(web, now).0.as_str(), catalogue.find(web, now).certain), ("sha256:c", true));
        catalogue.report(NodeId::new(3), report(vec![held("sha256:a", "", "2026-01-01")]), &[], now);
        let connected = BTreeSet::from([NodeId::new(3)]);
        let now = SwarmSnapshot { connected: &connected, ..now };
        assert_eq!(found("sha256:a", now).1, "10.0.0.3:7946");
        assert_eq!(found(web, now), Default::default());
    }

    #[test]
    fn an_image_of_a_service_gets_a_second_copy() {
        let (store, catalogue) = (store(3), ImageCatalogue::default());
        let (view, connected) = (store.view(), (1..=3).map(NodeId::new).collect::<BTreeSet<_>>());
        let used = UsedImages::named(vec!["web".to_owned(), "db:1@sha256:b".to_owned()]);
        let now = SwarmSnapshot { view: &view, connected: &connected, used: &used, time: Duration::ZERO };
        for node in [2, 3] {
            let duties = catalogue.report(NodeId::new(node), report(Vec::new()), &[], now);
            assert_eq!((duties.copies.len(), duties.again), (0, LATER));
        }
        let images = || {
            let web = held("sha256:a", "docker.io/library/web:latest", "");
            report(vec![web, held("sha256:b", "", ""), held("sha256:c", "docker.io/library/unused:1", "")])
        };
        let copies = |unfit: &[NodeId], now| {
            let duties = catalogue.report(NodeId::new(1), images(), unfit, now);
            assert_eq!(duties.again, SOON);
            duties.copies
        };
        let wanted = copies(&[], now);
        assert_eq!(
            wanted.iter().map(|copy| copy.name.as_str()).collect::<Vec<_>>(),
            ["web", "db:1@sha256:b"]
        );
        let other = copies(&[wanted[0].to.node], now);
        assert!(other[0].to != wanted[0].to && other[0].to.node != NodeId::new(1));
        assert!(copies(&[NodeId::new(2), NodeId::new(3)], now).is_empty());
        // A node that is gone does not count.
        catalogue.report(NodeId::new(3), images(), &[], now);
        assert!(copies(&[], now).is_empty());
        let connected = BTreeSet::from([NodeId::new(1), NodeId::new(2)]);
        let wanted = copies(&[], SwarmSnapshot { connected: &connected, ..now });
        assert!(wanted.len() == 2 && wanted.iter().all(|copy| copy.to.node == NodeId::new(2)));
    }

    #[test]
    fn a_pulled_image_of_a_service_is_kept_twice_and_found_only_by_its_whole_name() {
        let (store, catalogue) = (store(3), ImageCatalogue::default());
        let services = [(1, "ghcr.io/shop/web:1@sha256:m"), (2, "other.example/web@sha256:m")];
        let changes = services.map(|(id, image)| {
            let mut spec = ServiceSpec { name: format!("web{id}"), ..ServiceSpec::default() };
            spec.task.container.image = image.into();
            Change::Create(Service::new(ServiceId::new(id), spec.into(), Timestamp::from_nanos(1)).0.into())
        });
        assert!(catalogue.used(&store.view()).running.is_empty());
        store.apply(2, Timestamp::from_nanos(2), Transaction { changes: changes.into() }).unwrap();
        let (view, connected) = (store.view(), (1..=3).map(NodeId::new).collect::<BTreeSet<_>>());
        let now = SwarmSnapshot {
            view: &view,
            connected: &connected,
            used: &catalogue.used(&view),
            time: Duration::ZERO,
        };
        let pulled =
            |name: &str, id: &str| PulledImage { name: name.into(), id: id.into(), ..Default::default() };
        let images =
            [pulled("ghcr.io/shop/web@sha256:m", "sha256:a"), pulled("ghcr.io/unused:1", "sha256:b")];
        let copies_and_spare = |node, images: &[PulledImage]| {
            let mut duties = catalogue.report(NodeId::new(node), report(Vec::new()), &[], now);
            catalogue.report_pulled(NodeId::new(node), images, &[], now, &mut duties);
            (duties.pulled_copies.len(), catalogue.spare(NodeId::new(node), now).join(" "))
        };
        assert!(catalogue.spare(NodeId::new(1), now).is_empty(), "a new leader knows of no other copy");
        assert_eq!(copies_and_spare(2, &[]), (0, String::new()));
        assert_eq!(copies_and_spare(1, &images), (1, "sha256:b".into()));
        assert_eq!(copies_and_spare(2, &images), (0, "sha256:b".into()));
        assert_eq!(copies_and_spare(3, &images), (0, "sha256:a sha256:b".into()), "two others have it");

        let one_is_lost = SwarmSnapshot { connected: &BTreeSet::from([NodeId::new(2)]), ..now };
        assert_eq!(catalogue.spare(NodeId::new(3), one_is_lost), ["sha256:b"]);
        assert!(std::ptr::eq(now.used, &*catalogue.used(&view)), "reports do not walk the specs again");

        let sources = |image| catalogue.find_pulled(NodeId::new(3), image, now).holders.len();
        assert_eq!(sources("ghcr.io/shop/web:1@sha256:m"), 3);
        assert_eq!((sources("other.example/web@sha256:m"), sources("ghcr.io/unused:1")), (0, 0));
        assert_eq!(catalogue.find("sha256:a", now), FoundImage::default());
        catalogue.report(NodeId::new(1), report(vec![held("sha256:own", "sha256:m", "")]), &[], now);
        assert_eq!(catalogue.find("sha256:m", now), FoundImage::default());
    }
}
