//! The scenarios: which users work in a run, and which faults they meet.

use clap::ValueEnum;

/// What happens in a run. All but the last five have the users of `services`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Scenario {
    /// Users create, update and remove services, under all faults.
    Services,
    /// Like `services`, with a schedule and a stack that has a migration.
    Releases,
    /// Like `releases`, with volumes that move and fail over.
    Volumes,
    /// Like `volumes`, with a pipeline whose tokens are removed.
    Tokens,
    /// Like `tokens`, with daemons that announce restarts.
    Upgrades,
    /// The users of `volumes`, with one fault at each step of a move and no others.
    Moves,
    /// Daemons restart slowly or never come back, while the leader changes.
    Restarts,
    /// Managers lose their power soon after they have voted.
    Elections,
    /// Agents open new sessions while their reports are delayed.
    Sessions,
    /// The random operator, who also turns hosts off, and no other faults.
    Commands,
    /// The random operator under all faults.
    Operator,
    /// A visitor asks a shop every second, through one long failure.
    Nights,
    /// A database outlasts lost managers, old states, old disks and lost hosts.
    Disasters,
    /// A project of `skep up` is scaled, renamed, upgraded and drained, under all faults.
    Projects,
}

impl Scenario {
    /// The scenario of a seed for which none is named. Consecutive seeds take all in turn.
    pub(crate) fn in_turn(seed: u64) -> Self {
        let all = Self::value_variants();
        all[(seed % all.len() as u64) as usize]
    }

    pub(crate) fn has_releases(self) -> bool {
        self == Self::Releases || self.has_moves()
    }

    pub(crate) fn has_moves(self) -> bool {
        matches!(self, Self::Volumes | Self::Moves) || self.has_tokens()
    }

    pub(crate) fn has_operator(self) -> bool {
        matches!(self, Self::Commands | Self::Operator)
    }

    /// Whether containers write data.
    pub(crate) fn has_data(self) -> bool {
        self.has_moves() || self.has_operator() || matches!(self, Self::Disasters | Self::Projects)
    }

    pub(crate) fn has_tokens(self) -> bool {
        matches!(self, Self::Tokens | Self::Upgrades)
    }

    /// Whether there are no random faults, so that the outcome of each deliberate one can be checked.
    pub(crate) fn is_calm(self) -> bool {
        matches!(self, Self::Moves | Self::Restarts | Self::Commands | Self::Nights | Self::Disasters)
    }
}
