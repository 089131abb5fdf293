//! One registry or mirror: its address, its connections, and the meaning of its answers.

mod address;
mod answer;
mod certificates;
mod failed;
mod insecure;
mod refusal;
mod registry_request;
mod remote;
mod resolver;
mod retry_policy;
mod tls;
mod transport;
mod verifier;

pub(crate) use address::{Address, DOCKER_HUB};
pub(crate) use answer::{Answer, body, chunk};
pub(crate) use failed::{FailedAttempt, Retry};
pub(crate) use insecure::Insecure;
pub(crate) use refusal::refusal;
pub(crate) use registry_request::{Payload, RegistryRequest, Target};
pub(crate) use remote::Remote;
pub(crate) use retry_policy::{LONGEST_ABSENCE, RetryPolicy};
pub(crate) use transport::Transport;
