//! Invariant: the operations on shared objects are linearizable. There must be one order of all operations in
//! which each takes effect at once, at some moment between its start and end.
//!
//! An operation with an unknown outcome may take effect at any time after its start, or never. It is modelled
//! as an operation that ends after all others and is valid in any state.

use std::collections::BTreeMap;

use skep_store::View;
use todc_utils::{Action, History, Specification, WGLChecker};

use crate::history::{Intent, Moment, Reply, Seen, Value};
use crate::rival::found;
use crate::world::World;

/// The state of an object, as a single machine would keep it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    value: Option<Value>,
    /// The object's version is at least this. Every change makes it higher.
    version_min: u64,
    /// The version that a user's last change gave it is at least this.
    user_version_min: u64,
}

#[derive(Clone, Copy, Debug)]
struct Operation {
    intent: Intent,
    reply: Reply,
}

struct OneMachine;

impl Specification for OneMachine {
    type State = State;
    type Operation = Operation;

    fn init() -> State {
        State::default()
    }

    fn apply(operation: &Operation, state: &State) -> (bool, State) {
        let after = match (operation.intent, operation.reply) {
            (Intent::Read, Reply::Found(found)) => read(found, *state),
            (_, Reply::Done) => done(operation.intent, *state),
            // If the operation was not possible in this state, it changed nothing.
            (_, Reply::Unknown) => Some(done(operation.intent, *state).unwrap_or(*state)),
            (_, Reply::Missing) => state.value.is_none().then_some(*state),
            (_, Reply::Taken | Reply::Changed) => state.value.is_some().then_some(*state),
            _ => Some(*state),
        };
        (after.is_some(), after.unwrap_or(*state))
    }
}

fn read(found: Option<Seen>, state: State) -> Option<State> {
    let Some((value, version)) = found else { return state.value.is_none().then_some(state) };
    // The swarm itself may also write to the object, which increases its version.
    let right = state.value == Some(value) && version >= state.version_min;
    right.then_some(State { version_min: version, ..state })
}

fn done(intent: Intent, state: State) -> Option<State> {
    let (right, value) = match intent {
        Intent::Read => return Some(state),
        Intent::Create(value) => (state.value.is_none(), Some(value)),
        Intent::Update((seen, version), value) => {
            // What the swarm itself has written since does not matter.
            (state.value == Some(seen) && version >= state.user_version_min, Some(value))
        }
        Intent::Replace(value) => (state.value.is_some(), Some(value)),
        Intent::Remove => (state.value.is_some(), None),
    };
    let version_min = state.version_min + 1;
    right.then_some(State { value, version_min, user_version_min: version_min })
}

/// Checks the histories of all shared objects, including their final state.
pub(crate) fn histories_fit_one_order(world: &World, view: &View) -> Result<(), String> {
    for (object, mut moments) in world.histories.all() {
        let last = moments.len();
        moments.push(Moment::Asked(last, Intent::Read));
        moments.push(Moment::Reply(last, Reply::Found(found(view, &object))));
        linearizable(&object, &moments)?;
    }
    Ok(())
}

/// Checks the history of one object.
fn linearizable(object: &str, moments: &[Moment]) -> Result<(), String> {
    let actions = actions(moments);
    if actions.is_empty() || WGLChecker::<OneMachine>::is_linearizable(History::from_actions(actions)) {
        return Ok(());
    }
    Err(format!("what users were told of {object} fits no order: {}", shown(moments)))
}

