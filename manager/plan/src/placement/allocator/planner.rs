//! The planner that allocates addresses and ports.

use skep_model::{Kind, Timestamp};
use skep_store::View;

use super::{Addresses, attachment, network, node, service};
use crate::rounds::reconciler::{Plan, Reconciler};

/// Allocates addresses and ports. It reads from the view what is in use, so nothing is allocated twice.
/// Recently released addresses are kept free for a while ([`skep_model::limits::ADDRESS_REST`]); objects that
/// wait for one are tried again afterwards.
#[derive(Clone, Copy, Debug, Default)]
pub struct Allocator;

impl Reconciler for Allocator {
    fn name(&self) -> &'static str {
        "allocator"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Cluster, Kind::Node, Kind::Network, Kind::Service, Kind::Task, Kind::Attachment]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        let mut addresses = Addresses::new(view, now);
        network::plan(view, now, &mut addresses, &mut plan);
        service::plan(view, &mut addresses, &mut plan);
        attachment::plan(view, &mut addresses, &mut plan);
        plan.begin_with(addresses.into_changes());
        node::plan(view, &mut plan);
        plan
    }
}
