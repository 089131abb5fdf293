//! Generates Rust code from the `.proto` files, with a compiler written in Rust (no protoc needed).

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let files = ["common", "spec", "object", "store", "dispatcher", "raft", "ca", "relay", "images"]
        .map(|name| format!("proto/skep/v1/{name}.proto"));
    let descriptors = protox::compile(&files, ["proto"])?;
    // Use sorted maps, so that the same object always gives the same bytes.
    let mut builder = tonic_prost_build::configure().btree_map(".");
    // Otherwise each task in a transaction would take as much memory as the largest kind of object.
    for kind in ["cluster", "node", "service", "service_revision", "task", "task_record"] {
        builder = builder.boxed(format!(".skep.v1.Object.object.{kind}"));
    }
    builder.compile_fds(descriptors)?;
    for file in files {
        println!("cargo:rerun-if-changed={file}");
    }
    Ok(())
}
