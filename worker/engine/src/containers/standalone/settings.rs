//! Adds to a container's record what only standalone containers have. Does no I/O.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use skep_image::Image;
use skep_keeper::config::{Mount as KeeperMount, RootFs};
use skep_model::{ImageCommand, ImageMount, StandaloneNetwork, StandaloneSpec};

use crate::containers::creation::PreparedContainer;
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::host_settings::Launch;
use crate::containers::model::restart_policy::Restarts;
use crate::containers::model::standalone::{StandaloneRecord, StoredNetwork};
use crate::containers::store::directory::Directory;
use crate::networks::HostPort;
use crate::volumes::stored_mount::StoredMount;

/// The image with what the spec adds to its configuration or takes away.
pub(super) fn adjusted(image: &Image, spec: &StandaloneSpec) -> Image {
    let mut image = image.clone();
    let config = &mut image.config;
    if spec.image_command != ImageCommand::Whole {
        config.entrypoint.clear();
    }
    if spec.image_command == ImageCommand::Nothing {
        config.cmd.clear();
    }
    let united =
        |one: &[String], other: &[String]| Vec::from_iter(BTreeSet::from_iter([one, other].concat()));
    config.exposed_ports = united(&config.exposed_ports, &spec.exposed_ports);
    config.volumes = united(&config.volumes, &spec.volumes);
    config
        .volumes
        .retain(|path| spec.image_mounts.iter().all(|mount| Path::new(&mount.target) != Path::new(path)));
    image
}

/// Adds a mount of an image with these layers.
pub(crate) fn mount_image(
    described: &mut PreparedContainer,
    directory: &Directory,
    mount: &ImageMount,
    (image, lower): (Image, Vec<PathBuf>),
) {
    let mounts = &mut described.launch.config.mounts;
    let place = directory.path(&format!("image{}", mounts.len()));
    let layers = RootFs { lower, upper: place.join("upper"), work: place.join("work"), readonly: true };
    mounts.push(KeeperMount::Image {
        target: (&mount.target).into(),
        layers,
        within: (&mount.subpath).into(),
    });
    described.info.mounts.push(StoredMount {
        kind: "image".into(),
        source: mount.image.clone(),
        subpath: mount.subpath.clone(),
        target: mount.target.clone(),
        read_only: true,
        image_id: image.id.to_string(),
        ..StoredMount::default()
    });
}

/// Completes the record. `exposed` are all ports that the container's program uses.
pub(super) fn record(
    mut info: ContainerInfo,
    launch: Launch,
    spec: &StandaloneSpec,
    exposed: &[String],
) -> ContainerInfo {
    info.egress = matches!(spec.network, StandaloneNetwork::Bridge | StandaloneNetwork::Named(_));
    for mount in info.mounts.iter_mut().filter(|mount| mount.kind == "bind") {
        // A directory in the place of Docker's socket would keep Docker from starting.
        mount.created = spec.created_sources.contains(&mount.source)
            && !skep_model::DOCKER_SOCKETS.contains(&mount.source.as_str());
    }
    let ranges = spec.port_ranges.iter().map(|(port, last)| HostPort { last: Some(*last), ..port.into() });
    let mut ports: Vec<HostPort> = spec.ports.iter().map(HostPort::from).chain(ranges).collect();
    if spec.publish_all && info.egress {
        ports.extend(unpublished(exposed, &ports));
    }
    let standalone = StandaloneRecord {
        config: launch.config,
        network: StoredNetwork::from(&spec.network),
        ports,
        auto_remove: spec.auto_remove,
        stdin_stays_open: spec.stdin_stays_open,
        restarts: Restarts { mode: spec.restart.into(), ..Restarts::default() },
        requested: spec.requested.clone(),
        requested_config: spec.requested_config.clone(),
        started: false,
        attachment: None,
        joined: Vec::new(),
        host_settings: launch.host_settings,
    };
    ContainerInfo { standalone: Some(Box::new(standalone)), ..info }
}

/// The exposed ports that are not among these, each on any free port of the node.
fn unpublished(exposed: &[String], published: &[HostPort]) -> Vec<HostPort> {
    let port = |text: &String| {
        let (target, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
        let target = target.parse().ok()?;
        let named = published.iter().any(|port| port.target == target && port.protocol == protocol);
        (!named).then(|| HostPort { protocol: protocol.to_owned(), target, ..HostPort::default() })
    };
    exposed.iter().filter_map(port).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_spec_adds_ports_and_may_take_the_entrypoint_away() {
        let words = |text: &str| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
        let mut image = Image::default();
        (image.config.entrypoint, image.config.cmd) = (words("/entry"), words("serve"));
        image.config.exposed_ports = words("80/tcp");
        let with = |image_command| {
            let spec =
                StandaloneSpec { image_command, exposed_ports: words("53/udp 80/tcp"), ..Default::default() };
            adjusted(&image, &spec).config
        };
        let command = |taken| [with(taken).entrypoint, with(taken).cmd].concat().join(" ");
        let all = [ImageCommand::Whole, ImageCommand::WithoutEntrypoint, ImageCommand::Nothing];
        assert_eq!(all.map(command), ["/entry serve", "serve", ""]);
        let exposed = with(ImageCommand::Whole).exposed_ports;
        let web = HostPort { protocol: "tcp".into(), target: 80, published: 8080, ..HostPort::default() };
        let others = unpublished(&exposed, &[web]);
        assert_eq!((exposed.len(), others.len(), others[0].target, others[0].published), (2, 1, 53, 0));
    }
}
