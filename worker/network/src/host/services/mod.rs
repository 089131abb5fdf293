//! Computes from the endpoint table where virtual addresses and published ports lead, and turns that into
//! elements of nft maps.
//!
//! Services have no nft chains of their own. A map holds the number of tasks for each address or port. A
//! chain, which many services share, chooses one of so many, in turn or by the client's address. A second map
//! leads from there to the task. So a change of a service only changes map elements, and costs the same with
//! any number of services.

mod balance;
mod choice_chain;
mod chooser;
mod difference;
mod key;
mod kind;
mod part;
mod plan;

pub(crate) use balance::Balance;
pub(crate) use choice_chain::ChoiceChain;
pub(crate) use chooser::Chooser;
pub(crate) use difference::Difference;
pub(crate) use key::Key;
pub(crate) use kind::KeyKind;
pub(crate) use part::Part;
pub(crate) use plan::ServicePlan;
