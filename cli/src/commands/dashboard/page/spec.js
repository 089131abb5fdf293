// Turns a service's spec into settings with the names and units of a stack file, and compares two specs.
// A field that no rule knows keeps its own name, so none is left out.

import { bytes, duration, shortDigests } from './format.js';

const ROLLOUT = { Parallelism: 1, FailureAction: 'pause', Monitor: 5e9, Order: 'stop-first' };
const NAMES = {
  args: 'command', command: 'entrypoint', dir: 'working_dir', groups: 'group_add', hosts: 'extra_hosts', open_stdin: 'stdin_open',
  capability_add: 'cap_add', capability_drop: 'cap_drop', pid_mode: 'pid', ipc_mode: 'ipc', force_update: 'forced restarts',
  'endpoint_spec.mode': 'endpoint_mode', 'log_driver.name': 'logging.driver', 'placement.max_replicas': 'placement.max_replicas_per_node',
  'resources.limits.nano_cpus': 'resources.limits.cpus', 'resources.reservations.nano_cpus': 'resources.reservations.cpus',
  'resources.limits.memory_bytes': 'resources.limits.memory', 'resources.reservations.memory_bytes': 'resources.reservations.memory',
};
const UNITS = [
  [/(delay|monitor|window|interval|timeout|period)$/, (nanos) => duration(nanos / 1e9)],
  [/(memory|bytes|shm_size)$/, (amount) => (amount < 0 ? 'unlimited' : bytes(amount))],
  [/\.cpus$/, (nanos) => `${nanos / 1e9}`],
  [/parallelism$/, (number) => `${number || 'all'}`],
];
const ZERO_MATTERS = /parallelism$|restart_policy.delay/;

