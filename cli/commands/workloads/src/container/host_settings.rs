//! Flags of `skep run` and `skep create` that tie a container to its host and to other containers.

use clap::Args;
use skep_rest::{DeviceRequest, HostConfig, ThrottleDevice, WeightDevice};
use skep_terminal::flag_values::pairs;

/// What the container uses of others, and its limits on single disks.
#[derive(Debug, Args)]
pub(super) struct HostSettings {
    /// Mount volumes from another container, at the same places.
    #[arg(long, value_name = "CONTAINER[:ro]")]
    volumes_from: Vec<String>,
    /// GPUs to add: all, a number, or device=NUMBER|NAME[,...]. The vendor's CDI file must be on the host.
    #[arg(long, value_name = "GPUS", value_parser = gpus)]
    gpus: Option<DeviceRequest>,
    /// Add a rule to the allowed devices, like 'c 42:* rmw'.
    #[arg(long, value_name = "RULE")]
    device_cgroup_rule: Vec<String>,
    /// Limit read rate (bytes per second) from a device.
    #[arg(long, value_name = "PATH:BYTES", value_parser = bytes)]
    device_read_bps: Vec<ThrottleDevice>,
    /// Limit write rate (bytes per second) to a device.
    #[arg(long, value_name = "PATH:BYTES", value_parser = bytes)]
    device_write_bps: Vec<ThrottleDevice>,
    /// Limit read rate (IO per second) from a device.
    #[arg(long, value_name = "PATH:NUMBER", value_parser = number)]
    device_read_iops: Vec<ThrottleDevice>,
    /// Limit write rate (IO per second) to a device.
    #[arg(long, value_name = "PATH:NUMBER", value_parser = number)]
    device_write_iops: Vec<ThrottleDevice>,
    /// Block IO weight (relative device weight), between 10 and 1000.
    #[arg(long, value_name = "PATH:NUMBER", value_parser = weight)]
    blkio_weight_device: Vec<WeightDevice>,
    /// Disable the OOM killer (cgroup v1 only).
    #[arg(long)]
    oom_kill_disable: bool,
    /// Cgroup namespace to use: host, or private.
    #[arg(long, value_name = "MODE")]
    cgroupns: Option<String>,
    /// User namespace to use; only host is supported.
    #[arg(long, value_name = "MODE")]
    userns: Option<String>,
    /// Optional volume driver for the container: local.
    #[arg(long, value_name = "DRIVER")]
    volume_driver: Option<String>,
    /// Add an annotation to the container. It is only shown by inspect.
    #[arg(long, value_name = "KEY=VALUE")]
    annotation: Vec<String>,
}

impl HostSettings {
    /// Puts the flags into the request.
    pub(super) fn put(&self, host: &mut HostConfig) {
        fn list<T: Clone>(list: &[T]) -> Option<Vec<T>> {
            (!list.is_empty()).then(|| list.to_vec())
        }
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        host.volumes_from = list(&self.volumes_from);
        if let Some(gpus) = &self.gpus {
            host.device_requests.get_or_insert_default().push(gpus.clone());
        }
        host.device_cgroup_rules = list(&self.device_cgroup_rule);
        host.blkio_device_read_bps = list(&self.device_read_bps);
        host.blkio_device_write_bps = list(&self.device_write_bps);
        host.blkio_device_read_iops = list(&self.device_read_iops);
        host.blkio_device_write_iops = list(&self.device_write_iops);
        host.blkio_weight_device = list(&self.blkio_weight_device);
        host.oom_kill_disable = self.oom_kill_disable.then_some(true);
        host.cgroupns_mode = text(&self.cgroupns);
        host.userns_mode = text(&self.userns);
        host.volume_driver = text(&self.volume_driver);
        host.annotations = (!self.annotation.is_empty()).then(|| pairs(&self.annotation));
    }
}

/// Reads `all`, `2`, `device=0,1` and `count=2`, with or without quotes.
fn gpus(text: &str) -> Result<DeviceRequest, String> {
    let mut request =
        DeviceRequest { capabilities: Some(vec![vec!["gpu".into()]]), ..DeviceRequest::default() };
    let mut ids = Vec::new();
    for part in text.trim_matches('"').split(',') {
        match part.split_once('=') {
            Some(("device", id)) => ids.push(id.to_owned()),
            Some(("count", count)) => request.count = count_of(count)?,
            Some(("driver", driver)) => driver.clone_into(&mut request.driver),
            // These choose parts of a driver that CDI files always include.
            Some(("capabilities" | "options", _)) => {}
            Some((key, _)) => return Err(format!("'{key}' is not known; use device, count and driver")),
            // More devices after the first.
            None if !ids.is_empty() => ids.push(part.to_owned()),
            None => request.count = count_of(part)?,
        }
    }
    request.device_ids = (!ids.is_empty()).then_some(ids);
    Ok(request)
}

fn count_of(text: &str) -> Result<i64, String> {
    let number = text.parse().ok().filter(|count| *count > 0);
    let all = (text == "all").then_some(-1);
    all.or(number).ok_or_else(|| format!("'{text}' is not all, a number or device=NAME"))
}

/// Splits `/dev/sda:VALUE`.
fn of_device(text: &str) -> Result<(String, &str), String> {
    let (path, value) =
        text.rsplit_once(':').ok_or_else(|| format!("'{text}': write PATH:VALUE, like /dev/sda:10m"))?;
    Ok((path.to_owned(), value))
}

fn bytes(text: &str) -> Result<ThrottleDevice, String> {
    let (path, value) = of_device(text)?;
    Ok(ThrottleDevice { path, rate: skep_model::units::parse_bytes(value)? })
}

fn number(text: &str) -> Result<ThrottleDevice, String> {
    let (path, value) = of_device(text)?;
    let rate = value.parse().map_err(|_| format!("'{value}' is not a number"))?;
    Ok(ThrottleDevice { path, rate })
}

fn weight(text: &str) -> Result<WeightDevice, String> {
    let (path, value) = of_device(text)?;
    let weight = value.parse().map_err(|_| format!("'{value}' is not a number between 10 and 1000"))?;
    Ok(WeightDevice { path, weight })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gpus_are_read_in_every_form() {
        let read = |text: &str| {
            let request = gpus(text).unwrap();
            (request.count, request.device_ids.unwrap_or_default().join(" "))
        };
        assert_eq!(read("all"), (-1, String::new()));
        assert_eq!(read("2"), (2, String::new()));
        assert_eq!(read("count=3,capabilities=utility"), (3, String::new()));
        assert_eq!(read("device=0"), (0, "0".into()));
        assert_eq!(read("\"device=0,GPU-1\""), (0, "0 GPU-1".into()));
        for wrong in ["", "0", "some", "count=x", "card=1"] {
            assert!(gpus(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn disks_have_a_value_after_the_last_colon() {
        assert_eq!(bytes("/dev/sda:1m").unwrap(), ThrottleDevice { path: "/dev/sda".into(), rate: 1 << 20 });
        assert_eq!(number("/dev/sda:7").unwrap().rate, 7);
        assert_eq!(weight("/dev/sda:300").unwrap().weight, 300);
        assert!(
            bytes("/dev/sda").is_err() && number("/dev/sda:1m").is_err() && weight("/dev/sda:x").is_err()
        );
    }
}
