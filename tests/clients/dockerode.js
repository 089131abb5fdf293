// Everyday calls of dockerode (npm) against a Skep node.
//
// Usage: node dockerode.js SOCKET
// The node manages a swarm and has the image `busybox`. Prints a line for each call, and how many did what was expected.

const assert = require("assert");
const { PassThrough } = require("stream");
const Docker = require("dockerode");

const docker = new Docker({ socketPath: process.argv[2] });

/** Waits until `done` returns something true, and returns that. */
async function until(done, what) {
  for (let tries = 0; tries < 150; tries += 1) {
    const found = await done();
    if (found) return found;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error(`not in time: ${what}`);
}

/** Collects a stream as text. */
async function text(stream) {
  const pieces = [];
  for await (const piece of stream) pieces.push(piece);
  return Buffer.concat(pieces).toString();
}

/** The standard output and error of a stream with frames. */
async function split(stream) {
  const [out, err] = [new PassThrough(), new PassThrough()];
  docker.modem.demuxStream(stream, out, err);
  stream.on("end", () => [out, err].forEach((one) => one.end()));
  return Promise.all([text(out), text(err)]);
}

async function runningTasks(service) {
  const tasks = await docker.listTasks({ filters: { service: [service], "desired-state": ["running"] } });
  return tasks.filter((task) => task.Status.State === "running");
}

const calls = {
  async ping() {
    assert.strictEqual((await docker.ping()).toString(), "OK");
  },
  async version() {
    assert.strictEqual((await docker.version()).ApiVersion, "1.51");
  },
  async info() {
    assert.strictEqual((await docker.info()).Swarm.LocalNodeState, "active");
  },
  async run() {
    const out = new PassThrough();
    const [result, container] = await docker.run("busybox", ["echo", "hi"], out, { Tty: true });
    assert.strictEqual(result.StatusCode, 0);
    // The output has a connection of its own, so it may arrive after the exit code.
    assert.strictEqual((await text(out)).trim(), "hi");
    await container.remove();
  },
  async "create, start and wait"() {
    const container = await docker.createContainer({ Image: "busybox", name: "job", Cmd: ["sh", "-c", "exit 5"] });
    await container.start();
    assert.strictEqual((await container.wait()).StatusCode, 5);
    assert.strictEqual((await container.inspect()).State.ExitCode, 5);
    await container.remove();
  },
  async "list with filters"() {
    const container = await docker.createContainer({ Image: "busybox", name: "work", Cmd: ["sleep", "100"], Labels: { a: "b" } });
    await container.start();
    const found = await docker.listContainers({ filters: { label: ["a=b"] } });
    assert.deepStrictEqual(found.map((each) => each.Names), [["/work"]]);
  },
  async "exec over an upgraded connection"() {
    const exec = await docker.getContainer("work").exec({ Cmd: ["sh", "-c", "cat; echo err >&2"], AttachStdin: true, AttachStdout: true, AttachStderr: true });
    const stream = await exec.start({ hijack: true, stdin: true });
    const output = split(stream);
    stream.end("typed\n");
    assert.deepStrictEqual(await output, ["typed\n", "err\n"]);
    assert.strictEqual((await exec.inspect()).ExitCode, 0);
  },
  async "exec as a plain answer"() {
    const exec = await docker.getContainer("work").exec({ Cmd: ["echo", "plain"], AttachStdout: true, AttachStderr: true });
    assert.deepStrictEqual(await split(await exec.start({})), ["plain\n", ""]);
  },
  async "attach as a plain answer"() {
    const container = await docker.createContainer({ Image: "busybox", Cmd: ["echo", "attached"] });
    const stream = await container.attach({ stream: true, stdout: true, stderr: true });
    const output = split(stream);
    await container.start();
    assert.deepStrictEqual(await output, ["attached\n", ""]);
    await container.remove({ force: true });
  },
  async "attach with input"() {
    const container = await docker.createContainer({ Image: "busybox", Cmd: ["cat"], OpenStdin: true, StdinOnce: true });
    const stream = await container.attach({ stream: true, hijack: true, stdin: true, stdout: true, stderr: true });
    const output = split(stream);
    await container.start();
    stream.end("typed\n");
    assert.deepStrictEqual(await output, ["typed\n", ""]);
    await container.remove({ force: true });
  },
  async "logs as a buffer and as a stream"() {
    const container = await docker.createContainer({ Image: "busybox", Cmd: ["sh", "-c", "echo one; echo two"] });
    await container.start();
    await container.wait();
    assert.match((await container.logs({ stdout: true, tail: 1 })).toString(), /two/);
    assert.deepStrictEqual(await split(await container.logs({ stdout: true, follow: true })), ["one\ntwo\n", ""]);
    await container.remove();
  },
  async "stop, restart and kill"() {
    const container = docker.getContainer("work");
    await container.stop({ t: 0 });
    await container.restart({ t: 0 });
    await container.kill();
    await until(async () => !(await container.inspect()).State.Running, "its end");
    await container.remove({ v: true });
  },
  async "what is missing has its status"() {
    await assert.rejects(docker.getContainer("nobody").inspect(), { statusCode: 404 });
    await assert.rejects(docker.getImage("nothing:1").inspect(), { statusCode: 404 });
    await assert.rejects(docker.getService("nobody").inspect(), { statusCode: 404 });
  },
  async events() {
    const stream = await docker.getEvents({ filters: { type: ["container"], event: ["start"] } });
    const first = new Promise((resolve) => stream.once("data", (piece) => resolve(JSON.parse(piece))));
    const [, container] = await docker.run("busybox", ["true"], new PassThrough());
    assert.strictEqual((await first).id, container.id);
    stream.destroy();
    await container.remove();
  },
  async images() {
    const image = docker.getImage("busybox");
    await image.tag({ repo: "copy", tag: "2" });
    const found = await docker.listImages({ filters: { reference: ["copy"] } });
    assert.deepStrictEqual(found[0].RepoTags, ["copy:2"]);
    assert.ok((await image.history()).length >= 1);
    await docker.getImage("copy:2").remove();
  },
  async "an image is saved and loaded"() {
    const archive = await docker.getImage("busybox").get();
    assert.match(await text(await docker.loadImage(archive)), /Loaded image/);
  },
  async volumes() {
    await docker.createVolume({ Name: "box", Labels: { a: "b" } });
    const { Volumes } = await docker.listVolumes({ filters: { label: ["a=b"] } });
    assert.deepStrictEqual(Volumes.map((volume) => volume.Name), ["box"]);
    await docker.getVolume("box").remove();
  },
  async networks() {
    const network = await docker.createNetwork({ Name: "inner", Driver: "overlay", Attachable: true, Internal: true });
    assert.strictEqual((await network.inspect()).Internal, true);
    assert.strictEqual((await docker.listNetworks({ filters: { name: ["inner"] } })).length, 1);
  },
  async "secrets and configs"() {
    const data = Buffer.from("s3cret").toString("base64");
    const secret = await docker.createSecret({ Name: "token", Data: data });
    const config = await docker.createConfig({ Name: "page", Data: data });
    assert.strictEqual((await docker.getSecret(secret.id).inspect()).Spec.Name, "token");
    assert.strictEqual((await docker.getConfig(config.id).inspect()).Spec.Data, data);
  },
  async "a service is created"() {
    const [secret] = await docker.listSecrets();
    await docker.createService({
      Name: "api",
      TaskTemplate: {
        ContainerSpec: {
          Image: "busybox",
          Command: ["sh", "-c", "cat /run/secrets/token; echo; exec busybox httpd -f -p 80"],
          Secrets: [{ File: { Name: "token", UID: "0", GID: "0", Mode: 292 }, SecretID: secret.ID, SecretName: "token" }],
        },
        Networks: [{ Target: "inner" }],
      },
      Mode: { Replicated: { Replicas: 2 } },
      EndpointSpec: { Ports: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8098 }] },
    });
    await until(async () => (await runningTasks("api")).length === 2, "two tasks");
  },
  async "its logs"() {
    const service = docker.getService("api");
    const logs = async () => (await service.logs({ stdout: true, stderr: true })).toString();
    await until(async () => (await logs()).split("s3cret").length === 3, "the output of both tasks");
  },
  async "it is updated"() {
    const service = docker.getService("api");
    const { Spec, Version } = await service.inspect();
    Spec.Mode.Replicated.Replicas = 1;
    Spec.TaskTemplate.ContainerSpec.Env = ["A=1"];
    await service.update({ version: Version.Index, ...Spec });
    const is = (task) => (task.Spec.ContainerSpec.Env || []).includes("A=1");
    await until(async () => (await runningTasks("api")).filter(is).length === 1, "the new task");
  },
  async "an old version is refused"() {
    const service = docker.getService("api");
    const { Spec } = await service.inspect();
    await assert.rejects(service.update({ version: 1, ...Spec }), /update out of sequence/);
  },
  async "a task is inspected"() {
    const [task] = await runningTasks("api");
    const shown = await docker.getTask(task.ID).inspect();
    assert.strictEqual(shown.ServiceID, (await docker.getService("api").inspect()).ID);
  },
  async "files, statistics and limits"() {
    const container = await docker.createContainer({ Image: "busybox", Cmd: ["sleep", "100"], name: "files" });
    await container.start();
    const archive = await container.getArchive({ path: "/bin/busybox" });
    await container.putArchive(archive, { path: "/tmp" });
    assert.deepStrictEqual((await container.changes()).filter((change) => change.Kind === 1), [{ Path: "/tmp/busybox", Kind: 1 }]);
    assert.ok((await text(await container.export())).includes("tmp/busybox"));
    await container.update({ Memory: 64 << 20, MemorySwap: 64 << 20 });
    assert.strictEqual((await container.stats({ stream: false })).memory_stats.limit, 64 << 20);
    assert.ok((await docker.df()).Containers.some((one) => one.SizeRw > 0));
    await container.remove({ force: true });
  },
  async nodes() {
    const [node] = await docker.listNodes();
    const { Spec, Version } = await docker.getNode(node.ID).inspect();
    await docker.getNode(node.ID).update({ version: Version.Index, ...Spec, Labels: { zone: "a" } });
    assert.deepStrictEqual((await docker.getNode(node.ID).inspect()).Spec.Labels, { zone: "a" });
  },
  async "everything is removed"() {
    await docker.getService("api").remove();
    await until(async () => docker.getNetwork("inner").remove().then(() => true, () => false), "the network's removal");
    await docker.getSecret("token").remove();
    await docker.getConfig("page").remove();
    assert.deepStrictEqual(await docker.listServices(), []);
  },
};

(async () => {
  let wrong = 0;
  for (const [name, call] of Object.entries(calls)) {
    try {
      await call();
      console.log("passed", name);
    } catch (error) {
      wrong += 1;
      console.log("wrong", name, String(error.message || error).slice(0, 600));
    }
  }
  console.log(`${Object.keys(calls).length - wrong} passed, ${wrong} wrong`);
  process.exit(wrong > 0 ? 1 : 0);
})();
