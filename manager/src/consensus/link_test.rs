//! Tests a link to a real manager.

use futures::FutureExt;
use futures::future::join_all;
use skep_identity::{Authority, LiveIdentity, NodeIdentity, raft_channel};
use skep_model::{NodeId, NodeRole};
use skep_raft::{MessageKind, RaftMessage};
use skep_store::Command;
use tokio::runtime::Builder;
use tonic::Code;

use super::*;
use crate::ca::{FirstNode, new_swarm};
use crate::consensus::replica::encode_command;
use crate::{LogKey, Manager, ManagerOptions};

const LIMIT: Duration = Duration::from_secs(30);

/// Starts the only manager of a swarm. Returns it with its identity and address.
async fn manager(directory: &std::path::Path) -> (Manager, LiveIdentity, String) {
    let listen = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let first =
        FirstNode { description: Default::default(), spec: Default::default(), address: listen.to_string() };
    let swarm = new_swarm(&Env::real(), first, Default::default()).unwrap();
    let identity = LiveIdentity::new(swarm.identity).unwrap();
    let options = ManagerOptions {
        env: Env::real(),
        cluster: swarm.cluster,
        raft_id: swarm.raft_id,
        identity: identity.clone(),
        directory: directory.to_owned(),
        keys: LogKey::new(0, [7; 32]).into(),
        epoch: 1,
        begun: false,
        listen,
    };
    let manager = Manager::start(options).await.unwrap();
    manager.bootstrap(&listen.to_string(), swarm.transaction).await.unwrap();
    (manager, identity, listen.to_string())
}

async fn stream(link: &RaftLink) -> Arc<CallStream> {
    let open = async {
        loop {
            match link.stream_for(&()) {
                Some(stream) => return stream,
                None => link.env.sleep(Duration::from_millis(10)).await,
            }
        }
    };
    link.env.timeout(LIMIT, open).await.unwrap()
}

/// Forwards so many commands, and returns how many were applied.
async fn write(link: &RaftLink, count: usize) -> Result<usize, Status> {
    let commands = vec![encode_command(&Command::default()); count];
    let answer = link.propose_all(ProposeAllRequest { commands }, LIMIT).await?;
    Ok(answer.results.iter().filter(|result| result.proposed.is_some()).count())
}

#[test]
fn a_manager_answers_others_while_its_usual_threads_stand_still() {
    let directory = tempfile::tempdir().unwrap();
    // The tasks of this runtime run only within `block_on`.
    let usual = Builder::new_current_thread().enable_all().build().unwrap();
    let caller = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let (manager, identity, address) = usual.block_on(Box::pin(manager(directory.path())));
    let connecting = {
        let _there = caller.enter();
        Env::real().spawn("connect", async move {
            let link = RaftLink::new(Env::real(), raft_channel(&identity, address));
            (stream(&link).await, link)
        })
    };
    let (first, link) = usual.block_on(connecting.join()).unwrap();
    caller.block_on(async {
        let written = join_all((1..=5).map(|count| write(&link, count))).await;
        assert_eq!(written.into_iter().map(Result::unwrap).collect::<Vec<_>>(), [1, 2, 3, 4, 5]);
        for bytes in [1, STREAMED_BYTES_MAX * 2] {
            let refused = link.call(RaftCall { message: vec![0xff; bytes] }).await.unwrap_err();
            assert_eq!(refused.code(), Code::InvalidArgument);
        }
        assert!(first.is_open(), "a refusal does not end the stream");
    });
    usual.block_on(manager.stop());
    assert!(!matches!(caller.block_on(write(&link, 1)), Ok(1)));
}

#[tokio::test]
async fn a_stream_is_replaced_when_a_caller_gives_up() {
    let directory = tempfile::tempdir().unwrap();
    let (manager, identity, address) = Box::pin(manager(directory.path())).await;
    let link = RaftLink::new(Env::real(), raft_channel(&identity, address));
    let first = stream(&link).await;
    assert!(write(&link, 1).now_or_never().is_none());
    assert!(!first.is_open());
    assert_eq!(write(&link, 1).await.unwrap(), 1, "calls go on without it");
    assert!(!Arc::ptr_eq(&first, &stream(&link).await));
    manager.stop().await;
}

#[tokio::test]
async fn a_former_manager_is_answered_only_that_its_epoch_is_over() {
    let directory = tempfile::tempdir().unwrap();
    let (manager, identity, address) = Box::pin(manager(directory.path())).await;
    let (cluster, env) = (manager.control().view().cluster().cloned().unwrap(), Env::real());
    let (key_pem, request) = NodeIdentity::request().unwrap();
    let who = skep_identity::Subject { cluster: cluster.id, node: NodeId::new(9), role: NodeRole::Manager };
    let certificate_pem =
        Authority::of(&cluster).unwrap().sign(&request, who, env.now(), LIMIT * 100).unwrap();
    let former = LiveIdentity::new(NodeIdentity { certificate_pem, key_pem, ..identity.get() }).unwrap();
    let link = RaftLink::new(env, raft_channel(&former, address));
    for (epoch, refused) in [(0, None), (1, Some(Code::PermissionDenied)), (2, Some(Code::PermissionDenied))]
    {
        let (kind, cluster, to) = (MessageKind::PreVote, cluster.id.value(), manager.metrics().id);
        let message =
            RaftMessage { kind, cluster, epoch, from: 9, to, held: 0, known: [].into(), body: Vec::new() };
        let answer = link.call(RaftCall { message: message.encode() }).await;
        assert_eq!(answer.err().map(|status| status.code()), refused, "epoch {epoch}");
    }
    manager.stop().await;
}
