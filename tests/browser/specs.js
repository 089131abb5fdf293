// Unit tests of the page's spec.js. They run in the browser, which loads its modules.

const assert = require('node:assert/strict');

const spec = (container, rest, task) => ({ Name: 'db', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate: { ContainerSpec: container, ...task }, ...rest });
const volume = (Source, more) => ({ Mounts: [{ Type: 'volume', Source, Target: '/data', ...more }] });

module.exports = async (page) => {
  const changes = (before, after) => page.evaluate(async (specs) => (await import('/spec.js')).changes(...specs), [before, after]);
  const lines = async (before, after) => (await changes(before, after)).map((one) => [one.field, one.item, one.before, one.after].filter(Boolean).join(' | '));
  const dangers = async (before, after) => (await changes(before, after)).map((one) => one.danger || '');

  const container = { Healthcheck: { Interval: 5e9 }, Secrets: [{ SecretName: 'key', SecretVersion: 2, File: { Name: 'pw', UID: '0', GID: '0', Mode: 256 } }], FutureField: 3 };
  const slow = { UpdateConfig: { Parallelism: 1, Delay: 6e11, FailureAction: 'pause', Monitor: 5e9, MaxFailureRatio: 0, Order: 'stop-first' } };
  assert.deepEqual((await lines(spec({}), spec(container, slow, { Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: 2 ** 29 } } }))).sort(), [
    'future_field | 3',
    'healthcheck.interval | 5s',
    'resources.limits.cpus | 0.5',
    'resources.limits.memory | 512 MiB',
    'secrets | pw | key, version 2, mode 0400',
    'update_config.delay | 10m',
  ]);

  const renamed = [spec({ Image: 'pg:16', ...volume('pgdata') }), spec({ Image: 'pg:17', ...volume('pgdata2') })];
  assert.deepEqual(await lines(...renamed), ['volumes | /data | volume pgdata | volume pgdata2', 'image | pg:16 | pg:17']);
  assert.deepEqual(await dangers(...renamed), ['Tasks no longer see the data in volume pgdata. If volume pgdata2 is new, it starts empty.', '']);
  assert.deepEqual(await dangers(spec(volume('a')), spec(volume('a', { ReadOnly: true }))), ['']);
  const published = { EndpointSpec: { Ports: [{ PublishedPort: 443, TargetPort: 80, Protocol: 'tcp' }] } };
  assert.deepEqual(await dangers(spec({}, published), spec({}, { Mode: { Replicated: { Replicas: 0 } } })), ['All tasks stop.', 'Port 443/tcp closes.']);

  const passwords = { Env: ['A=hidden'], PreStop: [{ Env: ['A=hidden'] }], ...volume('a', { VolumeOptions: { DriverConfig: { Options: { o: 'password=hidden' } } } }) };
  const having = (await changes(null, spec(passwords))).filter((one) => one.after.includes('hidden'));
  assert.deepEqual(having.map((one) => one.sensitive), [true, true, true]);
};
