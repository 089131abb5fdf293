//! Puts together the parts that implement the API's traits.

use std::sync::Arc;

use skep_api::Host;
use skep_node_base::state::node::Node;

use super::builds::start::NodeBuilds;
use super::containers::exec::NodeExec;
use super::containers::files::NodeFiles;
use super::containers::lifecycle::NodeLifecycle;
use super::containers::list::NodeContainers;
use super::daemon::NodeDaemon;
use super::engine::EngineAccess;
use super::images::store::NodeImages;
use super::membership::NodeMembership;
use super::monitoring::NodeMonitoring;
use super::networks::NodeNetworks;
use super::registries::calls::NodeRegistries;
use super::swarm::NodeSwarm;
use super::volumes::NodeVolumes;

/// This node as the API sees it.
pub(crate) fn host(node: &Arc<Node>) -> Host {
    let (env, state) = (|| node.env.clone(), || Arc::clone(&node.state));
    let engine = || EngineAccess::new(node);
    let images = Arc::new(NodeImages {
        env: env(),
        store: node.images.clone(),
        events: node.setup.engine.events.clone(),
        engine: engine(),
        state: state(),
    });
    let registries = Arc::new(NodeRegistries {
        env: env(),
        transfers: node.transfers.clone(),
        images: Arc::clone(&images),
        state: state(),
    });
    Host {
        swarm: Arc::new(NodeSwarm {
            env: env(),
            state: state(),
            relayed_calls: Arc::clone(&node.relayed_calls),
        }),
        membership: Arc::new(NodeMembership { node: Arc::clone(node) }),
        daemon: Arc::new(NodeDaemon::new(node)),
        containers: Arc::new(NodeContainers {
            env: env(),
            engine: engine(),
            state: state(),
            kept_logs: Arc::clone(&node.setup.engine.kept_logs),
            memory_bytes: node.facts.memory_bytes,
        }),
        lifecycle: Arc::new(NodeLifecycle { engine: engine() }),
        exec: Arc::new(NodeExec { engine: engine() }),
        files: Arc::new(NodeFiles { env: env(), engine: engine(), images: Arc::clone(&images) }),
        volumes: Arc::new(NodeVolumes { engine: engine(), state: state() }),
        networks: Arc::new(NodeNetworks { engine: engine() }),
        builds: Arc::new(NodeBuilds {
            env: env(),
            engine: engine(),
            images: Arc::clone(&images),
            registries: Arc::clone(&registries),
        }),
        monitoring: Arc::new(NodeMonitoring {
            env: env(),
            engine: Arc::clone(&node.engine),
            state: state(),
            directories: node.directories.clone(),
            traffic: node.setup.proxy.counted.clone(),
        }),
        images,
        registries,
    }
}