const snake = (name) => name.replace('CPUs', 'Cpus').replace(/([a-z])([A-Z])|([A-Z])([A-Z][a-z])/g, '$1$3_$2$4').toLowerCase();
const join = (...parts) => parts.filter(Boolean).join(', ');
const quoted = (words) => words.map((word) => (/^[^\s"']+$/.test(word) ? word : JSON.stringify(word))).join(' ');
const inline = (object) => join(...walk(object ?? {}, '', {}).map(({ field, value }) => `${field}: ${value}`));

// A rule gives the settings for one field. `item` tells apart those of a list, and `sensitive` ones may hold a password.
const each = (field, describe) => (list) => list.flatMap(describe).map((one) => ({ field, ...one }));
const pairs = (field, sensitive) => (map) =>
  Object.entries(map).filter(([item]) => !item.startsWith('com.docker.stack.')).map(([item, value]) => ({ field, item, value, sensitive }));
const file = (kind) => (one) => {
  const { Name, UID, GID, Mode } = one.File ?? {};
  const [name, version] = [one[`${kind}Name`], one[`${kind}Version`]];
  const owner = (Number(UID) || Number(GID)) && `owner ${UID}:${GID}`;
  return { item: Name ?? name, value: join(name, version && `version ${version}`, owner, Mode !== undefined && Mode !== 0o444 && `mode 0${Mode.toString(8)}`) };
};
const words = (field) => (list) => [{ field, value: quoted(list) }];

const RULES = {
  name: () => [],
  runtime: () => [],
  isolation: () => [],
  image: (image) => [{ field: 'image', value: shortDigests(image) }],
  args: words('command'),
  command: words('entrypoint'),
  'healthcheck.test': ([form, ...rest]) => [{ field: 'healthcheck.test', value: form === 'CMD-SHELL' ? rest.join(' ') : quoted(rest) || form }],
  mode,
  env: each('environment', (text) => ({ item: text.split('=')[0], value: text.includes('=') ? text.replace(/^[^=]*=/, '') : '(unset)', sensitive: true })),
  post_start: each('post_start', (hook, at) => ({ item: `${at + 1}`, value: inline(hook), sensitive: Boolean(hook.Env?.length) })),
  pre_stop: each('pre_stop', (hook, at) => ({ item: `${at + 1}`, value: inline(hook), sensitive: Boolean(hook.Env?.length) })),
  labels: pairs('labels'),
  service_labels: pairs('deploy.labels'),
  sysctls: pairs('sysctls'),
  'log_driver.options': pairs('logging.options', true),
  mounts: (list) => list.flatMap(mount),
  secrets: each('secrets', file('Secret')),
  configs: each('configs', file('Config')),
  networks: each('networks', ({ Target, Aliases }) => ({ item: Target, value: Aliases?.length ? `as ${Aliases.join(', ')}` : 'attached' })),
  'endpoint_spec.ports': each('ports', ({ PublishedPort, TargetPort, Protocol, PublishMode, HostIP }) => ({
    item: `${HostIP ? `${HostIP} ` : ''}${PublishedPort || `any for ${TargetPort}`}/${Protocol}`,
    value: join(`to port ${TargetPort}`, PublishMode === 'host' && 'host mode'),
  })),
  depends_on: each('depends_on', ({ Service, Condition, Required }) => ({ item: Service, value: join(Condition, Required === false && 'optional') })),
  'placement.platforms': (list) => [{ field: 'platforms', value: join(...list.map(({ OS, Architecture }) => `${OS}/${Architecture}`)) }],
};

function mode(modes) {
  const [kind, { Replicas, TotalCompletions, MaxConcurrent }] = Object.entries(modes)[0];
  const all = { mode: snake(kind).replace('_', '-'), replicas: Replicas ?? TotalCompletions, max_concurrent: MaxConcurrent };
  return Object.entries(all).filter(([, value]) => value != null).map(([field, value]) => ({ field, value: `${value}` }));
}

function mount({ Type, Source, Target, ReadOnly, VolumeOptions, BindOptions, TmpfsOptions, ImageOptions }) {
  const { Labels, DriverConfig, ...options } = { ...VolumeOptions, ...BindOptions, ...TmpfsOptions, ...ImageOptions };
  const source = { volume: Source ? `volume ${Source}` : 'anonymous volume', bind: `host path ${Source}` }[Type] ?? join(Type, Source);
  const data = Source && ['volume', 'bind'].includes(Type) ? `${source}${options.Subpath ? `/${options.Subpath}` : ''}` : undefined;
  const mode = options.Mode && `0${options.Mode.toString(8)}`;
  const driver = inline(DriverConfig?.Options);
  return [
    { field: 'volumes', item: Target, value: join(source, ReadOnly && 'read-only', inline({ ...options, Mode: mode })), data },
    ...(driver ? [{ field: 'volumes.driver_opts', item: Target, value: driver, sensitive: true }] : []),
  ];
}

function walk(value, path, rules) {
  if (value == null || value === '' || value === false || value.length === 0 || (value === 0 && !ZERO_MATTERS.test(path))) return [];
  if (Object.hasOwn(rules, path)) return rules[path](value);
  const field = rules === RULES ? (NAMES[path] ?? path) : path;
  if (Array.isArray(value)) return [{ field, value: value.map((one) => (typeof one === 'object' ? inline(one) : one)).join('\n') }];
  if (typeof value === 'object') return Object.entries(value).flatMap(([key, inner]) => walk(inner, `${path && `${path}.`}${snake(key)}`, rules));
  const unit = typeof value === 'number' && UNITS.find(([pattern]) => pattern.test(field))?.[1];
  return [{ field, value: unit ? unit(value) : `${value}` }];
}

export function settings({ Labels, Mode, TaskTemplate: { ContainerSpec, ...task }, UpdateConfig, RollbackConfig, ...rest }) {
  const rollouts = !Mode?.ReplicatedJob && !Mode?.GlobalJob && { UpdateConfig: UpdateConfig ?? ROLLOUT, RollbackConfig: RollbackConfig ?? ROLLOUT };
  return walk({ ...ContainerSpec, Mode, ...task, ...rest, ...rollouts, ServiceLabels: Labels }, '', RULES);
}

// The settings that differ, dangerous ones first. `before` or `after` is missing in those that are added or removed.
export function changes(before, after) {
  const byKey = (spec) => new Map((spec ? settings(spec) : []).map((one) => [`${one.field} ${one.item}`, one]));
  const [old, next] = [byKey(before), byKey(after)];
  const hasVolumes = [...next.values()].some(({ data }) => data?.startsWith('volume'));
  const all = [...new Map([...old, ...next])].filter(([key]) => old.get(key)?.value !== next.get(key)?.value).map(([key, { field, item, sensitive }]) => ({
    field, item, sensitive, before: old.get(key)?.value, after: next.get(key)?.value,
    danger: danger(field, old.get(key), next.get(key)) || (before && hasVolumes && field === 'placement.constraints' && MOVES),
  }));
  return all.sort((one, other) => !one.danger - !other.danger);
}

const MOVES = 'If the node with the volume no longer fits, the task waits, or moves to another node’s copy.';

function danger(field, old, next) {
  if (old?.data && old.data !== next?.data) {
    const empty = next?.data?.startsWith('volume') ? ` If ${next.data} is new, it starts empty.` : '';
    return `Tasks no longer see the data in ${old.data}.${empty}`;
  }
  if (field === 'ports' && !next) return `Port ${old.item} closes.`;
  if (field === 'networks' && !next) return `Tasks are no longer reachable on ${old.item}.`;
  if (field === 'replicas' && old && next?.value === '0') return 'All tasks stop.';
  return ['privileged', 'cap_add', 'devices', 'pid'].includes(field) && next && 'Tasks get access to more of their node.';
}
