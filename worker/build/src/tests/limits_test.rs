//! Short Dockerfiles that expand to a great deal, and long ones. Without limits, or with work that grows with the
//! square of the input, each of them would take gigabytes or minutes.

use serde_json::json;

use super::site::Site;

fn each(count: usize, line: impl Fn(usize) -> String) -> String {
    (0..count).map(line).collect()
}

/// Instructions that give `A` a value of almost 1 MiB.
fn long_variable(instruction: &str) -> String {
    format!("{instruction} A=123456789012345\n{}", format!("{instruction} A=$A$A\n").repeat(16))
}

#[tokio::test]
async fn variables_share_one_limit() {
    let site = Site::new(&[]);
    let (env, arg) = (long_variable("ENV"), long_variable("ARG"));
    for text in [
        format!("FROM scratch\n{env}{}", each(200, |index| format!("ENV B{index}=$A\n"))),
        format!("{arg}{}FROM scratch", each(200, |index| format!("ARG B{index}=$A\n"))),
        format!("FROM scratch\n{arg}ARG {}", "A ".repeat(5000)),
        format!("FROM scratch\n{env}VOLUME {}", "$A ".repeat(5000)),
    ] {
        let error = site.error(&text).await;
        assert!(error.ends_with("the build expands to more than the limit of 64 MiB"), "{error:.200}");
    }
}

#[tokio::test]
async fn port_ranges_and_copies_of_a_stage_are_limited() {
    let site = Site::new(&[]);
    let copies = each(5000, |index| format!("FROM s{index} AS s{}\n", index + 1));
    for text in [
        format!("FROM scratch\nEXPOSE {}", "1-65535 ".repeat(200)),
        format!("FROM scratch AS s0\nEXPOSE 1-20000\n{copies}"),
    ] {
        let error = site.error(&text).await;
        assert!(
            error.ends_with("the build expands to more than the limit of 1000000 values"),
            "{error:.200}"
        );
    }
}

#[tokio::test]
async fn many_stages_and_variables_are_built() {
    let site = Site::new(&[]);
    let stages = each(9000, |index| format!("FROM s{index} AS s{}\n", index + 1));
    let variables = each(50_000, |index| format!(" V{index}=1"));
    site.build(&format!("FROM scratch AS s0\n{stages}ENV{variables}\nENV V7=${{V49999}}2")).await;
    assert_eq!(site.config()["config"]["Env"][8], "V7=12");
}

#[tokio::test]
async fn a_trigger_cannot_start_a_long_chain_of_stages() {
    let site = Site::new(&[]);
    site.image("parent", json!({"OnBuild": ["COPY --from=last /srv/old /old"]}), &[("p", "p")]);
    let text = |count| {
        let stages = each(count, |index| format!("FROM s{index} AS s{}\n", index + 1));
        format!("FROM base AS s0\n{stages}FROM s{count} AS last\nFROM parent")
    };
    site.build(&text(14)).await;
    assert!(site.error(&text(9000)).await.contains("the limit of 16 additional stages"));
}

#[tokio::test]
async fn too_many_layers_are_refused_by_name() {
    let site = Site::new(&[]);
    let error = site.error(&format!("FROM base\n{}", "RUN write a a\n".repeat(1000))).await;
    assert!(error.starts_with("Dockerfile:501:") && error.contains("the limit of 500 layers"), "{error}");
}

#[test]
fn parallel_copies_do_not_take_all_blocking_threads() {
    let site = Site::new(&[("large", &"x".repeat(200_000))]);
    let stages = each(12, |index| format!("FROM scratch\nCOPY large /{index}\n"));
    let copies = each(12, |index| format!("RUN --mount=from={index},target=/m nothing\n"));
    let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(6).build().unwrap();
    runtime.block_on(site.build(&format!("{stages}FROM base\n{copies}")));
    assert_eq!(site.ran().len(), 12);
}

#[tokio::test]
async fn headers_in_an_added_archive_are_limited_and_files_are_not() {
    let (site, large) = (Site::new(&[]), vec![b'x'; 5 << 20]);
    for (name, comment) in [("file.tar", &b"short"[..]), ("header.tar", &large)] {
        let mut archive = tar::Builder::new(std::fs::File::create(site.context.path().join(name)).unwrap());
        let mut header = tar::Header::new_gnu();
        header.set_metadata(&archive.get_ref().metadata().unwrap());
        header.set_size(large.len() as u64);
        archive.append_data(&mut header, "first", large.as_slice()).unwrap();
        archive.append_pax_extensions([("comment", comment)]).unwrap();
        archive.append_data(&mut header, "second", large.as_slice()).unwrap();
    }
    site.build("FROM scratch\nADD file.tar /").await;
    assert!(site.error("FROM scratch\nADD header.tar /").await.contains("header has more than 4 MiB"));
}
