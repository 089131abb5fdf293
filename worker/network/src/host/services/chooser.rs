//! The nft rules that choose one of a service's tasks for a connection.

use super::{Balance, ChoiceChain, Key};
use crate::host::ruleset::{REFUSE, source};
use crate::kernel::family::Family;
use crate::kernel::nft::{Batch, Expression, Field, MetaKey, Register, Verdict};

/// Rules in a chain that choose one of `count` tasks. All services with the same number of tasks share them;
/// maps contain the tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Chooser {
    /// The chain. Services with the same chain and number of tasks share a counter. If connections to two of
    /// them alternated strictly, each service would use only half of its tasks.
    pub(super) chain: ChoiceChain,
    /// Number of tasks to choose from; with none, connections are refused.
    count: u16,
    /// Whether the source address determines the choice.
    by_source: bool,
}

impl Chooser {
    /// Largest number of targets to choose from.
    pub(super) const MAX: u16 = u16::MAX;
    /// The bit in the number that stands for a choice by source address.
    const BY_SOURCE: u32 = 1 << 16;

    /// The chooser for this key.
    pub(super) fn of(key: Key, balance: &Balance) -> Self {
        let count = u16::try_from(balance.targets.len()).unwrap_or(Self::MAX);
        Self { chain: ChoiceChain::of(key), count, by_source: balance.by_source }
    }

    /// Its number within the chain.
    pub(super) fn number(self) -> u32 {
        u32::from(self.count) | if self.by_source { Self::BY_SOURCE } else { 0 }
    }

    /// Whether the number stands for a choice by source address.
    pub(super) fn is_by_source(number: u32) -> bool {
        number & Self::BY_SOURCE != 0
    }

    /// Adds its rules to the chain: they lead to the next target, or to the first one if the next has just
    /// been removed.
    pub(super) fn rules(self, batch: &mut Batch) {
        let chain = self.chain.name();
        let kind = self.chain.kind;
        let family = batch.family();
        let (mut mine, place) = kind.read(family);
        mine.extend(constant_as_mark(self.number(), place));
        mine.push(Expression::Member { set: kind.choices().name, from: Register(0), inverted: false });
        if self.count == 0 {
            mine.push(Expression::End(Verdict::Goto(REFUSE.into())));
            batch.rule(&chain, &mine);
            return;
        }
        // The key and an index fill at most half of the registers.
        let (address, port) = (Register(8), Register(8 + Field::Address.length(family) / 4));
        let has_port = kind != super::KeyKind::Vip;
        let lead = [
            Expression::Map { set: kind.targets().name, from: Register(0), to: address },
            Expression::Dnat { address, port: has_port.then_some(port) },
        ];
        let first = || vec![Expression::Immediate { to: place, value: vec![0; 4] }];
        for choose in [self.choose(family, place).unwrap_or_else(first), first()] {
            batch.rule(&chain, &[mine.as_slice(), &choose, &as_mark(place), &lead].concat());
        }
    }

    /// The expressions that load the index of the chosen target; nothing if there is only one target.
    fn choose(self, family: Family, to: Register) -> Option<Vec<Expression>> {
        let modulus = Some(u32::from(self.count)).filter(|count| *count > 1)?;
        let length = Field::Address.length(family);
        Some(if self.by_source {
            vec![source(family, to), Expression::Hash { from: to, length, modulus, to }]
        } else {
            vec![Expression::Next { modulus, to }]
        })
    }
}

/// Loads a number in a way that the `nft` program can list and read back. It has no syntax for a constant inside a key.
fn constant_as_mark(number: u32, register: Register) -> [Expression; 3] {
    [
        Expression::Meta { key: MetaKey::Mark, to: register },
        Expression::Mask { register, mask: vec![0; 4] },
        Expression::Flip { register, bits: number.to_ne_bytes().to_vec() },
    ]
}

/// Passes a number through the packet's mark, which it restores. That changes nothing for the kernel, but `nft` reads a rule back only
/// if its key has the map's type. Declaring the map with plain numbers instead makes `nft` 0.9.8 abort whenever it lists the rules.
fn as_mark(register: Register) -> [Expression; 4] {
    let (key, saved) = (MetaKey::Mark, Register(15));
    [
        Expression::Meta { key, to: saved },
        Expression::SetMeta { key, from: register },
        Expression::Meta { key, to: register },
        Expression::SetMeta { key, from: saved },
    ]
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    #[test]
    fn each_chooser_of_a_chain_has_a_number_of_its_own() {
        let key = Key::Vip(Ipv4Addr::new(10, 0, 0, 1).into());
        let chooser = |count: usize, by_source| {
            let targets = vec![(Ipv4Addr::LOCALHOST.into(), None); count];
            Chooser::of(key, &Balance { targets, by_source })
        };
        let all = [(0, false), (1, false), (2, false), (2, true)].map(|(count, by)| chooser(count, by));
        for (at, one) in all.iter().enumerate() {
            assert!(all.iter().skip(at + 1).all(|other| other.number() != one.number()));
        }
        assert_eq!(all.map(|one| Chooser::is_by_source(one.number())), [false, false, false, true]);
        assert_eq!(chooser(70_000, false).count, Chooser::MAX);
    }
}
