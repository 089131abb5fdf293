//! `RUN`: its here-documents, flags and mounts.

use skep_model::Budget;

use super::reading::{kind, kinds, read, strings};
use crate::{Access, Command, InlineFile, Kind, Mount, MountKind, Network, Run, Security, Sharing};

fn run(text: &str) -> Run {
    match kind(text) {
        Kind::Run(run) => run,
        other => panic!("{other:?}"),
    }
}

#[test]
fn here_documents_become_the_text_of_the_shell() {
    let cases = [
        ("RUN <<EOF\na\n# b\n\n  c \\\nEOF\n", "a\n# b\n\n  c \\\n"),
        ("RUN <<-EOF\n\ta\n\tEOF\n", "a\n"),
        ("RUN <<'EOF'\n$a\nEOF", "$a\n"),
        ("RUN << EOF\na\nEOF", "a\n"),
        ("RUN <<EOF\nEOF", ""),
        ("RUN cat <<EOF > /x\na\nEOF", "cat <<EOF > /x\na\nEOF"),
        ("RUN <<EOF bash\na\nEOF", "<<EOF bash\na\nEOF"),
        ("RUN <<A cat > a && <<\"B\" cat > b\n1\nA\n2\nB\n", "<<A cat > a && <<\"B\" cat > b\n1\nA\n2\nB"),
        ("RUN cat <<< a", "cat <<< a"),
        ("RUN echo $((1 << 2)) $((1<<2)) $((a << b))", "echo $((1 << 2)) $((1<<2)) $((a << b))"),
        ("RUN echo '<<EOF'", "echo '<<EOF'"),
    ];
    for (text, expected) in cases {
        assert_eq!(run(text).command, Command::Shell(expected.to_owned()), "{text:?}");
    }
}

#[test]
fn instructions_go_on_after_a_here_document() {
    assert_eq!(kinds("RUN <<A\nRUN b\nA\nUSER c\n").len(), 2);
}

#[test]
fn a_script_with_an_interpreter_becomes_a_file() {
    let run = run("RUN <<EOF\n#!/usr/bin/env python\nprint(1)\nEOF\n");
    assert_eq!(run.command, Command::Exec(strings(&["/dev/pipes/EOF"])));
    let text = "#!/usr/bin/env python\nprint(1)\n".to_owned();
    assert_eq!(run.script, Some(InlineFile { name: "EOF".to_owned(), text, expand: false }));
}

#[test]
fn flags() {
    let plain = run("RUN a --network=host");
    assert_eq!((plain.network, plain.security), (Network::Default, Security::Sandbox));
    let run = run("RUN --network=none --security=insecure [\"a\"]");
    assert_eq!((run.network, run.security), (Network::None, Security::Insecure));
    assert_eq!(run.command, Command::Exec(strings(&["a"])));
}

fn mount(options: &str) -> Mount {
    let run = run(&format!("RUN --mount={options} a"));
    run.mounts[0].read('\\', &|name| (name == "U").then(|| "7".to_owned()), &Budget::default()).unwrap()
}

#[test]
fn mounts() {
    let some = |text: &str| Some(text.to_owned());
    let access = |mode, uid| Access { mode, uid, gid: 0 };
    let cases = [
        ("target=.", some("."), true, MountKind::Bind { from: None, source: None }),
        (
            "type=bind,from=a,src=/b,dst=/c,rw",
            some("/c"),
            false,
            MountKind::Bind { from: some("a"), source: some("/b") },
        ),
        ("type=tmpfs,target=/a,size=1.5m", some("/a"), false, MountKind::Tmpfs { size: Some(1_572_864) }),
        (
            "type=cache,target=/a,sharing=locked,uid=$U,mode=0700,ro",
            some("/a"),
            true,
            MountKind::Cache {
                id: "/a".to_owned(),
                from: None,
                source: None,
                sharing: Sharing::Locked,
                access: access(0o700, 7),
            },
        ),
        (
            "type=secret,id=aws,required",
            some("/run/secrets/aws"),
            true,
            MountKind::Secret { id: "aws".to_owned(), env: None, required: true, access: access(0o400, 0) },
        ),
        (
            "type=secret,target=/a/key",
            some("/a/key"),
            true,
            MountKind::Secret { id: "key".to_owned(), env: None, required: false, access: access(0o400, 0) },
        ),
        (
            "type=secret,id=K,env=K",
            None,
            true,
            MountKind::Secret {
                id: "K".to_owned(),
                env: some("K"),
                required: false,
                access: access(0o400, 0),
            },
        ),
        (
            "type=ssh",
            None,
            true,
            MountKind::Ssh { id: "default".to_owned(), required: false, access: access(0o600, 0) },
        ),
    ];
    for (text, target, read_only, kind) in cases {
        assert_eq!(mount(text), Mount { target, read_only, kind }, "{text}");
    }
}

#[test]
fn a_value_that_does_not_fit_is_found_while_building() {
    let run = run("RUN --mount=type=cache,target=/a,uid=$U b");
    let error = run.mounts[0].read('\\', &|_| Some("x".to_owned()), &Budget::default()).unwrap_err();
    assert_eq!(error.to_string(), "the option uid must be a number, not \"x\"");
}

#[test]
fn here_documents_lose_the_carriage_returns_of_a_crlf_file() {
    let text = "FROM a\nRUN <<EOF\necho three > /three\nEOF\nCOPY <<A /a\none\nA\nRUN <<B\n#!/bin/sh\nB\n";
    assert_eq!(read(&text.replace('\n', "\r\n")), read(text));
    let Kind::Run(run) = kind("RUN <<EOF\na\r\nEOF") else { panic!("not a RUN") };
    assert_eq!(run.command, Command::Shell("a\r\n".to_owned()), "in a file with LF, a CR is content");
}
