//! Docker's `HostConfig`: how a container uses its node.

mod devices;
mod fields;
mod host_settings;
mod process;

pub use devices::{DeviceRequest, ThrottleDevice, WeightDevice};
pub use fields::{HostConfig, LogDriver, PortBinding, RestartPolicyName};
