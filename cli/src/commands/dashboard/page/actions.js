// The buttons that change the swarm. Each first says what will happen.

import { call, session } from './api.js';
import { h, patch } from './dom.js';
import { count, imageName, shortDigests } from './format.js';
import { problem } from './parts.js';
import { nodes, nodeState, services, sorted, tasksOf } from './swarm.js';

const dialog = document.querySelector('dialog');
const VOLUMES = 'Named volumes stay; anonymous ones are deleted. This cannot be undone.';
let toastTimer;

export function toast(text) {
  const place = document.getElementById('toast');
  place.textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => (place.textContent = ''), 6000);
}

// `consequences` and `run` get the value of the field. Afterwards the page says `done`, and goes to `next`.
function confirm(verb, { title, field, consequences, run, done, next }) {
  let [value, error, busy] = [field?.value, '', false];
  const onsubmit = async (event) => {
    event.preventDefault();
    if (busy) return;
    [busy, error] = [true, ''];
    draw();
    error = await run(value).then(() => '', (failure) => failure.message);
    busy = false;
    // The user may have closed this question in the meantime.
    const isOpen = dialog.open && event.target.isConnected;
    if (error && isOpen) return draw();
    if (isOpen) dialog.close();
    toast(error || done);
    if (isOpen && next) location.hash = next;
  };
  const oninput = (event) => {
    value = event.target.value.trim();
    draw();
  };
  const { label, ...input } = field ?? {};
  const draw = () => patch(dialog, h('form.body', { onsubmit },
    h('h2', { id: 'question' }, title),
    field && h('label', label, h('input', { ...input, required: true, spellcheck: 'false', oninput })),
    h('div.stack', { id: 'consequences', 'aria-live': 'polite' }, consequences(value).map((text) => text && h('p', text))),
    problem(error),
    h('div.tools.end',
      h('button', { type: 'button', onclick: () => dialog.close() }, busy ? 'Close' : 'Cancel'),
      h(`button.main${danger(verb)}`, { 'aria-disabled': `${busy}` }, verb))));
  dialog.replaceChildren();
  draw();
  dialog.showModal();
  dialog.querySelector('input')?.select();
}

const danger = (verb) => (verb.startsWith('Remove') ? '.danger' : '');
const button = (verb, question) => !session.ReadOnly && h(`button${danger(verb)}`, { onclick: () => confirm(verb, question) }, verb);
const names = (all) => all.slice(0, 8).map((one) => one.Name).join(', ') + (all.length > 8 ? ` and ${all.length - 8} more` : '');
const closing = (ports) => ports.length > 0 && `These ports close: ${ports.join(', ')}.`;

function replacing({ Mode, Desired, Parallelism, StartFirst }) {
  if (Mode.endsWith('job')) return ['The job runs again.'];
  if (!Desired) return ['The service has no tasks, so nothing is replaced now.'];
  const atOnce = !Parallelism || Parallelism >= Desired;
  return [
    `This replaces ${count(Desired, 'task')}${Desired === 1 ? '' : atOnce ? ', all at once' : `, ${Parallelism} at a time`}.`,
    StartFirst ? 'A new task starts before the old one stops.' : 'An old task stops before the new one starts.',
    atOnce && !StartFirst && h('b', 'The service does not answer in between.'),
  ];
}

function scaling({ Desired }, value) {
  if (!/^\d+$/.test(value)) return ['Enter a whole number.'];
  const more = value - Desired;
  if (!more) return [`It has ${count(Desired, 'task')} now.`];
  return [`This ${more > 0 ? 'starts' : 'stops'} ${count(Math.abs(more), 'task')}.`, more === -Desired && h('b', 'The service will not answer any more.')];
}

