//! The interface between the cluster and the machine that runs containers.
//!
//! An agent runs each task through a [`Controller`], which it gets from an [`Executor`]. The pure function
//! [`next_step`] decides what to do next. The engine implements both traits with real containers. The fake
//! (feature "testing") lets a whole cluster run inside one test. This crate knows nothing of containers,
//! networks or gRPC.

mod controller;
mod error;
mod executor;
#[cfg(feature = "testing")]
pub mod fake;
#[cfg(feature = "testing")]
mod fake_disk;
#[cfg(feature = "testing")]
pub mod fake_volumes;
mod step;
mod volume_worker;

pub use controller::Controller;
pub use error::ControllerError;
pub use executor::Executor;
pub use step::{TaskAction, next_step};
pub use volume_worker::{ShowProgress, VolumeWorker};
