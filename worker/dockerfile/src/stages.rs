//! How stages refer to each other.

use std::collections::{BTreeMap, BTreeSet};

use crate::MAX_PROBLEMS;
use crate::problem::{Position, Problem};
use crate::tree::{Dockerfile, Instruction, Kind, Stage};

/// The indexes of the stages that have names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Names(BTreeMap<String, usize>);

impl Names {
    pub(crate) fn new(stages: &[Stage]) -> Self {
        let named = stages.iter().enumerate();
        Self(named.filter_map(|(index, stage)| Some((stage.name.clone()?, index))).collect())
    }

    fn get(&self, name: &str) -> Option<usize> {
        self.0.get(name.to_ascii_lowercase().as_str()).copied()
    }

    fn base(&self, image: &str, user: usize) -> Result<Option<usize>, String> {
        match self.get(image) {
            Some(index) if index > user => Err(later(image)),
            // `FROM golang AS golang` means the image.
            found => Ok(found.filter(|index| *index < user)),
        }
    }

    fn source(&self, from: &str, user: usize) -> Result<Option<usize>, String> {
        let number = if from.bytes().all(|byte| byte.is_ascii_digit()) { from.parse().ok() } else { None };
        match self.get(from).or(number) {
            Some(index) if index > user => Err(later(from)),
            Some(index) if index == user => Err(format!("the stage {from} can't take files from itself")),
            found => Ok(found),
        }
    }
}

fn later(name: &str) -> String {
    format!("the stage {name} must come before the one that uses it")
}

/// What an instruction takes files from.
fn sources(instruction: &Instruction) -> impl Iterator<Item = &str> {
    let (copied, mounts) = match &instruction.kind {
        Kind::Copy(copy) => (copy.from.as_deref(), [].as_slice()),
        Kind::Run(run) => (None, run.mounts.as_slice()),
        _ => (None, [].as_slice()),
    };
    copied.into_iter().chain(mounts.iter().filter_map(|mount| mount.from.as_deref()))
}

/// Finds names that stand twice and references to later stages.
pub(crate) fn check(stages: &[Stage], names: &Names) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut seen = BTreeSet::new();
    for (index, stage) in stages.iter().enumerate() {
        if let Some(name) = stage.name.as_deref().filter(|name| !seen.insert(*name)) {
            problems.push(Problem::new(stage.at, format!("there are two stages with the name {name}")));
            continue;
        }
        problems.extend(names.base(&stage.image, index).err().map(|text| Problem::new(stage.at, text)));
        for instruction in &stage.instructions {
            let wrong = sources(instruction).filter_map(|from| names.source(from, index).err());
            problems.extend(wrong.map(|text| Problem::new(instruction.at, text)));
        }
    }
    problems.truncate(MAX_PROBLEMS);
    problems
}

impl Dockerfile {
    /// The stage that `FROM image` means in the stage number `user`, or `None` for an image. `image` is expanded.
    ///
    /// # Errors
    ///
    /// The name is that of a later stage.
    pub fn base_stage(&self, image: &str, user: usize) -> Result<Option<usize>, Problem> {
        let at = self.stages.get(user).map_or(Position { line: 1, column: 1 }, |stage| stage.at);
        self.names.base(image, user).map_err(|text| Problem::new(at, text))
    }

    /// The stage that `--from` or a mount's `from` means in the stage number `user`, by name or index, or `None` for
    /// an image or a named context. `at` is the place of the instruction.
    ///
    /// # Errors
    ///
    /// The name or index is that of `user` or of a later stage.
    pub fn source_stage(&self, from: &str, user: usize, at: Position) -> Result<Option<usize>, Problem> {
        self.names.source(from, user).map_err(|text| Problem::new(at, text))
    }

    /// The stage that `--target` means, by name or index.
    pub fn target_stage(&self, target: &str) -> Option<usize> {
        let number = || target.parse().ok().filter(|index| *index < self.stages.len());
        self.names.get(target).or_else(number)
    }

    /// The stages that a target needs, itself included, in the order to build them. `images` holds the expanded image
    /// of every stage; where one is missing, the text of the file counts. Triggers of base images are not known here
    /// and may need more stages.
    ///
    /// # Errors
    ///
    /// An expanded image is the name of a later stage.
    pub fn needed_stages(&self, target: usize, images: &[String]) -> Result<Vec<usize>, Problem> {
        let names = &self.names;
        let mut needed = BTreeSet::new();
        let mut open = vec![target];
        while let Some(index) = open.pop() {
            let Some(stage) = self.stages.get(index).filter(|_| needed.insert(index)) else { continue };
            let image = images.get(index).unwrap_or(&stage.image);
            open.extend(names.base(image, index).map_err(|text| Problem::new(stage.at, text))?);
            for instruction in &stage.instructions {
                for from in sources(instruction) {
                    let found = names.source(from, index);
                    open.extend(found.map_err(|text| Problem::new(instruction.at, text))?);
                }
            }
        }
        Ok(needed.into_iter().collect())
    }
}
