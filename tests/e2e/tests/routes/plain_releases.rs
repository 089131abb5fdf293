//! Tests that with a file which says nothing about updates, the old version serves until the new one has shown that it can.

use std::fs;
use std::time::Duration;

use skep_harness::{Host, Ran, eventually};

use super::clients::Visitor;
use crate::comeback::tests::host_with_busybox;

/// Deploys a project with one service `web`, which has these keys and runs a script. The keys end with its closing brace, so that
/// another service can follow.
fn up(host: &Host, project: &str, keys: &str, script: &str) -> Ran {
    let command = serde_json::json!(["sh", "-c", format!("{script}\nexec sleep 9999")]);
    let file = format!(
        "services:\n  web: {{image: busybox, stop_signal: SIGKILL, command: {command}, {keys}\nvolumes: {{data: {{}}}}"
    );
    fs::create_dir_all(host.path(project)).unwrap();
    fs::write(host.path(project).join("compose.yml"), file).unwrap();
    host.skep_at(&host.path(project), "up")
}

/// A script that serves this text. `/cgi-bin/page` answers with this status, and with the address of its client.
fn serving(text: &str, status: u16) -> String {
    format!(
        "echo {text} > /index.html; busybox mkdir /cgi-bin
printf '#!/bin/sh\\necho HTTP/1.0 {status} -; echo; echo from $$REMOTE_ADDR' > /cgi-bin/page
busybox chmod +x /cgi-bin/page; sleep 1; busybox httpd -p 0.0.0.0:80"
    )
}

/// Makes requests during a change. Returns its result, and the number of requests that have failed.
fn failures_during(change: impl FnOnce() -> Ran + Send, request: impl Fn() -> bool) -> (Ran, usize) {
    std::thread::scope(|scope| {
        let (change, mut failures) = (scope.spawn(change), 0);
        while !change.is_finished() {
            failures += usize::from(!request());
            std::thread::sleep(Duration::from_millis(100));
        }
        (change.join().unwrap(), failures)
    })
}

#[test]
fn a_published_port_and_a_dependant_lose_no_request_to_a_slow_or_crashing_release() {
    let host = host_with_busybox();
    let client = r#"{image: busybox, stop_signal: SIGKILL, command: [sleep, "9999"], depends_on: [web]}"#;
    let called = format!("}}\n  client: {client}");
    let by_port = || host.get(8080, "/").is_ok_and(|answer| answer.status == 200);
    let by_name = || host.skep_at(&host.path("inner"), "exec -T client wget -qO- http://web").code == 0;
    for (project, keys, request) in
        [("outer", "ports: ['8080:80']}", &by_port as &dyn Fn() -> bool), ("inner", &called, &by_name)]
    {
        up(&host, project, keys, &serving("one", 200)).ok();
        for (script, code) in [(serving("two", 200), 0), ("sleep 1; exit 1".into(), 6)] {
            let (ran, failures) = failures_during(|| up(&host, project, keys, &script), request);
            assert_eq!((ran.code, failures), (code, 0), "{ran:?}");
        }
    }
}

#[test]
fn a_routed_release_is_taken_back_if_a_page_gives_its_visitors_errors() {
    let host = host_with_busybox();
    let (keys, url) = ("x-skep: {http: 'http://shop.internal'}}", "http://shop.internal/cgi-bin/page");
    up(&host, "shop", keys, &serving("one", 200)).ok();
    let visitor = Visitor::of(&host, &host);
    visitor.sees(&host, url, "from 10.254.254.254");
    let works = || visitor.get(&host, url, &[]).starts_with("HTTP/1.1 200");
    // A busy machine makes few requests in the default time.
    let watched = format!("deploy: {{update_config: {{monitor: 1m}}}}, {keys}");
    let (ran, _) = failures_during(|| up(&host, "shop", &watched, &serving("two", 500)), works);
    assert!(ran.code == 5 && ran.err.contains("requests with server errors"), "{ran:?}");
    visitor.sees(&host, "http://shop.internal/", "one");
    assert!(host.skep(&["route", "ls"]).ok().contains(" ok "));
}

