//! Tests fixed seeds: they hold, always give the same log, and find planted bugs. Also repeats the kept failures.

use std::ops::RangeInclusive;
use std::process::Command;

use clap::{Parser, ValueEnum};

use crate::arguments::Arguments;
use crate::options::Options;
use crate::outcome::Outcome;
use crate::plant::Plant;
use crate::run::run;
use crate::scenario::Scenario::{
    self, Commands, Disasters, Elections, Moves, Nights, Operator, Projects, Releases, Restarts, Services,
    Sessions, Tokens, Upgrades, Volumes,
};
use crate::search::search;
use crate::tier::Tier::{self, Messages, Wire};

/// Number of steps in one run: 20 simulated seconds with faults.
const STEPS: u64 = 1_000;
/// The variable that makes a copy of this program run a command of the simulator.
const COMMAND: &str = "SIM_TEST_COMMAND";

fn parse(command: &str) -> Arguments {
    Arguments::parse_from(command.split(' ').skip(1))
}

fn options(scenario: Scenario, tier: Tier, seed: u64) -> Options {
    Options { scenario, tier, steps: STEPS, keep_all: true, ..parse("cargo sim").options(seed) }
}

fn holds(options: &Options) -> Outcome {
    let outcome = run(options).unwrap();
    assert_eq!(outcome.violation, None, "again: {}", options.command());
    assert!(outcome.acknowledged > 0, "nothing was done: {}", options.command());
    outcome
}

/// Returns the lines of all logs.
fn all_hold(scenario: Scenario, tier: Tier, seeds: RangeInclusive<u64>) -> Vec<String> {
    seeds.flat_map(|seed| holds(&options(scenario, tier, seed)).lines).collect()
}

#[test]
fn consecutive_seeds_of_any_size_cover_all_scenarios() {
    let all = Scenario::value_variants();
    for first in [0, 1 << 50] {
        let taken: Vec<_> =
            (first..).take(all.len()).map(|seed| parse("cargo sim").options(seed).scenario).collect();
        assert!(all.iter().all(|scenario| taken.contains(scenario)), "{taken:?}");
    }
}

#[test]
fn the_printed_command_names_every_option() {
    let unusual = Options { agents: 2, plant: Some(Plant::NoLease), ..options(Moves, Wire, 9) };
    let parsed = parse(&unusual.command());
    assert_eq!(parsed.options(parsed.seed.unwrap()), unusual);
}

#[test]
fn a_violation_fails_the_search() {
    assert!(!search(&parse("cargo sim --scenario restarts --seed 0 --plant silent-restart")).unwrap());
}

/// This process has had other runs before, and the other one has not.
#[test]
#[expect(clippy::disallowed_methods, reason = "it is our own binary")]
fn the_same_seed_gives_the_same_log_in_another_process() {
    if let Ok(command) = std::env::var(COMMAND) {
        assert!(search(&parse(&command)).unwrap());
        return;
    }
    let messages = Scenario::value_variants().iter().map(|scenario| (*scenario, Messages));
    let wire = [Services, Tokens, Upgrades, Restarts, Elections, Sessions].map(|scenario| (scenario, Wire));
    for (seed, (scenario, tier)) in (1..).zip(messages.chain(wire)) {
        let options = options(scenario, tier, seed);
        let other = Command::new(std::env::current_exe().unwrap())
            .args(["the_same_seed_gives_the_same_log_in_another_process", "--nocapture"])
            .env(COMMAND, options.command())
            .output();
        let printed = String::from_utf8(other.unwrap().stdout).unwrap();
        assert!(printed.contains(&holds(&options).lines.join("\n")), "logs differ: {}", options.command());
    }
}

#[test]
fn tasks_on_a_starved_cpu_wait_for_each_other() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
    runtime.unwrap().block_on(async {
        let (life, env) = (skep_runtime::sim::Life::new(1), skep_runtime::Env::real());
        for step_ms in [10, 0] {
            life.cpu().starve(std::time::Duration::from_millis(step_ms));
            futures::future::join_all((0..5).map(|_| life.spawn(async {}))).await;
            assert_eq!(env.uptime().as_millis() / 10, 5);
        }
    });
}

