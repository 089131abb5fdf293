//! Chooses the task for a request.

use std::net::IpAddr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use tokio::sync::Notify;

use crate::{Backend, Canary, Pool, Table, limits};

/// The whole that a canary's share is a part of.
pub(crate) const MILLION: u64 = 1_000_000;
/// How many tasks are compared for a request, so that a large pool costs no more than a small one.
const COMPARED: usize = 4;
/// Failed attempts after which a request tries the other side of a canary first.
const ATTEMPTS_ON_A_SIDE: usize = 2;

static BEGAN: LazyLock<Instant> = LazyLock::new(Instant::now);

pub(crate) struct Balancer {
    pub(crate) canary: Option<Canary>,
    /// Set while requests wait for its next task.
    pub(crate) holds_until: Option<Instant>,
    /// Ends the names of the pool's cookies, since a host can have several pools.
    pub(crate) cookie_suffix: String,
    /// All other versions, and the canary's.
    sides: [MemberGroup; 2],
}

#[derive(Default)]
struct MemberGroup {
    members: Vec<Member>,
    turn: AtomicUsize,
}

pub(crate) struct Member {
    pub(crate) task: Arc<Task>,
    pub(crate) port: u16,
    pub(crate) version: u64,
    /// Stands for the task in a cookie. It is the same on all nodes.
    pub(crate) token: u64,
}

/// What is known of one address, across pools and tables.
pub(crate) struct Task {
    pub(crate) address: IpAddr,
    pub(crate) open: AtomicU64,
    /// Notified when it has left a pool whose requests now wait for its successor.
    pub(crate) superseded: Notify,
    /// Notified when its node is gone.
    pub(crate) lost: Notify,
    arrived: Instant,
    /// In milliseconds since `BEGAN`, or 0.
    shunned_until: AtomicU64,
}

pub(crate) struct TaskPreference<'a> {
    pub(crate) canary: bool,
    /// The token of the task that the client had before.
    pub(crate) sticky: Option<u64>,
    /// Tasks that this request has failed to reach.
    pub(crate) failed: &'a [IpAddr],
}

impl Balancer {
    pub(super) fn new(
        pool: &Pool,
        table: &Table,
        holds_until: Option<Instant>,
        mut task: impl FnMut(IpAddr) -> Arc<Task>,
    ) -> Self {
        let mut sides = [MemberGroup::default(), MemberGroup::default()];
        let rank = |backend: &Backend| {
            (table.lost.contains(&backend.address), table.unreachable.contains(&backend.address))
        };
        // The backends of a pool that awaits a task are on standby. To wait is better than to try one that cannot be reached.
        let best = if pool.awaits_task { Some((false, false)) } else { pool.backends.iter().map(rank).min() };
        for backend in pool.backends.iter().filter(|backend| Some(rank(backend)) == best) {
            let side = usize::from(pool.canary.is_some_and(|canary| canary.version == backend.version));
            let token = stable_hash(&format!("{} {}", pool.name, backend.address));
            sides[side].members.push(Member {
                task: task(backend.address),
                port: backend.port,
                version: backend.version,
                token,
            });
        }
        Self {
            canary: pool.canary,
            holds_until,
            cookie_suffix: format!("{:08x}", stable_hash(&pool.name) >> 32),
            sides,
        }
    }

    pub(crate) fn tasks(&self) -> impl Iterator<Item = &Task> {
        self.sides.iter().flat_map(|side| &side.members).map(|member| &*member.task)
    }

    pub(crate) fn choose(&self, preference: &TaskPreference<'_>) -> Option<&Member> {
        let untried = |member: &&Member| !preference.failed.contains(&member.task.address);
        if let Some(token) = preference.sticky {
            let mut all = self.sides.iter().flat_map(|side| &side.members);
            if let Some(member) = all.find(|member| member.token == token).filter(untried) {
                return Some(member);
            }
        }
        let first = usize::from(preference.canary != (preference.failed.len() >= ATTEMPTS_ON_A_SIDE));
        [first, 1 - first].into_iter().find_map(|side| {
            let MemberGroup { members, turn } = &self.sides[side];
            let (before, after) = members.split_at(turn.fetch_add(1, Relaxed).checked_rem(members.len())?);
            let mut candidates = after.iter().chain(before).filter(untried);
            let sound = candidates.clone().filter(|member| !member.task.is_shunned());
            sound.take(COMPARED).min_by_key(|member| member.task.open()).or_else(|| candidates.next())
        })
    }
}

impl Task {
    pub(super) fn new(address: IpAddr) -> Arc<Self> {
        Arc::new(Self {
            address,
            open: AtomicU64::new(0),
            superseded: Notify::new(),
            lost: Notify::new(),
            arrived: Instant::now(),
            shunned_until: AtomicU64::new(0),
        })
    }

    pub(super) fn open(&self) -> u64 {
        self.open.load(Relaxed)
    }

    pub(crate) fn is_new(&self) -> bool {
        self.arrived.elapsed() < limits::ARRIVAL_TIME
    }

    pub(crate) fn shun(&self) {
        self.shunned_until.store((BEGAN.elapsed() + limits::SHUN_TIME).as_millis() as u64, Relaxed);
    }

    fn is_shunned(&self) -> bool {
        let until = self.shunned_until.load(Relaxed);
        until != 0 && BEGAN.elapsed().as_millis() < u128::from(until)
    }
}

/// A hash that is the same on all nodes and in all releases.
pub(crate) fn stable_hash(text: &str) -> u64 {
    super::users::digest(text.as_bytes())[..8].iter().fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}