/// Converts a history for the checker. Each operation is a separate process, and its outcome is known from
/// the start.
fn actions(moments: &[Moment]) -> Vec<(usize, Action<Operation>)> {
    let outcomes: BTreeMap<usize, Reply> = moments
        .iter()
        .filter_map(|moment| match moment {
            Moment::Reply(number, reply) => Some((*number, *reply)),
            Moment::Asked(..) => None,
        })
        .collect();
    let mut open = BTreeMap::new();
    let mut actions = Vec::new();
    for moment in moments {
        match *moment {
            Moment::Asked(number, intent) => {
                let reply = outcomes.get(&number).copied().unwrap_or(Reply::Unknown);
                open.insert(number, Operation { intent, reply });
                actions.push((number, Action::Call(Operation { intent, reply })));
            }
            Moment::Reply(number, reply) if reply != Reply::Unknown => {
                let ended = open.remove(&number);
                actions.extend(ended.map(|operation| (number, Action::Response(operation))));
            }
            Moment::Reply(..) => {}
        }
    }
    actions.extend(open.into_iter().map(|(number, operation)| (number, Action::Response(operation))));
    actions
}

fn shown(moments: &[Moment]) -> String {
    let line = |moment: &Moment| match moment {
        Moment::Asked(number, intent) => format!("{number}? {intent:?}"),
        Moment::Reply(number, reply) => format!("{number}: {reply:?}"),
    };
    moments.iter().map(line).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks operations that run one after the other.
    fn check(operations: &[(Intent, Reply)]) -> bool {
        let moments = operations.iter().enumerate().flat_map(|(number, (intent, reply))| {
            [Moment::Asked(number, *intent), Moment::Reply(number, *reply)]
        });
        linearizable("it", &moments.collect::<Vec<_>>()).is_ok()
    }

    fn found(value: Value, version: u64) -> (Intent, Reply) {
        (Intent::Read, Reply::Found(Some((value, version))))
    }

    const NOTHING: (Intent, Reply) = (Intent::Read, Reply::Found(None));

    #[test]
    fn what_is_acknowledged_is_read() {
        let made = (Intent::Create(1), Reply::Done);
        let changed = (Intent::Replace(2), Reply::Done);
        assert!(check(&[NOTHING, made, found(1, 5), found(1, 6), changed, found(2, 7)]));
        assert!(!check(&[made, NOTHING]));
        assert!(!check(&[made, changed, found(1, 6)]), "a stale read");
        assert!(!check(&[made, found(1, 6), found(1, 5)]), "a version that goes back");
        assert!(
            !check(&[made, (Intent::Replace(2), Reply::Failed), found(2, 6)]),
            "it was said not to have happened"
        );
        assert!(!check(&[made, (Intent::Remove, Reply::Missing)]));
        assert!(!check(&[made, (Intent::Remove, Reply::Done), (Intent::Create(2), Reply::Taken)]));
        assert!(!check(&[made, made]));
    }

    #[test]
    fn an_update_counts_only_on_what_was_seen() {
        let made = (Intent::Create(1), Reply::Done);
        let update = (Intent::Update((1, 5), 3), Reply::Done);
        assert!(check(&[made, found(1, 5), update, found(3, 6)]));
        assert!(!check(&[made, found(1, 5), (Intent::Replace(2), Reply::Done), update]));
        assert!(check(&[made, found(1, 5), found(1, 6), update]), "the swarm itself changed it");
        let replaced = (Intent::Replace(1), Reply::Done);
        assert!(!check(&[made, found(1, 5), replaced, update]), "a user changed it, to the same value");
        assert!(check(&[made, found(1, 6), (Intent::Update((1, 5), 3), Reply::Changed), found(1, 6)]));
    }

    #[test]
    fn an_unknown_outcome_may_come_true_once_and_at_any_time() {
        let made = (Intent::Create(1), Reply::Done);
        let unknown = (Intent::Replace(2), Reply::Unknown);
        assert!(check(&[made, unknown, found(1, 5), found(2, 6), found(2, 6)]));
        assert!(check(&[made, unknown, found(1, 5)]));
        assert!(!check(&[made, unknown, found(2, 6), found(1, 7)]));
        assert!(!check(&[made, unknown, found(2, 6), (Intent::Replace(3), Reply::Done), found(2, 8)]));
    }
}
