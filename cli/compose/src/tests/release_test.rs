//! Tests of `pre_start` and the keys below `x-skep`.

use skep_model::{RestartCondition, RunOverlap};

use super::World;

fn job(own: &str) -> String {
    format!("services:\n  job:\n    image: a\n    deploy: {{mode: replicated-job}}\n    x-skep: {own}\n")
}

#[test]
fn schedules_steps_and_the_policy_are_read() {
    let load = |text: &str| World::default().load(&[text]).unwrap().spec;
    let short = load(&job("{schedule: '0 3 * * MON Europe/Berlin', pre_start: [{command: ./migrate up}]}"))
        .services
        .remove(0);
    let schedule = short.schedule.unwrap();
    assert_eq!((schedule.cron.as_str(), schedule.zone.as_str()), ("0 3 * * MON", "Europe/Berlin"));
    assert_eq!(
        (short.task.restart.condition, &short.pre_start[0].command),
        (RestartCondition::None, &vec!["./migrate".into(), "up".into()])
    );
    let long = load(
        &(job("{schedule: {cron: '@every 10s', overlap: wait, timeout: 1m}}")
            + "x-skep: {on_failure: rollback}"),
    );
    assert!(
        long.release.unwrap().rolls_back
            && long.services[0].schedule.as_ref().unwrap().overlap == RunOverlap::Wait
    );
}

#[test]
fn mistakes_get_their_line_and_the_nearest_right_form() {
    for (text, words) in [
        (job("{schedule: '0 3 * * * Europe/Berln'}"), "did you mean 'Europe/Berlin'?"),
        (job("{schedule: {cron: '@daily', zone: tokyo}}"), "did you mean 'Asia/Tokyo'?"),
        (job("{schedule: '0 3 * * Europe/Berlin'}"), "like '0 3 * * *'"),
        (job("{schedule: '0 0 30 2 *'}"), "a day that does not exist"),
        (job("{shedule: '@daily'}"), "did you mean 'schedule'?"),
        (job("{x-mine: 1}"), "known here: "),
        (job("{schedule: }"), "would run at once"),
        (job("'@daily'").replace("x-skep", "x-skep.schedule"), "write 'x-skep: {schedule: ...}'"),
        (job("{pre_start: [{command: a, per_replica: true}]}"), "once for the service"),
        (job("{schedule: '@daily'}").replace("replicated-job", "global"), "is only for jobs"),
    ] {
        let refused = World::default().load(&[&text]).unwrap_err();
        assert!(refused.contains("compose.yml:5:") && refused.contains(words), "{text}: {refused}");
    }
    let misplaced = World::default().load(&["services: {a: {image: a, deploy: {x-skep: {}}}}"]).unwrap_err();
    assert!(misplaced.contains("directly in a service"), "{misplaced}");
}

#[test]
fn a_schedule_whose_failures_are_repeated_for_ever_gets_a_warning() {
    for (restart, is_endless) in
        [("unless-stopped", true), ("on-failure", true), ("on-failure:3", false), ("'no'", false)]
    {
        let text =
            job("{schedule: '@daily'}").replace("    x-skep", &format!("    restart: {restart}\n    x-skep"));
        let warnings = super::world::warnings(&World::default().load(&[&text]).unwrap());
        assert_eq!(warnings.contains("repeats a run that fails"), is_endless, "{text}: {warnings}");
    }
}
