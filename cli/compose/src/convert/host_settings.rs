//! Converts the keys that say how a container shares its node's CPUs, disks and graphics cards.

use skep_model::units::parse_bytes;
use skep_model::{DiskLimit, DiskLimitKind, HostSettings, VendorDevice};

use crate::caller::Dialect;
use crate::keys::host_setting_reader;
use crate::reader::{Diagnostics, Field};

/// Reads one of these keys. Returns false if the key is a different one.
pub(super) fn host_settings(entry: &Field<'_>, spec: &mut HostSettings, out: &mut Diagnostics) -> bool {
    match entry.key {
        "blkio_config" => entry.entries(out).iter().for_each(|part| disks(part, spec, out)),
        "gpus" if entry.is_list() => {
            for item in entry.items(out) {
                spec.vendor_devices.extend(cards(&item, out));
            }
        }
        "gpus" => spec.vendor_devices.extend(entry.parsed(out, count)),
        key => {
            let Some(read) = host_setting_reader(key) else { return false };
            read(entry, spec, out);
        }
    }
    true
}

fn disks(part: &Field<'_>, spec: &mut HostSettings, out: &mut Diagnostics) {
    let kind = match part.key {
        "weight" => {
            spec.shares.disk_weight =
                part.number(out).map_or(0, |weight| weight.try_into().unwrap_or(u16::MAX));
            return;
        }
        "weight_device" => DiskLimitKind::Weight,
        "device_read_bps" => DiskLimitKind::ReadBytes,
        "device_write_bps" => DiskLimitKind::WriteBytes,
        "device_read_iops" => DiskLimitKind::Reads,
        "device_write_iops" => DiskLimitKind::Writes,
        _ => return,
    };
    for item in part.items(out) {
        let mut limit = DiskLimit { path: String::new(), kind, value: 0 };
        for entry in item.entries(out) {
            match entry.key {
                "path" => limit.path = entry.text(out).unwrap_or_default(),
                "rate" | "weight" => limit.value = entry.parsed(out, parse_bytes).unwrap_or_default(),
                _ => {}
            }
        }
        spec.disks.push(limit);
    }
}

/// Reads `resources.reservations.devices` of `deploy`, which is the older way to write `gpus`.
pub(super) fn reserved_devices(
    deploy: &Field<'_>,
    dialect: Dialect,
    spec: &mut HostSettings,
    out: &mut Diagnostics,
) {
    let mut field = deploy.clone();
    for key in ["resources", "reservations", "devices"] {
        // Their mistakes are reported where the other keys are read.
        let inner = field.entries(&mut Diagnostics::default()).into_iter().find(|entry| entry.key == key);
        let Some(inner) = inner else { return };
        field = inner;
    }
    if dialect != Dialect::Compose {
        return field.warn(out, "has no effect under skep stack deploy: use `gpus` or `generic_resources`");
    }
    for item in field.items(out) {
        let words = |key| item.node.list(key).iter().filter_map(|it| Some(it.scalar()?.text.clone()));
        if item.node.text_at("driver") == Some("cdi") {
            spec.vendor_devices.extend(words("device_ids").map(VendorDevice::Named));
        } else if item.node.text_at("driver") == Some("nvidia") || words("capabilities").any(|it| it == "gpu")
        {
            spec.vendor_devices.extend(cards(&item, out));
        } else {
            item.warn(out, "has no effect: only the capability `gpu` and the driver `cdi` have one");
        }
    }
}

/// The graphics cards that an item names, or else a number of them.
fn cards(item: &Field<'_>, out: &mut Diagnostics) -> Vec<VendorDevice> {
    let entries = item.entries(out);
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    match (find("device_ids"), find("count")) {
        (Some(ids), _) => {
            ids.items(out).iter().filter_map(|id| id.word(out)).map(VendorDevice::Gpu).collect()
        }
        (None, Some(entry)) => entry.parsed(out, count).into_iter().collect(),
        (None, None) => vec![VendorDevice::Gpus(None)],
    }
}

fn count(text: &str) -> Result<VendorDevice, String> {
    match text {
        "all" | "-1" => Ok(VendorDevice::Gpus(None)),
        _ => text
            .parse()
            .map(|count| VendorDevice::Gpus(Some(count)))
            .map_err(|_| format!("'{text}' is not a number or all")),
    }
}
