// The table of a node's or a service's tasks.

import { may, roleToChange } from './api.js';
import { h } from './dom.js';
import { age, bytes, cpus } from './format.js';
import { badge, card, empty, link, paging, restarts, table, worstFirst } from './parts.js';
import { nodes, services, taskLoad, taskName, tasksOf } from './swarm.js';

export function shellLink(task, classes = '') {
  const attributes = { href: `#/tasks/${task.id}/shell`, 'aria-label': `Shell in ${taskName(task.id)}` };
  return may(roleToChange(services.get(task.Service))) && task.State === 'running' && h(`a${classes}`, attributes, 'Shell');
}

function name({ id, Error, Outdated }) {
  return [link('tasks', { id, Name: taskName(id) }), Outdated && h('span.tag', 'old release'), Error && h('p.muted', Error)];
}

export function taskTable(owner) {
  const page = paging(25);
  const columns = () => [
    ['Task', '', name],
    ['State', '.state', (task) => badge(task.State)],
    !nodes.has(owner) && ['Node', '.wide', (task) => (nodes.has(task.Node) ? link('nodes', nodes.get(task.Node)) : '–')],
    ['Changed', '.wide.time', (task) => age(task.Since)],
    ['Restarts', '.wide.number', (task) => restarts(task.Restarts)],
    ['CPUs', '.wide.number', (task) => cpus(taskLoad(task)?.Cpu)],
    ['Memory', '.wide.number', (task) => bytes(taskLoad(task)?.Memory)],
    may('deploy') && [h('span.unseen', 'Actions'), '.number', shellLink],
  ].filter(Boolean);
  return () => {
    const all = tasksOf(owner).toSorted(worstFirst);
    return card('Tasks', null, all.length ? page(all, (rows) => table(columns(), rows)) : empty('No tasks.'));
  };
}
