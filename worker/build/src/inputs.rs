//! Sums up all that a build has read, so that a deployment of the same source keeps the image that runs.
//!
//! Commands seldom write the same bytes twice. So two builds of one commit give two images unless they share a cache, which
//! different managers do not, nor a pipeline's token and an admin.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use skep_dockerfile::PROXY_ARGS;
use skep_model::StackAccess;

use crate::digest::Digest;
use crate::{Base, BuildRequest, NamedContext};

/// The field of an image's configuration that has the digest of its inputs.
pub(crate) const INPUTS_FIELD: &str = "skep.build.inputs";

/// A set, because stages run in any order. The Dockerfile says where each is used.
#[derive(Debug, Default)]
pub(crate) struct Inputs(Mutex<BTreeSet<String>>);

impl Inputs {
    pub(crate) fn add(&self, input: Digest) {
        self.0.lock().insert(input.finish());
    }

    pub(crate) fn add_image(&self, name: &str, image: &Base) {
        let layers = image.layers.iter().map(|layer| &layer.0);
        self.add(Digest::new("image").with(name).with(image.config.to_string()).with_all(layers));
    }

    /// Leaves out who has asked for the build, and what the cache leaves out: secrets, and proxies that no `ARG` declares.
    pub(crate) fn digest(&self, request: &BuildRequest, declared_args: &BTreeSet<String>) -> String {
        let BuildRequest { dockerfile, target, network, platform, inline_cache, extra_hosts, .. } = request;
        let mut digest = Digest::new("inputs").with(dockerfile);
        digest.add(format!("{target:?} {network:?} {platform:?} {inline_cache} {extra_hosts:?}"));
        for (name, value) in &request.args {
            if declared_args.contains(name) || !PROXY_ARGS.contains(&name.as_str()) {
                digest.add(format!("ARG {name:?} {value:?}"));
            }
        }
        for (name, value) in request.labels.iter().filter(|(name, _)| *name != StackAccess::IMAGE_LABEL) {
            digest.add(format!("LABEL {name:?} {value:?}"));
        }
        for (name, context) in &request.contexts {
            if let NamedContext::Image(image) = context {
                digest.add(format!("context {name:?} {image:?}"));
            }
        }
        digest.with_all(self.0.lock().iter()).finish()
    }
}
