//! Generates Rust code from the `.proto` files, with a compiler written in Rust (no protoc needed).

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let files = [
        "common",
        "access",
        "spec",
        "release",
        "object",
        "store",
        "dispatcher",
        "raft",
        "ca",
        "relay",
        "images",
        "proxy",
        "volume",
        "volume_calls",
    ]
    .map(|name| format!("proto/skep/v1/{name}.proto"));
    let descriptors = protox::compile(&files, ["proto"])?;
    // All that the Raft log and snapshots can hold. `format.rs` compares the number.
    let stored = protox::compile(["proto/skep/v1/store.proto"], ["proto"])?;
    let (mut count, mut messages) = (0, Vec::new());
    for file in &stored.file {
        count += file.enum_type.iter().map(|words| words.value.len()).sum::<usize>();
        messages.extend(&file.message_type);
    }
    while let Some(message) = messages.pop() {
        count += message.field.len() + message.enum_type.iter().map(|words| words.value.len()).sum::<usize>();
        messages.extend(&message.nested_type);
    }
    std::fs::write(
        std::path::Path::new(&std::env::var("OUT_DIR")?).join("stored_fields.rs"),
        count.to_string(),
    )?;
    // Use sorted maps, so that the same object always gives the same bytes.
    let mut builder = tonic_prost_build::configure().btree_map(".");
    // Otherwise each task in a transaction would take as much memory as the largest kind of object.
    for kind in [
        "cluster",
        "node",
        "service",
        "service_release",
        "task",
        "task_record",
        "volume",
        "stack_revision",
        "certificate",
        "volume_group",
        "backup_target",
        "credential",
        "audit_entry",
        "alerting",
    ] {
        builder = builder.boxed(format!(".skep.v1.Object.object.{kind}"));
    }
    builder.compile_fds(descriptors)?;
    for file in files {
        println!("cargo:rerun-if-changed={file}");
    }
    Ok(())
}
