//! The choices within one command: drawn from a seed, or read from a list of commands.

use std::collections::VecDeque;
use std::fmt::Display;
use std::time::Duration;

use parking_lot::Mutex;

use crate::chance::Chance;

#[derive(Debug)]
pub(super) struct Choices {
    source: Source,
    made: Mutex<Vec<String>>,
}

#[derive(Debug)]
enum Source {
    Drawn(Chance),
    /// When they are used up, the first possibility is taken.
    Listed(Mutex<VecDeque<String>>),
}

impl Choices {
    pub(super) fn drawn(chance: Chance) -> Self {
        Self { source: Source::Drawn(chance), made: Mutex::default() }
    }

    pub(super) fn listed(words: &[String]) -> Self {
        Self { source: Source::Listed(Mutex::new(words.iter().cloned().collect())), made: Mutex::default() }
    }

    /// The words from which [`Self::listed`] makes the same choices.
    pub(super) fn made(&self) -> Vec<String> {
        self.made.lock().clone()
    }

    /// It is listed by its name, so a list keeps its meaning when possibilities are added.
    ///
    /// # Panics
    /// If the list has another word here.
    pub(super) fn one_of<T: Display + Copy>(&self, all: &[T]) -> T {
        let name = |choice: &T| choice.to_string().replace(' ', "-");
        let choice = match &self.source {
            Source::Drawn(chance) => all[chance.index(all.len())],
            Source::Listed(words) => words.lock().pop_front().map_or(all[0], |word| {
                *all.iter()
                    .find(|choice| name(choice) == word)
                    .unwrap_or_else(|| panic!("'{word}' is no choice here"))
            }),
        };
        self.made.lock().push(name(&choice));
        choice
    }

    /// True in one of so many cases. It is listed as `NAME` or `no-NAME`.
    pub(super) fn sometimes(&self, name: &str, cases: usize) -> bool {
        let opposite = format!("no-{name}");
        let mut all = vec![opposite.as_str(); cases - 1];
        all.push(name);
        self.one_of(&all) == name
    }

    /// # Panics
    /// If the list has no number here.
    pub(super) fn between(&self, least: u64, most: u64) -> u64 {
        let number = match &self.source {
            Source::Drawn(chance) => least + chance.below(most - least + 1),
            Source::Listed(words) => words.lock().pop_front().map_or(least, |word| {
                word.parse::<u64>().unwrap_or_else(|_| panic!("'{word}' is not a number")).clamp(least, most)
            }),
        };
        self.made.lock().push(number.to_string());
        number
    }

    pub(super) fn below(&self, bound: u64) -> u64 {
        self.between(0, bound.saturating_sub(1))
    }

    /// A position in a list of this length.
    pub(super) fn index(&self, length: usize) -> usize {
        self.below(length as u64) as usize
    }

    pub(super) fn millis(&self, shortest: u64, longest: u64) -> Duration {
        Duration::from_millis(self.between(shortest, longest))
    }
}
