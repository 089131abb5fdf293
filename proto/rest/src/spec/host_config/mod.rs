//! Docker's `HostConfig`: how a container uses its node.

mod devices;
mod fields;
mod neighbours;
mod parts;
mod process;

pub use devices::{DeviceRequest, ThrottleDevice, WeightDevice};
pub use fields::{HostConfig, TaskHostConfig};
pub use parts::{LogDriver, PortBinding, RestartPolicyName};