#[test]
fn planted_bugs_are_found() {
    // With the number of seeds that it may take, and words of the violation if only one invariant can notice the bug.
    let planted = [
        (Plant::AckBeforeSync, Services, Messages, 20, ""),
        (Plant::AckBeforeSync, Services, Wire, 10, ""),
        (Plant::StaleRead, Services, Messages, 5, "fits no order"),
        (Plant::StaleRead, Services, Wire, 5, "fits no order"),
        (Plant::LeaderRead, Services, Messages, 80, "fits no order"),
        (Plant::VoteNotSynced, Elections, Messages, 3, "forgot its vote"),
        (Plant::OldSession, Sessions, Messages, 3, "from an old session"),
        (Plant::TwoWriters, Services, Messages, 20, ""),
        (Plant::UnboundVolume, Services, Messages, 20, ""),
        (Plant::NoProof, Services, Messages, 20, ""),
        (Plant::NoLastPass, Moves, Messages, 13, ""),
        (Plant::NoLease, Moves, Messages, 13, ""),
        (Plant::SilentRestart, Restarts, Messages, 1, "down during its restart"),
        (Plant::NoDependency, Nights, Messages, 3, "does not serve"),
        (Plant::OverwrittenCopy, Disasters, Messages, 10, "writes are destroyed"),
        (Plant::NoAlerts, Nights, Messages, 3, "is not reported"),
        (Plant::BlindDryRun, Commands, Messages, 10, "misleading dry run"),
        (Plant::RefusedButWritten, Commands, Messages, 10, "refused but written"),
        (Plant::AnyConsent, Commands, Messages, 10, "written without consent"),
        (Plant::SecondWriter, Projects, Messages, 10, "second writer"),
        (Plant::SplitVolume, Projects, Messages, 10, "split volume"),
        (Plant::FollowedTag, Projects, Messages, 10, "upgraded unasked"),
    ];
    for (plant, scenario, tier, seeds, words) in planted {
        let finds = |seed| {
            let options = Options { plant: Some(plant), steps: 2_000, ..options(scenario, tier, seed) };
            run(&options).unwrap().violation.is_some_and(|violation| violation.contains(words))
        };
        assert!((1..=seeds).any(finds), "{plant:?} is not found by {seeds} seeds of {scenario:?} ({tier:?})");
    }
}

#[test]
fn fixed_seeds_hold() {
    assert!(all_hold(Services, Messages, 100..=140).iter().any(|line| line.contains("starve m")));
}

#[test]
fn fixed_seeds_hold_with_releases_and_schedules() {
    all_hold(Releases, Messages, 100..=110);
}

#[test]
fn no_write_is_lost_when_a_node_or_the_leader_dies_at_any_step_of_a_move() {
    let mut lines = Vec::new();
    for seed in (2..15).step_by(2).chain([7]) {
        let outcome = holds(&Options { steps: 2_500, ..options(Moves, Messages, seed) });
        lines.extend(outcome.lines.into_iter().filter(|line| line.contains("mover: ")));
    }
    let faults = ["Presend", "Stop", "Send", "Promote"].map(|step| {
        ["source", "destination", "leader"].map(|victim| format!("the {victim} is killed at {step}"))
    });
    for wanted in faults.as_flattened().iter().map(String::as_str).chain(["failed over: true"]) {
        assert!(lines.iter().any(|line| line.contains(wanted)), "not seen: {wanted}\n{lines:#?}");
    }
    assert!(!lines.iter().any(|line| line.contains("failed over: false")), "{lines:#?}");
}

#[test]
fn fixed_seeds_hold_with_moves_and_failovers() {
    all_hold(Volumes, Messages, 100..=112);
}

#[test]
fn fixed_seeds_hold_with_tokens_that_are_removed() {
    all_hold(Tokens, Messages, 100..=105);
}

#[test]
fn the_random_operator_loses_no_data_and_meets_each_refusal() {
    let mut lines = Vec::new();
    for (seed, scenario) in (1..=16).zip([Commands, Operator].into_iter().cycle()) {
        let outcome = holds(&Options { steps: 4_000, ..options(scenario, Messages, seed) });
        lines.extend(outcome.lines.into_iter().filter(|line| line.contains(" intent: ")));
    }
    let mut wanted = vec![("done with []", "", 200), ("impossible", "", 10), ("in spite of", "", 10)];
    for code in ["second-writer", "shared-volume", "opened-route", "stranded", "lost-data"] {
        wanted.extend(["refused for", "nothing is written", "done with"].map(|result| (result, code, 1)));
    }
    for (result, detail, least) in wanted {
        let count = lines.iter().filter(|line| line.contains(result) && line.contains(detail)).count();
        println!("{count:5} {result} {detail}");
        assert!(count >= least, "seen only {count} times: {result} {detail}");
    }
}