export function serviceActions(service) {
  const { id, Name, Mode, Desired, Image, Rollback, Ports } = service;
  const change = (action) => call('POST', `/services/${id}`, action);
  const rollBack = async () => {
    // After somebody else's rollback, this one would bring the bad version back.
    if (services.get(id)?.Rollback !== Rollback) throw new Error('The service has changed in the meantime. Cancel, and look again.');
    return change('RollBack');
  };
  return [
    Mode.startsWith('replicated') && button('Scale', {
      title: `Scale ${Name}`, field: { label: 'Tasks', type: 'number', min: 0, value: Desired },
      consequences: (value) => scaling(service, value),
      run: (value) => change({ Scale: Number(value) }), done: `Scaling ${Name}.`,
    }),
    button('Restart', {
      title: `Restart ${Name}?`, consequences: () => replacing(service),
      run: () => change('Restart'), done: `Restarting ${Name}.`,
    }),
    button('Update image', {
      title: `Update ${Name}`, field: { label: 'Image', value: imageName(Image) },
      consequences: (value) => [value === imageName(Image) && 'With the same name, tasks change only if the registry has another image for it.', ...replacing(service)],
      run: (value) => change({ Image: value }), done: `Updating ${Name}.`,
    }),
    Rollback && button('Roll back', {
      title: `Roll back ${Name}?`,
      consequences: () => ['This undoes the last change:', h('code', shortDigests(Rollback)), 'Tasks that do not have the earlier settings are replaced.'],
      run: rollBack, done: `Rolling back ${Name}.`,
    }),
    button('Remove', {
      title: `Remove ${Name}?`,
      consequences: () => [`This stops ${count(tasksOf(id).length, 'task')} and deletes the service with its logs.`, closing(Ports), VOLUMES],
      run: () => call('DELETE', `/services/${id}`), done: `Removed ${Name}.`, next: '#/services',
    }),
  ];
}

export function stackActions(name) {
  const consequences = () => {
    const own = sorted(services).filter((service) => service.Stack === name);
    const rest = 'Its networks go too, and the secrets and configs that no other service uses.';
    return [`This stops and deletes ${count(own.length, 'service')}: ${names(own)}.`, rest, closing(own.flatMap((one) => one.Ports)), VOLUMES];
  };
  const run = () => call('DELETE', `/stacks/${encodeURIComponent(name)}`);
  return button('Remove stack', { title: `Remove the stack ${name}?`, consequences, run, done: `Removed ${name}.` });
}

function draining({ id, State }) {
  const own = [...new Set(tasksOf(id).map((task) => services.get(task.Service)))];
  const onlyHere = own.filter((service) => tasksOf(service.id).every((task) => task.Node === id));
  const hasOthers = [...nodes.values()].some((node) => node.id !== id && nodeState(node) === 'ready');
  return [
    `This stops ${count(tasksOf(id).length, 'task')} here, and the node gets no new ones.`,
    hasOthers ? 'Replicas start again on other nodes that fit. Volumes do not move with them.' : h('b', 'No other node can take tasks.'),
    State === 'down' ? h('b', 'The node is down, so tasks with a volume here start elsewhere WITHOUT their data.') : 'Tasks with a volume here wait until the node is active again.',
    onlyHere.length > 0 && h('b', `These run only here and may be interrupted: ${names(onlyHere)}.`),
  ];
}

export function nodeActions(node) {
  const { id, Name, Availability, State } = node;
  const set = (availability) => () => call('POST', `/nodes/${id}`, availability);
  return [
    Availability !== 'active' && button('Activate', {
      title: `Activate ${Name}?`,
      consequences: () => ['The node gets tasks again: those of global services, those that wait, and new ones.', 'Running tasks move here only when their service is rebalanced.'],
      run: set('active'), done: `Activated ${Name}.`,
    }),
    Availability !== 'drain' && button('Drain', { title: `Drain ${Name}?`, consequences: () => draining(node), run: set('drain'), done: `Draining ${Name}.` }),
    State === 'down' && button('Remove', {
      title: `Remove ${Name}?`,
      consequences: () => ['The swarm forgets this node. Tasks with a volume here start elsewhere WITHOUT their data.', 'To come back, its host must leave the swarm and join again.'],
      run: () => call('DELETE', `/nodes/${id}`), done: `Removed ${Name}.`, next: '#/',
    }),
  ];
}
