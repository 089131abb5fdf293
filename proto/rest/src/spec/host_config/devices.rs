//! Devices of vendors, and limits for single disks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model::{DeviceKind, DeviceRule, VendorDevice};

use crate::Unsupported;

/// A request for devices that files of their vendors describe.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DeviceRequest {
    /// `cdi` if the ids are full names; else empty or `nvidia`.
    pub driver: String,
    /// How many devices, if no ids are given; -1 for all.
    pub count: i64,
    /// The devices: `vendor.com/class=name`, or the number or name of a graphics card.
    #[serde(rename = "DeviceIDs")]
    pub device_ids: Option<Vec<String>>,
    /// What they must be able to do: `gpu`.
    pub capabilities: Option<Vec<Vec<String>>>,
    /// Options of the driver. They have no effect.
    pub options: Option<BTreeMap<String, String>>,
}

/// A weight for one disk.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct WeightDevice {
    /// The disk's device.
    pub path: String,
    /// The weight, 10 to 1000.
    pub weight: u16,
}

/// A limit for one disk.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ThrottleDevice {
    /// The disk's device.
    pub path: String,
    /// Bytes or operations per second.
    pub rate: u64,
}

impl DeviceRequest {
    pub(super) fn read(&self) -> Result<Vec<VendorDevice>, Unsupported> {
        let refused = |reason: String| Err(Unsupported::value("HostConfig.DeviceRequests", reason));
        let ids = self.device_ids.clone().unwrap_or_default();
        match self.driver.as_str() {
            "cdi" if ids.is_empty() => return refused("name the devices in DeviceIDs".into()),
            "cdi" => return Ok(ids.into_iter().map(VendorDevice::Named).collect()),
            "" | "nvidia" => {}
            other => {
                return refused(format!(
                    "the driver '{other}' is not known: use cdi and full names of devices"
                ));
            }
        }
        if !self.capabilities.iter().flatten().flatten().any(|word| word == "gpu") {
            return refused(
                "only graphics cards are found without a name: use the driver cdi and full names".into(),
            );
        }
        match (ids.is_empty(), self.count) {
            (false, 0) => Ok(ids.into_iter().map(VendorDevice::Gpu).collect()),
            (false, _) => refused("it has both Count and DeviceIDs; use one of them".into()),
            (true, -1) => Ok(vec![VendorDevice::Gpus(None)]),
            (true, count) => match u64::try_from(count) {
                Ok(count) if count > 0 => Ok(vec![VendorDevice::Gpus(Some(count))]),
                _ => refused(format!("'{count}' is not a number of devices; -1 means all")),
            },
        }
    }
}

pub(super) fn parse_rule(text: &str) -> Result<DeviceRule, Unsupported> {
    text.parse::<DeviceRule>()
        .map_err(|error| Unsupported::value("HostConfig.DeviceCgroupRules", error.reason))
}

pub(super) fn rule_text(rule: &DeviceRule) -> String {
    let kind = rule.kind.map_or('a', |kind| if kind == DeviceKind::Block { 'b' } else { 'c' });
    let number = |number: Option<u32>| number.map_or_else(|| "*".into(), |number| number.to_string());
    format!("{kind} {}:{} {}", number(rule.major), number(rule.minor), rule.permissions)
}

pub(super) fn device_request(device: &VendorDevice) -> DeviceRequest {
    let gpu = DeviceRequest { capabilities: Some(vec![vec!["gpu".into()]]), ..DeviceRequest::default() };
    match device {
        VendorDevice::Named(name) => DeviceRequest {
            driver: "cdi".into(),
            device_ids: Some(vec![name.clone()]),
            ..DeviceRequest::default()
        },
        VendorDevice::Gpu(name) => DeviceRequest { device_ids: Some(vec![name.clone()]), ..gpu },
        VendorDevice::Gpus(count) => {
            DeviceRequest { count: count.and_then(|count| count.try_into().ok()).unwrap_or(-1), ..gpu }
        }
    }
}
