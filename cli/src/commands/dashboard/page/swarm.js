// What is known about the swarm. The daemon sends everything once, and then what changes.

import { follow } from './api.js';
import { natural, shortId } from './format.js';

// Maps from ids to the objects of `GET /overview`. Each object also gets its `id`.
export const nodes = new Map();
export const services = new Map();
export const tasks = new Map();
export const usage = new Map();
const PARTS = { Nodes: nodes, Services: services, Tasks: tasks, Usage: usage };

// Grows with each change of a node, service or task; 0 before the first news.
export let version = 0;
let byOwner = null;

export function watch(life) {
  let first;
  const each = (news) => {
    if (first) Object.values(PARTS).forEach((known) => known.clear());
    first = false;
    apply(news);
  };
  return follow('/overview?usage=1', life, { begin: () => (first = true), each });
}

function apply(news) {
  for (const [part, known] of Object.entries(PARTS)) {
    for (const [id, value] of Object.entries(news[part])) {
      if (value) known.set(id, { ...value, id });
      else known.delete(id);
      if (known !== usage) [version, byOwner] = [version + 1, null];
    }
  }
}

export const sorted = (map) => [...map.values()].sort((one, other) => natural(one.Name, other.Name));

// The tasks of a node or service, by name. The empty id gives those without a node.
export function tasksOf(id) {
  byOwner ??= grouped();
  const group = byOwner.get(id) ?? { all: [] };
  group.sorted ??= group.all.sort((one, other) => natural(taskName(one.id), taskName(other.id)));
  return group.sorted;
}

function grouped() {
  const groups = new Map();
  for (const task of tasks.values()) {
    for (const owner of [task.Node, task.Service]) {
      if (!groups.has(owner)) groups.set(owner, { all: [] });
      groups.get(owner).all.push(task);
    }
  }
  return groups;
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
