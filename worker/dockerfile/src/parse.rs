//! Reads whole files, and single instructions for the triggers of a base image.

use crate::lines::{Line, Lines};
use crate::problem::{Position, Problem};
use crate::read::{ParsedInstruction, read};
use crate::span::Span;
use crate::tree::{Argument, Dockerfile, Instruction, Kind, Stage};
use crate::{MAX_FILE, MAX_INSTRUCTIONS, MAX_PROBLEMS, directives, stages};

const START: Position = Position { line: 1, column: 1 };

/// What was read of a file so far.
#[derive(Debug, Default)]
struct Parts {
    global_args: Vec<Argument>,
    stages: Vec<Stage>,
    warnings: Vec<Problem>,
    problems: Vec<Problem>,
    /// The number of instructions.
    count: usize,
}

/// Reads a Dockerfile. Reports one problem for each instruction, at most [`MAX_PROBLEMS`].
///
/// # Errors
///
/// What is wrong, in the order of the file.
pub fn parse(text: &str) -> Result<Dockerfile, Vec<Problem>> {
    check_size(text)?;
    let mut lines = Lines::new(text);
    directives::read(&mut lines).map_err(|problem| vec![problem])?;
    let mut parts = Parts::default();
    while parts.problems.len() < MAX_PROBLEMS
        && let Some(line) = lines.next()
    {
        parts.add(&line, &mut lines);
    }
    parts.finish(lines.escape)
}

/// Reads the text of one instruction, as a base image keeps it for `ONBUILD`. The escape character is `\`.
///
/// # Errors
///
/// What is wrong with it. `FROM`, `ONBUILD` and `MAINTAINER` are refused.
pub fn parse_instruction(text: &str) -> Result<Instruction, Vec<Problem>> {
    check_size(text)?;
    let mut lines = Lines::new(text);
    let Some(line) = lines.next() else {
        return Err(vec![Problem::new(START, "there is no instruction")]);
    };
    let said = read(Span::new(&line.text).trim(), &mut lines, &mut Vec::new());
    let kind = match said.map_err(|fault| vec![line.problem(fault)])? {
        ParsedInstruction::Kind(kind) if !matches!(kind, Kind::OnBuild(_) | Kind::Maintainer(_)) => kind,
        _ => {
            let message = "a base image can't bring FROM, ONBUILD or MAINTAINER";
            return Err(vec![Problem::new(line.position(0), message)]);
        }
    };
    match lines.next() {
        None => Ok(instruction(&line, kind)),
        Some(more) => Err(vec![Problem::new(more.position(0), "there must be only one instruction")]),
    }
}

fn check_size(text: &str) -> Result<(), Vec<Problem>> {
    if text.len() <= MAX_FILE {
        return Ok(());
    }
    Err(vec![Problem::new(START, format!("the file has {} bytes, more than {MAX_FILE}", text.len()))])
}

fn instruction(line: &Line, kind: Kind) -> Instruction {
    Instruction { at: line.position(0), text: line.text.trim().to_owned(), kind }
}

impl Parts {
    /// Reads one instruction and puts it where it belongs.
    fn add(&mut self, line: &Line, lines: &mut Lines<'_>) {
        self.count += 1;
        if self.count > MAX_INSTRUCTIONS {
            let message = format!("the file has more than {MAX_INSTRUCTIONS} instructions");
            self.problems.push(Problem::new(line.position(0), message));
            while lines.raw().is_some() {}
            return;
        }
        if let Some(gap) = line.gap {
            self.warnings.push(Problem::new(gap, "an empty line inside an instruction is dropped"));
        }
        let mut warnings = Vec::new();
        match read(Span::new(&line.text).trim(), lines, &mut warnings) {
            Ok(said) => self.place(said, line),
            Err(fault) => self.problems.push(line.problem(fault)),
        }
        self.warnings.extend(warnings.into_iter().map(|fault| line.problem(fault)));
    }

    fn place(&mut self, said: ParsedInstruction, line: &Line) {
        match (said, self.stages.last_mut()) {
            (ParsedInstruction::From { image, platform, name }, _) => {
                self.stages.push(Stage {
                    name,
                    image,
                    platform,
                    at: line.position(0),
                    instructions: Vec::new(),
                });
            }
            (ParsedInstruction::Kind(kind), Some(stage)) => stage.instructions.push(instruction(line, kind)),
            (ParsedInstruction::Kind(Kind::Arg(arguments)), None) => self.global_args.extend(arguments),
            // One message is enough: the FROM may be wrong or missing.
            (ParsedInstruction::Kind(_), None) if self.problems.is_empty() => {
                let message = "only ARG can stand before the first FROM";
                self.problems.push(Problem::new(line.position(0), message));
            }
            (ParsedInstruction::Kind(_), None) => {}
        }
    }

    fn finish(mut self, escape: char) -> Result<Dockerfile, Vec<Problem>> {
        if self.stages.is_empty() && self.problems.is_empty() {
            let message =
                if self.count == 0 { "the file has no instructions" } else { "the file has no FROM" };
            self.problems.push(Problem::new(START, message));
        }
        let Self { global_args, stages, warnings, mut problems, .. } = self;
        let names = stages::Names::new(&stages);
        // With a wrong FROM the stages are not all there, and references would seem wrong.
        if problems.is_empty() {
            problems = stages::check(&stages, &names);
        }
        if problems.is_empty() {
            Ok(Dockerfile { escape, global_args, stages, warnings, names })
        } else {
            Err(problems)
        }
    }
}
