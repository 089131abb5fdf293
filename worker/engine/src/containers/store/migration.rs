//! Converts the container records of earlier releases as they are read. No other code knows their shapes.
//!
//! A field that a record lacks gets its default, unless it is filled in here.

use std::path::Path;

use serde_json::{Value, json};
use skep_image::Config;
use skep_keeper::config::{Mount, Network};

use crate::containers::model::container::ContainerInfo;

/// The JSON of a record, in the present shape.
pub(super) fn parse(bytes: &[u8]) -> serde_json::Result<Value> {
    let mut record: Value = serde_json::from_slice(bytes)?;
    if let Some(settings) = record.pointer_mut("/info/settings")
        && settings.is_null()
    {
        *settings = json!(Config::default());
    }
    if let Some(network) = record.pointer_mut("/info/plain/network")
        && let Some(pairs) = network["Swarm"].as_array()
    {
        let places =
            Vec::from_iter(pairs.iter().map(|pair| json!({ "network": pair[0], "aliases": pair[1] })));
        *network = json!({ "Named": places });
    }
    Ok(record)
}

/// Fills in what a record only implies. `image` returns the configuration of the image with an id.
pub(crate) fn complete(info: &mut ContainerInfo, image: &dyn Fn(&str) -> Config) {
    // A container has a command, so settings that were stored are never empty.
    if *info.settings == Config::default() {
        *info.settings = settings(info, image(&info.image_id));
    }
    let Some(standalone) = &info.standalone else { return };
    info.on_host_network |= standalone.config.network == Network::Host;
    if info.domain.is_empty() {
        info.domain.clone_from(&standalone.host_settings.domain);
    }
    for stored in info.mounts.iter_mut().filter(|stored| stored.kind == "volume" && stored.subpath.is_empty())
    {
        for mount in &standalone.config.mounts {
            if let Mount::Bind(bind) = mount
                && bind.target == Path::new(&stored.target)
            {
                stored.subpath = bind.within.display().to_string();
            }
        }
    }
}

/// The settings that the record has in other fields. The image stands in for the rest.
fn settings(info: &ContainerInfo, image: Config) -> Config {
    let (entrypoint, cmd) = match info.command.strip_prefix(image.entrypoint.as_slice()) {
        Some(rest) => (image.entrypoint.clone(), rest.to_vec()),
        None => (Vec::new(), info.command.clone()),
    };
    Config {
        user: info.user.clone(),
        env: info.environment.clone(),
        working_dir: info.working_directory.clone(),
        labels: info.labels.clone(),
        stop_signal: Some(info.stop_signal.clone()).filter(|signal| !signal.is_empty()),
        entrypoint,
        cmd,
        ..image
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::model::container::StoredContainer;

    /// A standalone container with a volume at /v, as the first release wrote it.
    const FIRST_RELEASE: &str = include_str!("first_release_record.json");

    fn read(change: impl FnOnce(&mut Value)) -> ContainerInfo {
        let mut old: Value = serde_json::from_str(FIRST_RELEASE).unwrap();
        change(&mut old["info"]);
        let record = parse(old.to_string().as_bytes()).unwrap();
        let mut info = serde_json::from_value::<StoredContainer>(record).unwrap().info;
        let image = Config {
            entrypoint: vec!["sh".into()],
            exposed_ports: vec!["80/tcp".into()],
            ..Config::default()
        };
        complete(&mut info, &|_| image.clone());
        info
    }

    #[test]
    fn missing_settings_come_from_the_record_and_its_image() {
        // Later releases have written such a record back with null.
        for info in [read(|_| {}), read(|info| info["settings"] = Value::Null)] {
            assert_eq!(info.settings.entrypoint, ["sh"]);
            assert_eq!(info.settings.cmd, info.command[1..]);
            assert_eq!(info.settings.exposed_ports, ["80/tcp"]);
            assert!(!info.on_host_network);
        }
        let own = Config { cmd: vec!["own".into()], ..Config::default() };
        assert_eq!(*read(|info| info["settings"] = json!(own)).settings, own);
    }

    #[test]
    fn swarm_networks_become_named_ones() {
        let info = read(|info| info["plain"]["network"] = json!({ "Swarm": [["net", ["a", "b"]]] }));
        let places = info.standalone.unwrap().network.places();
        assert_eq!((places.len(), places[0].network.as_str()), (1, "net"));
        assert_eq!(places[0].aliases, ["a", "b"]);
    }

    #[test]
    fn what_only_the_standalone_part_has_is_copied() {
        let info = read(|info| {
            info["plain"]["config"]["network"] = json!("Host");
            info["plain"]["config"]["mounts"][3]["Bind"]["within"] = json!("a/b");
            info["plain"]["surroundings"] =
                json!({ "domain": "example.org", "later": { "pid_of": "other" } });
        });
        assert!(info.on_host_network);
        assert_eq!((info.domain.as_str(), info.mounts[0].subpath.as_str()), ("example.org", "a/b"));
        assert_eq!(info.standalone.unwrap().host_settings.isolation.pid_of.unwrap(), "other");
    }
}
