//! Tests one node that is manager and worker: from a service to running tasks, and through a restart of the
//! manager.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use skep_agent::{
    Agent, AgentOptions, GrpcManager, Manager as Upstream, Managers, MemoryStorage, SessionError,
};
use skep_executor::fake::FakeExecutor;
use skep_identity::{LiveIdentity, NodeIdentity, client_channel, joiner_channel};
use skep_macros::boxed_async;
use skep_manager::ca::{FirstNode, NewSwarm, Renewal, new_swarm};
use skep_manager::{ControlApi, LogKey, Manager, ManagerOptions};
use skep_model::{ClusterSpec, NodeDescription, NodeSpec, ServiceMode, ServiceSpec, TaskState, Timestamp};
use skep_runtime::{Clock, Env, Latest, Random, Shutdown};
use skep_wire::v1::ca_client::CaClient;
use skep_wire::v1::raft_client::RaftClient;
use skep_wire::v1::{JoinRequest, RaftCall};
use tonic::Code;

struct OneManager {
    identity: LiveIdentity,
    address: String,
}

#[boxed_async]
impl Managers for OneManager {
    async fn pick(&self) -> Result<Arc<dyn Upstream>, SessionError> {
        let (identity, address) = (self.identity.clone(), self.address.clone());
        Ok(Arc::new(GrpcManager::new(move || client_channel(&identity, address.clone()))))
    }
}

fn free_address() -> SocketAddr {
    std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap()
}

async fn start(swarm: &NewSwarm, directory: &Path, listen: SocketAddr) -> Manager {
    for _ in 0..100 {
        let options = ManagerOptions {
            env: Env::real(),
            cluster: swarm.cluster,
            raft_id: swarm.raft_id,
            identity: LiveIdentity::new(swarm.identity.clone()).unwrap(),
            directory: directory.to_owned(),
            begun: false,
            keys: LogKey::new(0, [7; 32]).into(),
            epoch: 0,
            listen,
        };
        match Manager::start(options).await {
            Ok(manager) => return manager,
            // The previous manager's threads may still hold the directory or the port for a moment.
            Err(error) => {
                println!("not started yet: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
    panic!("the manager does not start");
}

async fn running(control: &ControlApi, count: usize) {
    let all_run = async {
        let mut seen = 0;
        loop {
            let view = control.view();
            if view.tasks().filter(|task| task.status.state == TaskState::Running).count() == count {
                return;
            }
            seen = control.store().version().changed(seen).await.0;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), all_run).await.expect("the tasks run");
}

/// A clock that is half a year late.
#[derive(Debug)]
struct Past;

impl Clock for Past {
    fn now(&self) -> Timestamp {
        Timestamp::from_nanos(Env::real().now().as_nanos() - 180 * 24 * 3600 * 1_000_000_000)
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_manager_renews_a_certificate_that_ended_while_it_was_off() {
    let directory = tempfile::tempdir().unwrap();
    let listen = free_address();
    let first = FirstNode {
        description: NodeDescription::default(),
        spec: NodeSpec::default(),
        address: listen.to_string(),
    };
    let past = Env::new(Arc::new(Past), Random::from_system());
    let swarm = new_swarm(&past, first, ClusterSpec::default()).unwrap();
    assert!(swarm.identity.peer().unwrap().not_after < Env::real().now());
    let manager = start(&swarm, directory.path(), listen).await;
    manager.bootstrap(&listen.to_string(), swarm.transaction.clone()).await.unwrap();
    let renewed = manager.ca().renew_own(&swarm.identity, &Renewal::default()).await.unwrap();
    let identity = NodeIdentity { certificate_pem: renewed.certificate_pem, ..swarm.identity.clone() };
    assert!(identity.peer().unwrap().not_after > Env::real().now());
    manager.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stranger_is_refused_before_its_message_is_read() {
    let directory = tempfile::tempdir().unwrap();
    let (env, listen) = (Env::real(), free_address());
    let first = FirstNode {
        description: NodeDescription::default(),
        spec: NodeSpec::default(),
        address: listen.to_string(),
    };
    let swarm = new_swarm(&env, first, ClusterSpec::default()).unwrap();
    let manager = start(&swarm, directory.path(), listen).await;
    manager.bootstrap(&listen.to_string(), swarm.transaction.clone()).await.unwrap();
    let stranger = || joiner_channel(Some(&swarm.identity.root_pem), listen.to_string()).unwrap();
    // Larger than any allowed message, so reading it would give another error.
    let message = vec![0; 80 << 20];
    let refused = RaftClient::new(stranger()).call(RaftCall { message }).await.unwrap_err();
    assert_eq!(refused.code(), Code::Unauthenticated, "{refused}");
    // Strangers may only send small messages.
    let request = JoinRequest { token: "x".repeat(1 << 20), ..JoinRequest::default() };
    let refused = CaClient::new(stranger()).join(request).await.unwrap_err();
    assert_eq!(refused.code(), Code::OutOfRange, "{refused}");
    manager.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_service_runs_and_outlives_a_restart_of_its_manager() {
    let directory = tempfile::tempdir().unwrap();
    let (env, listen) = (Env::real(), free_address());
    let first = FirstNode {
        description: NodeDescription::default(),
        spec: NodeSpec::default(),
        address: listen.to_string(),
    };
    let swarm = new_swarm(&env, first, ClusterSpec::default()).unwrap();
    let manager = start(&swarm, directory.path(), listen).await;
    manager.bootstrap(&listen.to_string(), swarm.transaction.clone()).await.unwrap();

    let executor = FakeExecutor::default();
    let managers = OneManager {
        identity: LiveIdentity::new(swarm.identity.clone()).unwrap(),
        address: listen.to_string(),
    };
    let agent = Agent::new(AgentOptions {
        volumes: None,
        env: env.clone(),
        executor: Arc::new(executor.clone()),
        storage: Arc::new(MemoryStorage::default()),
        managers: Arc::new(managers),
        swarm: Latest::new(None),
    });
    let _agent = env.spawn("agent", agent.run(Shutdown::new()));

    let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
    spec.task.container.image = "web:1".into();
    spec.mode = ServiceMode::Replicated { replicas: 5 };
    let control = manager.control();
    control.create_service(spec).await.unwrap();
    running(&control, 5).await;
    assert_eq!(executor.containers().len(), 5);
    assert_eq!(executor.endpoints().services.len(), 0, "nothing is published and no network is shared");

    drop(control);
    manager.stop().await;
    let manager = start(&swarm, directory.path(), listen).await;
    let control = manager.control();
    running(&control, 5).await;
    let again = async {
        while control.scale_service("web", 7).await.is_err() {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), again).await.expect("it leads again");
    running(&control, 7).await;
    assert_eq!(executor.containers().len(), 7, "no container was made twice");
}
