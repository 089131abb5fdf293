//! Images, and their transfer from and to registries.

mod architecture;
mod inspect;
mod registry_auth;
mod transfer;

pub use architecture::image_architecture;
pub use inspect::{
    BuildPruned, BuiltImage, DeletedImage, ErrorDetail, ImageConfig, ImageInspect, ImageStep, ImageSummary,
    ImagesPruned, ProgressLine,
};
pub use registry_auth::{AuthConfig, InvalidAuth, LoginAnswer};
pub use transfer::{
    DistributionDescriptor, DistributionInspect, DistributionPlatform, ProgressDetail, TransferLine,
};
