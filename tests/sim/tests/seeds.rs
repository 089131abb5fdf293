//! Tests fixed seeds: they always give the same log, and those that once found a bug no longer fail.

#[cfg(test)]
mod tests {
    use sim::{Options, Outcome, Plant, Tier, run};

    /// Number of steps in one run: 20 simulated seconds with faults.
    const STEPS: u64 = 1_000;
    /// Seeds that failed before a bug was fixed, with the number of steps that it took.
    const FOUND: &[(u64, u64)] = &[
        (12, 2_000),
        (18, 2_000),
        (20, 2_000),
        (25, 2_000),
        (83, 2_000),
        (95, 2_500),
        (96, 2_000),
        (124, 1_000),
        (1_795_654_575_349_129, 2_000),
        (1_795_658_311_935_604, 2_000),
        (1_795_658_311_936_354, 2_000),
        (1_798_159_956_661_006, 2_000),
        (1_798_275_227_465_771, 2_000),
        (1_798_276_067_527_294, 2_000),
        (1_798_278_567_975_044, 2_000),
        (1_798_279_091_015_191, 2_000),
        (1_798_317_950_836_005, 2_000),
        (1_798_292_838_915_909, 2_000),
        (1_798_371_454_846_601, 2_000),
    ];

    fn once(tier: Tier, seed: u64, steps: u64) -> Outcome {
        run(&Options { tier, steps, ..Options::new(seed) }).unwrap()
    }

    fn holds(tier: Tier, seed: u64, steps: u64) {
        let outcome = once(tier, seed, steps);
        assert_eq!(outcome.violation, None, "{tier:?} seed {seed}:\n{}", outcome.lines.join("\n"));
        assert!(outcome.acknowledged > 0, "{tier:?} seed {seed}: nothing was done");
    }

    #[test]
    fn the_same_seed_gives_the_same_log_in_one_process() {
        let messages = (1..=6).map(|seed| (Tier::Messages, seed));
        let wire = (1..=3).map(|seed| (Tier::Wire, seed));
        for (tier, seed) in messages.chain(wire) {
            assert_eq!(once(tier, seed, STEPS), once(tier, seed, STEPS));
        }
    }

    /// The log printed by a separate process.
    fn log(tier: Tier, seed: u64) -> Vec<String> {
        let binary = std::process::Command::new(env!("CARGO_BIN_EXE_sim"))
            .args(["--log", "--steps", &STEPS.to_string(), "--seed", &seed.to_string()])
            .args((tier == Tier::Wire).then_some("--wire"))
            .output()
            .unwrap();
        let text = String::from_utf8(binary.stdout).unwrap();
        // The last line contains the real duration.
        text.lines().filter(|line| !line.contains("times real time")).map(str::to_owned).collect()
    }

    #[test]
    fn the_same_seed_gives_the_same_log_in_two_processes() {
        let messages = (7..=9).map(|seed| (Tier::Messages, seed));
        let wire = (7..=9).map(|seed| (Tier::Wire, seed));
        for (tier, seed) in messages.chain(wire) {
            let (one, other) = (log(tier, seed), log(tier, seed));
            assert!(one.len() > 20);
            assert_eq!(one, other);
            let hash = format!("hash {:016x}", once(tier, seed, STEPS).hash);
            assert!(one.iter().any(|line| line.contains(&hash)), "seed {seed} is another in a third process");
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
        assert!((1..=10).any(|seed| log(Tier::Messages, seed).iter().any(|line| line.contains("starve m"))));
    }

    fn is_found(tier: Tier, plant: Plant, seeds: std::ops::RangeInclusive<u64>) {
        let found = seeds.clone().any(|seed| {
            run(&Options { tier, plant: Some(plant), ..Options::new(seed) }).unwrap().violation.is_some()
        });
        assert!(found, "{plant:?} is not found by the seeds {seeds:?} ({tier:?})");
    }

    #[test]
    fn planted_bugs_are_found() {
        is_found(Tier::Messages, Plant::AckBeforeSync, 1..=20);
        is_found(Tier::Messages, Plant::StaleRead, 1..=5);
        is_found(Tier::Messages, Plant::LeaderRead, 1..=80);
        // Few seeds find these two, so each range begins with one that does. If this test gets slow, look for the next.
        is_found(Tier::Messages, Plant::VoteNotSynced, 238..=600);
        is_found(Tier::Messages, Plant::OldSession, 216..=600);
        is_found(Tier::Messages, Plant::TwoWriters, 1..=20);
        is_found(Tier::Messages, Plant::UnboundVolume, 1..=20);
        is_found(Tier::Messages, Plant::NoProof, 1..=20);
        is_found(Tier::Messages, Plant::NoLastPass, 2_000_000..=2_000_012);
        is_found(Tier::Messages, Plant::NoLease, 2_000_012..=2_000_025);
        is_found(Tier::Wire, Plant::AckBeforeSync, 1..=10);
        is_found(Tier::Wire, Plant::StaleRead, 1..=5);
    }

    #[test]
    fn fixed_seeds_hold() {
        (100..=140).for_each(|seed| holds(Tier::Messages, seed, STEPS));
    }

    #[test]
    fn fixed_seeds_hold_with_releases_and_schedules() {
        (1_000_000..=1_000_010).for_each(|seed| holds(Tier::Messages, seed, STEPS));
    }

    #[test]
    fn no_write_is_lost_when_a_node_or_the_leader_dies_at_any_step_of_a_move() {
        let mut lines = Vec::new();
        for seed in (2_000_000..2_000_013).step_by(2) {
            let outcome = run(&Options { steps: 2_500, keep_all: true, ..Options::new(seed) }).unwrap();
            assert_eq!(outcome.violation, None, "seed {seed}");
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
        (3_000_000..=3_000_012).for_each(|seed| holds(Tier::Messages, seed, STEPS));
    }

    #[test]
    fn fixed_seeds_hold_with_tokens_that_are_removed() {
        (4_000_000..=4_000_005).for_each(|seed| holds(Tier::Messages, seed, STEPS));
    }

    #[test]
    fn fixed_seeds_hold_on_the_wire() {
        (100..=104).for_each(|seed| holds(Tier::Wire, seed, STEPS));
    }

    #[test]
    fn seeds_that_found_a_bug_hold() {
        FOUND.iter().for_each(|(seed, steps)| holds(Tier::Messages, *seed, *steps));
    }
}
