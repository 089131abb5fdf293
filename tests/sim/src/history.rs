//! The history of shared services: what users requested and what they were told, in order.

use std::collections::BTreeMap;

use parking_lot::Mutex;

/// Maximum number of operations on one object.
const ASKED_MAX: usize = 80;
/// Maximum number of operations with an unknown outcome on one object.
const UNKNOWN_MAX: usize = 6;

/// A value that is written only once, so that a read shows which write it sees.
pub(crate) type Value = u64;

/// What a read returns: the value and the object's version.
pub(crate) type Seen = (Value, u64);

/// An operation on an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Intent {
    Read,
    /// Creates the object with a value.
    Create(Value),
    /// Changes the object if it is still as seen.
    Update(Seen, Value),
    /// Changes the object in any state.
    Replace(Value),
    Remove,
}

/// The outcome that the user was told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The object as read, or `None` if it does not exist.
    Found(Option<Seen>),
    /// The operation succeeded.
    Done,
    /// The object already exists.
    Taken,
    /// The object does not exist.
    Missing,
    /// Someone else has changed the object.
    Changed,
    /// Nothing was changed, for a reason that does not depend on the object.
    Failed,
    /// The outcome is unknown, and the operation may still take effect.
    Unknown,
}

/// The start or end of an operation. Operations are numbered by their start.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    /// The user sends the request.
    Asked(usize, Intent),
    /// The user gets the outcome.
    Reply(usize, Reply),
}

/// The histories of all shared objects, by name.
#[derive(Debug, Default)]
pub(crate) struct Histories {
    objects: Mutex<BTreeMap<String, Object>>,
}

#[derive(Debug, Default)]
struct Object {
    asked: usize,
    unknown: usize,
    moments: Vec<Moment>,
}

impl Histories {
    /// Records the start of an operation and returns its number.
    pub(crate) fn asked(&self, object: &str, intent: Intent) -> usize {
        let mut objects = self.objects.lock();
        let held = objects.entry(object.to_owned()).or_default();
        let number = held.asked;
        held.asked += 1;
        held.moments.push(Moment::Asked(number, intent));
        number
    }

    /// Records the outcome of an operation.
    pub(crate) fn reply(&self, object: &str, number: usize, reply: Reply) {
        let mut objects = self.objects.lock();
        let held = objects.entry(object.to_owned()).or_default();
        held.unknown += usize::from(reply == Reply::Unknown);
        held.moments.push(Moment::Reply(number, reply));
    }

    /// The name of the shared object at a place. It changes when the object's history gets long or has too
    /// many unknown outcomes, because each of these doubles the work of checking it.
    pub(crate) fn current(&self, place: u64) -> String {
        let name = |turn: u64| format!("s{place}-{turn}");
        let objects = self.objects.lock();
        let spent = |name: &String| {
            let held = objects.get(name);
            held.is_some_and(|held| held.asked >= ASKED_MAX || held.unknown >= UNKNOWN_MAX)
        };
        let mut turn = 0;
        while spent(&name(turn)) {
            turn += 1;
        }
        name(turn)
    }

    /// The number of objects, and of operations on all of them.
    pub(crate) fn counts(&self) -> (u64, u64) {
        let objects = self.objects.lock();
        (objects.len() as u64, objects.values().map(|held| held.asked as u64).sum())
    }

    /// The histories of all objects.
    pub(crate) fn all(&self) -> BTreeMap<String, Vec<Moment>> {
        self.objects.lock().iter().map(|(name, held)| (name.clone(), held.moments.clone())).collect()
    }
}
