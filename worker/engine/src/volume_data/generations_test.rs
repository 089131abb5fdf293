//! Tests that a copy gives way only to its descendants.

use std::fs;

use skep_model::VolumeDuties;

use super::Source;
use super::data_test::{Node, any, with_group};

const SET_ASIDE: [&str; 2] =
    ["db-before-resync-19700101-000000=newest", "wal-before-resync-19700101-000000=log"];

async fn copy(from: &Node, to: &Node, text: &str) {
    from.write("db", text).await;
    from.send(to, Source::Stopped, "label").await.0.unwrap();
}

#[tokio::test]
async fn a_volume_that_was_rolled_back_does_not_overwrite_its_copy() {
    for restarts in [false, true] {
        let (mut from, to) = (with_group().await, Node::new().await);
        copy(&from, &to, "old").await;
        let old = fs::read(from.path("db/lineage.json")).unwrap();
        from = from.restarted().await;
        copy(&from, &to, "newest").await;
        assert_eq!(to.contents(), [""; 0]);

        fs::write(from.path("db/lineage.json"), old).unwrap();
        if restarts {
            from = from.restarted().await;
        }
        // Backups take its numbers past that of the copy.
        for _ in 0..3 {
            from.data.next_generations(vec!["db".into()]).await.unwrap();
        }
        let held = to.data.report_copies().await[0].generations[0];
        assert!(!from.data.volumes.report().get().data.volumes[0].lineage.includes(held));
        copy(&from, &to, "old").await;
        copy(&from, &to, "other").await;
        assert_eq!(to.restarted().await.contents(), SET_ASIDE);
    }
}

#[tokio::test]
async fn a_failover_replaces_older_copies_and_sets_newer_ones_aside() {
    let (from, older, chosen, newer) =
        (with_group().await, Node::new().await, Node::new().await, Node::new().await);
    for (holder, text) in [(&older, "old"), (&chosen, "middle"), (&newer, "newest")] {
        copy(&from, holder, text).await;
    }
    chosen.data.promote("k", &["db", "wal"].map(any), None, "o1", "-old").await.unwrap();
    for (holder, kept) in [(&older, &[][..]), (&newer, &SET_ASIDE)] {
        copy(&chosen, holder, "later").await;
        assert_eq!(holder.contents(), kept);
    }
}

#[tokio::test]
async fn a_copy_is_deleted_only_when_managers_know_it_and_its_data_is_elsewhere() {
    for (is_elsewhere, kept) in [(true, &[][..]), (false, &SET_ASIDE)] {
        let (from, to) = (with_group().await, Node::new().await);
        copy(&from, &to, "old").await;
        let mut duties = VolumeDuties { unneeded: to.data.reported_copies.get(), ..VolumeDuties::default() };
        copy(&from, &to, "newest").await;
        assert_eq!(to.data.reported_copies.get(), duties.unneeded, "a renewal needs no new session");
        to.data.keep_copies(&duties).await;
        assert!(to.path(".replicas/k").exists());

        duties.unneeded = to.data.reported_copies.get();
        if is_elsewhere {
            duties.expendable.clone_from(&duties.unneeded[0].generations);
        }
        to.data.keep_copies(&duties).await;
        assert_eq!(to.contents(), kept);
        assert!(to.data.reported_copies.get().is_empty());
    }
}

#[tokio::test]
async fn a_missing_volume_reports_no_lineage() {
    let node = with_group().await;
    fs::rename(node.path("db"), node.home.path().join("unmounted")).unwrap();
    let report = node.restarted().await.data.volumes.report().get();
    assert_eq!(Vec::from_iter(report.data.volumes.iter().map(|it| it.lineage.runs.len())), [0, 1]);
}

#[tokio::test]
async fn a_copy_that_cannot_be_read_is_reported_without_its_age_and_stays() {
    let node = Node::new().await;
    fs::create_dir_all(node.path(".replicas/k/state")).unwrap();
    let unneeded = node.data.report_copies().await;
    assert_eq!(unneeded[0].taken_at, skep_model::Timestamp::NEVER);
    node.data.keep_copies(&VolumeDuties { unneeded, ..VolumeDuties::default() }).await;
    assert!(node.path(".replicas/k").exists());
}

#[tokio::test]
async fn a_node_remembers_the_last_snapshot_of_a_removed_volume() {
    let node = with_group().await;
    let lineages = node.data.next_generations(vec!["db".into()]).await.unwrap();
    node.data.volumes.store.remove("db", Vec::new).unwrap();
    assert_eq!(node.restarted().await.data.volumes.report().get().data.removed_runs, lineages["db"].1.runs);
}

#[tokio::test]
async fn copies_that_cannot_be_listed_are_not_reported_as_absent() {
    let node = Node::new().await;
    fs::write(node.path(".replicas"), "not a directory").unwrap();
    assert_eq!(node.data.report_copies().await, [skep_model::HeldCopy::UNLISTED]);
}
