//! What `skep dashboard`, `top`, `doctor` and `why` show. Docker's API does not have this.

mod alerts;
mod doctor;
mod events;
mod overview;
mod resources;
mod service_details;
mod usage;
mod why;

pub use alerts::{
    Alert, AlertMessage, AlertMessageData, Alerts, Receiver, ReceiverAdded, ReceiverCreate, Silence,
    SilenceCreate,
};
pub use doctor::{Diagnosis, Finding};
pub use events::{EventBatch, EventOverview};
pub use overview::{JobOverview, NodeOverview, Overview, ServiceOverview, TaskOverview};
pub use resources::{ContentOverview, NetworkOverview, ResourceUsers, ResourcesOverview, VolumeOverview};
pub use service_details::{Release, ServiceDetails, SpecChange};
pub use usage::{Load, NodeUsage, UsageHistory};
pub use why::{Why, WhyLink, WhyNode};