#[test]
fn at_its_deadline_a_release_fails_and_its_task_is_ended_unless_it_has_written_or_has_no_predecessor() {
    let host = &host_with_busybox();
    let page = |port| host.get(port, "/").map_or_else(|error| error.to_string(), |answer| answer.body);
    let sees = |port, text: &str| {
        eventually(|| Some(page(port)).filter(|page| page.trim() != text).map_or(Ok(()), Err))
    };
    let with_volume = |port| format!("ports: ['{port}:80'], volumes: ['data:/data']}}");
    let late = format!("until [ -e /go ]; do sleep 0.2; done; {}", serving("two", 200));
    let writing = format!("until [ -e /go ]; do echo converting > /data/state; sleep 1; done; {late}");
    std::thread::scope(|scope| {
        scope.spawn(|| {
            up(
                host,
                "idle",
                &with_volume(8081),
                &format!("echo rows > /data/state; {}", serving("one", 200)),
            )
            .ok();
            let ran = up(host, "idle", &with_volume(8081), &late);
            assert!(ran.code == 6 && ran.err.contains("not ready in time"), "{ran:?}");
            sees(8081, "one");
        });
        scope.spawn(|| {
            up(host, "busy", &with_volume(8082), &serving("one", 200)).ok();
            let ran = up(host, "busy", &with_volume(8082), &writing);
            assert!(ran.code == 3 && ran.err.contains("because it has written to its data"), "{ran:?}");
            let ran = up(host, "busy", &with_volume(8082), &serving("three", 200));
            assert!(ran.code != 0 && ran.err.contains("half-converted"), "{ran:?}");
            host.skep_at(&host.path("busy"), "exec -T web busybox touch /go").ok();
            sees(8082, "two");
            eventually(|| {
                Some(host.skep(&["why", "busy"]).out)
                    .filter(|why| !why.contains("busy is ok"))
                    .map_or(Ok(()), Err)
            });
        });
        scope.spawn(|| {
            let ran = up(host, "first", "x-skep: {http: 'http://first.internal'}}", &late);
            assert!(ran.code == 3 && ran.err.contains("no earlier release could serve"), "{ran:?}");
            host.skep_at(&host.path("first"), "exec -T web busybox touch /go").ok();
            Visitor::of(host, host).sees(host, "http://first.internal/", "two");
        });
        scope.spawn(|| {
            let keys = "x-skep: {http: {url: 'http://checked.internal', check: /cgi-bin/page}}}";
            up(host, "checked", keys, &serving("one", 200)).ok();
            let ran = up(host, "checked", keys, &serving("two", 404));
            assert!(
                ran.code == 6 && ran.err.contains("GET /cgi-bin/page to succeed: it answers 404"),
                "{ran:?}"
            );
        });
    });
}

#[test]
fn a_release_that_answers_with_errors_is_not_ready_after_a_restart_either() {
    let host = &host_with_busybox();
    let (keys, project) =
        ("volumes: ['data:/data'], x-skep: {http: 'http://shop.internal/cgi-bin/page'}}", host.path("shop"));
    up(host, "shop", keys, &serving("one", 200)).ok();
    let file = fs::read_to_string(project.join("compose.yml")).unwrap();
    fs::write(project.join("compose.yml"), file.replace("200", "500")).unwrap();
    host.skep_at(&project, "up --timeout 1s");
    let wanted = || host.skep(&["service", "ps", "-q", "--filter", "desired-state=running", "shop_web"]).ok();
    let waiting = |other_than: &str| {
        eventually(|| {
            let (task, why) = (wanted(), host.skep(&["why", "shop_web"]).out);
            let own = host.skep(&["inspect", task.trim()]).out;
            if task != other_than && own.contains("it answers 500") { Ok(()) } else { Err(why) }
        });
        wanted()
    };
    let first = waiting("");
    host.skep(&["service", "update", "--detach", "--force", "shop_web"]).ok();
    waiting(&first);
}
