//! Starts a member's background tasks for images and routes.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_data::DataWorker;
use skep_exchange::{Exchange, ExchangeOptions};
use skep_manager::relay::DirectLogs;
use skep_runtime::Task;

use super::running::{Member, MemberSetup};
use crate::images::exchange::MemberImages;
use crate::images::jobs;
use crate::proxy::{ProxySetup, RouteFollower};

impl Member {
    /// Starts to exchange images with other nodes, and to receive their volumes and answer for logs on the same port.
    pub(crate) fn share_images(
        &mut self,
        setup: &MemberSetup,
        volumes: &Arc<DataWorker>,
    ) -> Option<Task<()>> {
        let (env, transfers) = (self.env.clone(), &setup.engine.transfers);
        let images = transfers.images().clone();
        let exchange = Exchange::start(ExchangeOptions {
            env: env.clone(),
            cluster: self.cluster,
            identity: self.identity.clone(),
            images: images.clone(),
            listen: self.membership.listen.ip(),
            dir: setup.engine.data_root.join("images/arriving"),
            downloads: Arc::clone(transfers.downloads()),
            uploads: Arc::clone(transfers.uploads()),
            others: self.direct_logs().beside(volumes.routes()),
        });
        let exchange = exchange.inspect_err(|error| {
            tracing::error!(%error, "this node has no port to exchange images with other nodes");
        });
        let (identity, managers) = (self.identity.clone(), self.managers.clone());
        let changed = setup.images_changed.clone();
        let own = MemberImages {
            env,
            exchange: exchange.ok()?,
            identity,
            managers,
            images,
            changed,
            unsendable: Arc::default(),
            failure: Mutex::default(),
        };
        let own = Arc::new(own);
        self.swarm_images = Some(Arc::downgrade(&own) as _);
        self.engine.images.set_swarm_images(Some(Arc::clone(&own) as _));
        Some(self.env.spawn("images", own.keep(self.swarm.clone())))
    }

    fn direct_logs(&self) -> DirectLogs {
        let (env, engine) = (self.env.clone(), Arc::downgrade(&self.engine));
        let serve = move |call, line| {
            let Some(engine) = engine.upgrade() else { return };
            env.spawn("call", async move { Box::pin(engine.serve(call, line)).await }).detach();
        };
        DirectLogs {
            env: self.env.clone(),
            cluster: self.cluster,
            managers: self.managers.clone(),
            serve: Arc::new(serve),
        }
    }

    /// Pulls the images of scheduled jobs while this member is a manager.
    pub(crate) fn prefetch_job_images(&mut self) {
        self.pulling = None;
        let Some(manager) = &self.manager else { return };
        let (store, images) = (Arc::clone(manager.control().store()), Arc::clone(&self.engine.images));
        self.pulling =
            Some(self.env.spawn("images of jobs", jobs::prefetch(self.env.clone(), store, images)));
    }

    pub(crate) fn follow_routes(&self, setup: ProxySetup) -> Task<()> {
        let (identity, managers, swarm) = (self.identity.clone(), self.managers.clone(), self.swarm.clone());
        let (env, engine) = (self.env.clone(), Arc::clone(&self.engine));
        self.env.spawn("proxy", RouteFollower { env, identity, managers, swarm, engine }.run(setup))
    }
}
