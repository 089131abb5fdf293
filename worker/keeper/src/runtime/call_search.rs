//! Makes filters of system calls small and quick: they find a call by bisection.
//!
//! The compiler tests one call after the other, and the kernel runs a new filter once for each call that exists. With
//! bisection an installation takes a tenth of the time.

use std::collections::BTreeMap;

use seccompiler::{BpfProgram, SeccompRule, sock_filter};

/// Ends the filter with an answer (linux/bpf_common.h).
const RETURN: u16 = 0x06;
/// Jumps by a constant.
const JUMP: u16 = 0x05;
/// Jumps if the value is at least a constant.
const JUMP_AT_LEAST: u16 = 0x35;
/// Loads a word of the call's description.
const LOAD: u16 = 0x20;
/// Where the description has the call's number (linux/seccomp.h).
const NUMBER: u32 = 0;
/// Stands for the place of the tests until it is known.
const TESTS: u32 = u32::MAX;

/// What the filter does with calls from one number on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum FilterBranch {
    Answer(u32),
    /// The compiled tests of the arguments decide.
    Tests,
}

/// A program that answers calls without tests by itself, and runs `tests` for the rest. Both end with an answer.
/// `named` is the answer to calls that have a rule without tests, `others` that to calls without any.
pub(super) fn search(
    rules: &BTreeMap<i64, Vec<SeccompRule>>,
    (named, others): (u32, u32),
    tests: &[sock_filter],
) -> BpfProgram {
    let mut program = vec![instruction(LOAD, NUMBER)];
    program.extend(bisect(&ways(rules, named, others)));
    let length = program.len();
    for (at, one) in program.iter_mut().enumerate() {
        if one.code == JUMP && one.k == TESTS {
            one.k = u32::try_from(length - at - 1).unwrap_or(TESTS);
        }
    }
    program.extend_from_slice(tests);
    program
}

/// The first numbers of the ranges that are handled alike, in ascending order.
fn ways(rules: &BTreeMap<i64, Vec<SeccompRule>>, named: u32, others: u32) -> Vec<(u32, FilterBranch)> {
    let mut ways = vec![(0, FilterBranch::Answer(others))];
    let mut begin = |number: u32, way: FilterBranch| {
        if ways.last().is_some_and(|(last, _)| *last == number) {
            ways.pop();
        }
        if ways.last().is_none_or(|(_, last)| *last != way) {
            ways.push((number, way));
        }
    };
    for (number, tests) in rules {
        let Ok(number) = u32::try_from(*number) else { continue };
        begin(number, if tests.is_empty() { FilterBranch::Answer(named) } else { FilterBranch::Tests });
        if let Some(next) = number.checked_add(1) {
            begin(next, FilterBranch::Answer(others));
        }
    }
    ways
}

fn bisect(ways: &[(u32, FilterBranch)]) -> BpfProgram {
    if let [(_, way)] = ways {
        return vec![match way {
            FilterBranch::Answer(answer) => instruction(RETURN, *answer),
            FilterBranch::Tests => instruction(JUMP, TESTS),
        }];
    }
    let (low, high) = ways.split_at(ways.len() / 2);
    let Some((first, _)) = high.first() else { return Vec::new() };
    let (low, high) = (bisect(low), bisect(high));
    let mut program = match u8::try_from(low.len()) {
        Ok(skipped) => vec![sock_filter { code: JUMP_AT_LEAST, jt: skipped, jf: 0, k: *first }],
        // Conditional jumps reach only 255 instructions.
        Err(_) => vec![
            sock_filter { code: JUMP_AT_LEAST, jt: 0, jf: 1, k: *first },
            instruction(JUMP, u32::try_from(low.len()).unwrap_or(TESTS)),
        ],
    };
    program.extend(low);
    program.extend(high);
    program
}

const fn instruction(code: u16, k: u32) -> sock_filter {
    sock_filter { code, jt: 0, jf: 0, k }
}

#[cfg(test)]
mod tests {
    use seccompiler::{SeccompCmpArgLen, SeccompCmpOp, SeccompCondition};

    use super::super::filter_answer::answer_to;
    use super::*;

    #[test]
    fn every_call_gets_the_answer_of_its_rule() {
        let rule = || {
            let condition = SeccompCondition::new(0, SeccompCmpArgLen::Dword, SeccompCmpOp::Eq, 0).unwrap();
            vec![SeccompRule::new(vec![condition]).unwrap()]
        };
        let alone = (10..600).step_by(2).map(|number| (number, Vec::new()));
        let rules: BTreeMap<i64, Vec<SeccompRule>> =
            alone.chain([(0, Vec::new()), (1, rule()), (3, rule()), (4, Vec::new())]).collect();
        let program = search(&rules, (1, 2), &[instruction(RETURN, 3)]);
        for number in 0..700 {
            let expected = match rules.get(&number) {
                None => 2,
                Some(tests) if tests.is_empty() => 1,
                Some(_) => 3,
            };
            assert_eq!(answer_to(0, &program, number, &[]), expected, "{number}");
        }
        assert_eq!(answer_to(0, &program, i64::from(u32::MAX), &[]), 2);
    }
}
