//! Gives nodes what their orders need, over gRPC.

use std::sync::Arc;

use skep_model::{BackupTarget, NodeId, VolumeGroupId, VolumeStep};
use skep_runtime::Latest;
use skep_store::{Store, View};
use skep_wire::{Wire, v1};
use tonic::{Request, Response, Status};

use crate::backups::Vault;
use crate::ca::authorize::Authorizer;
use crate::consensus::status::not_leading;
use crate::leader::LeaderSlot;

/// Answers while this manager leads.
#[derive(Debug)]
pub(crate) struct AccessServer {
    pub(crate) leader: LeaderSlot,
    pub(crate) authorizer: Authorizer,
    pub(crate) store: Arc<Store>,
    pub(crate) vault: Latest<Option<Arc<dyn Vault>>>,
}

/// A repository that the caller may use.
#[derive(Debug)]
struct Granted {
    target: Arc<BackupTarget>,
    repository: String,
    is_writable: bool,
}

/// The repository of a volume, if an open order of this node names it.
fn granted(view: &View, node: NodeId, request: v1::RepositoryRequest) -> Result<Granted, Status> {
    let order =
        view.volume_group(VolumeGroupId::from_wire(request.group)?).and_then(|group| group.order.as_ref());
    let order = order.filter(|order| order.id == request.order && order.node == node && !order.report.done);
    let place =
        order.and_then(|order| Some((order, order.backups.iter().find(|it| it.volume == request.volume)?)));
    let (order, place) =
        place.ok_or_else(|| Status::permission_denied("this node has no order for these backups"))?;
    let gone = || Status::failed_precondition(format!("the backup target {} was removed", place.target));
    let target = Arc::clone(view.backup_target(&place.target).ok_or_else(gone)?);
    Ok(Granted {
        target,
        repository: place.repository.clone(),
        is_writable: order.step == VolumeStep::Backup,
    })
}

impl AccessServer {
    fn grant(
        &self,
        node: NodeId,
        request: v1::RepositoryRequest,
    ) -> Result<(Granted, Arc<dyn Vault>), Status> {
        let vault = self.leader.dispatcher().and(self.vault.get()).ok_or_else(not_leading)?;
        let granted = granted(&self.store.view(), node, request)?;
        if granted.is_writable && granted.target.paused {
            return Err(Status::failed_precondition(format!(
                "the backup target {} is paused",
                granted.target.name
            )));
        }
        Ok((granted, vault))
    }
}

#[tonic::async_trait]
impl v1::volume_access_server::VolumeAccess for AccessServer {
    async fn locate(
        &self,
        request: Request<v1::LocateRequest>,
    ) -> Result<Response<v1::LocateResponse>, Status> {
        self.authorizer.member(&request)?;
        let node = NodeId::from_wire(request.into_inner().node)?;
        let address = self.leader.dispatcher().ok_or_else(not_leading)?.exchange_address(node);
        Ok(Response::new(v1::LocateResponse { address: address.unwrap_or_default() }))
    }

    async fn open_repository(
        &self,
        request: Request<v1::RepositoryRequest>,
    ) -> Result<Response<v1::RepositoryAccess>, Status> {
        let (granted, vault) = self.grant(self.authorizer.member(&request)?.node, request.into_inner())?;
        let key = vault.key(&granted.target, &granted.repository).map_err(Status::failed_precondition)?;
        Ok(Response::new(v1::RepositoryAccess { url: granted.target.url.clone(), key }))
    }

    async fn sign(&self, request: Request<v1::SignRequest>) -> Result<Response<v1::SignResponse>, Status> {
        let node = self.authorizer.member(&request)?.node;
        let v1::SignRequest { repository, request } = request.into_inner();
        let (granted, vault) = self.grant(node, repository.unwrap_or_default())?;
        let url =
            vault.sign(&granted.target, &granted.repository, &request).map_err(Status::permission_denied)?;
        Ok(Response::new(v1::SignResponse { url }))
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{BackupPlace, Change, Timestamp, Transaction, VolumeGroup, VolumeOrder};

    use super::*;

    #[test]
    fn a_node_gets_only_the_repository_of_its_own_open_order() {
        let (own, other, id) = (NodeId::new(1), NodeId::new(2), VolumeGroupId::new(3));
        let place = BackupPlace {
            volume: "db".into(),
            target: "s3".into(),
            repository: "volumes/db/1".into(),
            ..BackupPlace::default()
        };
        let order = VolumeOrder { backups: vec![place], ..VolumeOrder::new(7, id, VolumeStep::Backup, own) };
        let group = VolumeGroup { order: Some(order), ..VolumeGroup::new(id, own, String::new()) };
        let changes =
            vec![Change::Create(group.into()), Change::Create(BackupTarget::new("s3", "/backups").into())];
        let store = Store::default();
        store.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        let ask = |node, order, volume: &str| {
            let request = v1::RepositoryRequest { group: id.to_wire(), order, volume: volume.into() };
            granted(&store.view(), node, request)
                .map(|granted| granted.repository)
                .map_err(|status| status.code())
        };
        assert_eq!(ask(own, 7, "db"), Ok("volumes/db/1".into()));
        for refused in [ask(other, 7, "db"), ask(own, 6, "db"), ask(own, 7, "other")] {
            assert_eq!(refused, Err(tonic::Code::PermissionDenied));
        }
    }
}