#[test]
fn a_project_keeps_one_set_of_files_one_writer_and_one_version() {
    let runs = (1..=8).map(|seed| holds(&Options { steps: 4_000, ..options(Projects, Messages, seed) }));
    let lines = Vec::from_iter(runs.flat_map(|outcome| outcome.lines).filter(|line| line.contains("wiki: ")));
    for wanted in ["pulls: true", "4 replicas", "Drain host", "the same program on the same data"] {
        assert!(lines.iter().any(|line| line.contains(wanted)), "not seen: {wanted}\n{lines:#?}");
    }
}

#[test]
fn the_operator_finds_a_planted_bug_and_shrinks_its_commands() {
    let planted =
        |seed| Options { steps: 2_000, plant: Some(Plant::NoLastPass), ..options(Commands, Messages, seed) };
    let mut runs = (1..=20).map(|seed| (planted(seed), run(&planted(seed)).unwrap()));
    // A named volume is there from the start, so it takes no other commands to move one.
    let is_of_named_volume = |violation: &String| violation.starts_with("outdated volume");
    let (options, whole) = runs
        .find(|(_, it)| {
            it.violation.as_ref().is_some_and(is_of_named_volume) && it.commands.commands.len() > 8
        })
        .unwrap();
    let short = crate::operator::shrink(&options, &whole).unwrap().1;
    assert!(short.violation.is_some() && short.commands.commands.len() <= 2, "{}", short.commands);
}

#[test]
fn the_newest_data_outlasts_old_states_and_old_disks() {
    let lines = all_hold(Disasters, Messages, 100..=105);
    for wanted in ["all managers are lost", "is Lost", "asks for Failover"] {
        assert!(lines.iter().any(|line| line.contains(wanted)), "not seen: {wanted}");
    }
}

#[test]
fn a_slow_restart_costs_no_task() {
    all_hold(Restarts, Messages, 100..=104);
    all_hold(Restarts, Wire, 101..=102);
}

#[test]
fn each_kind_of_outage_is_reported_and_ends_by_itself() {
    all_hold(Nights, Messages, 100..=108);
}

#[test]
fn fixed_seeds_hold_with_upgrades_elections_and_late_reports() {
    for scenario in [Upgrades, Elections, Sessions] {
        all_hold(scenario, Messages, 100..=102);
    }
}

#[test]
fn fixed_seeds_hold_on_the_wire() {
    all_hold(Services, Wire, 100..=104);
}

#[test]
fn fixed_seeds_hold_in_longer_runs() {
    for (scenario, seeds, steps) in
        [(Services, 12..20, 2_000), (Tokens, 20..31, 2_000), (Operator, 31..49, 4_000)]
    {
        for seed in seeds {
            holds(&Options { steps, ..options(scenario, Messages, seed) });
        }
    }
}

#[test]
fn the_printed_list_of_commands_repeats_its_run() {
    let drawn = Options { steps: 2_000, ..options(Operator, Messages, 1) };
    let first = holds(&drawn);
    assert!(first.commands.commands.len() > 10);
    let commands = Some(first.commands.to_string().parse().unwrap());
    assert_eq!(holds(&Options { commands, ..drawn }).lines, first.lines);
}

#[test]
fn commands_that_found_a_bug_hold() {
    for entry in std::fs::read_dir("failures").unwrap() {
        let path = entry.unwrap().path().display().to_string();
        let text = std::fs::read_to_string(&path).unwrap();
        let command = text.lines().find_map(|line| line.strip_prefix("# cargo ")).unwrap();
        let arguments = parse(&format!("cargo {}", command.replace("FILE", &path)));
        let outcome = run(&arguments.options(arguments.seed.unwrap())).unwrap();
        assert_eq!(outcome.violation, None, "{path}");
        assert_eq!(
            outcome.commands.commands.len(),
            arguments.commands.unwrap().commands.len(),
            "{path} is cut short"
        );
    }
}
