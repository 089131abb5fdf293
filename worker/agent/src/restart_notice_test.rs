//! Tests of the notice that a daemon restarts.

use std::time::Duration;

use skep_model::SwarmView;
use skep_runtime::{Env, Latest, Shutdown};

use crate::agent_test::Bench;

#[tokio::test(start_paused = true)]
async fn the_notice_is_repeated_if_a_request_for_a_session_may_overtake_it() {
    for (answer, notices) in [(None, 2), (Some(SwarmView::default()), 1)] {
        let (bench, swarm, shutdown) = (Bench::new(), Latest::new(None), Shutdown::new());
        let agent = bench.agent(swarm.clone());
        let notice = agent.restart_notice();
        let _running = Env::real().spawn("agent", agent.run(shutdown.clone()));
        tokio::time::sleep(Duration::from_millis(10)).await;
        swarm.set(answer);

        shutdown.cancel();
        notice.send().await;
        assert_eq!(bench.script.notices.get(), notices);
    }
}
