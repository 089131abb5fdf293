// What is known about the swarm. The daemon sends everything once, and then what changes.

import { follow } from './api.js';
import { natural, shortId } from './format.js';

// While the daemon answers, a line comes every few seconds.
const SILENCE_MS = 10000;

// Maps from ids to the objects of `GET /overview`. Each object also gets its `id`, and a job the state of its run.
export const nodes = new Map();
export const services = new Map();
export const tasks = new Map();
export const usage = new Map();
export const routes = new Map();
export const findings = new Map();
const PARTS = { Nodes: nodes, Services: services, Tasks: tasks, Usage: usage, Routes: routes, Findings: findings };

// Grows with each change of a node, service or task; 0 before the first line.
export let version = 0;
// Grows each time that the daemon is reached again.
export let connections = 0;
// The hostname of the oldest manager.
export let swarmName = '';
// Services by name, until one of them changes.
let named;
// The tasks of each node and service: `all` by id, and `sorted` until one of them changes.
const groups = new Map();

export function watch(life) {
  let first;
  const each = (changes) => {
    if (!changes) return;
    if (first) [...Object.values(PARTS), groups].forEach((known) => known.clear());
    first = false;
    apply(changes);
  };
  const begin = () => {
    first = true;
    connections++;
  };
  return follow('/overview?usage=1', life, { begin, each, silenceMs: SILENCE_MS });
}

function apply(changes) {
  swarmName = changes.Name ?? swarmName;
  for (const [part, known] of Object.entries(PARTS)) {
    for (const [id, value] of Object.entries(changes[part] ?? {})) {
      const [before, after] = [known.get(id), value && { ...value, id, State: value.Job?.State ?? value.State }];
      if (after) known.set(id, after);
      else known.delete(id);
      if (known === tasks) regroup(id, before, after);
      if (known === services) named = null;
      if ([nodes, services, tasks].includes(known)) version++;
    }
  }
}

function regroup(id, before, after) {
  const owners = (task) => (task ? [task.Node, task.Service] : []);
  for (const owner of new Set([...owners(before), ...owners(after)])) {
    const all = groups.get(owner)?.all ?? new Map();
    if (owners(after).includes(owner)) all.set(id, after);
    else all.delete(id);
    if (all.size) groups.set(owner, { all });
    else groups.delete(owner);
  }
}

export const sorted = (map) => [...map.values()].sort((one, other) => natural(one.Name, other.Name));

export const stackServices = (name) => sorted(services).filter(({ Stack }) => Stack === name);
export const serviceNamed = (name) => (named ??= new Map([...services.values()].map((one) => [one.Name, one]))).get(name);

// The tasks of a node or service, by name. The empty id gives those without a node.
export function tasksOf(id) {
  const group = groups.get(id);
  if (!group) return [];
  group.sorted ??= [...group.all.values()].sort((one, other) => natural(taskName(one.id), taskName(other.id)));
  return group.sorted;
}

export function taskName(id) {
  const task = tasks.get(id);
  return task ? `${services.get(task.Service)?.Name}.${task.Slot || (nodes.get(task.Node)?.Name ?? shortId(id))}` : shortId(id);
}

export const nodeState = (node) => (node.State === 'ready' && node.Availability !== 'active' ? node.Availability : node.State);
export const taskLoad = (task) => usage.get(task.Node)?.Tasks[task.id];

// What the tasks of a service use together of one thing; null if none of them is measured.
export function serviceLoad(service, field) {
  const loads = tasksOf(service.id).map(taskLoad).filter(Boolean);
  return loads.length ? loads.reduce((sum, load) => sum + load[field], 0) : null;
}
