// The buttons that change the swarm. Each first says what will happen.

import { call, session } from './api.js';
import { confirm, warning } from './dialog.js';
import { h, redraw } from './dom.js';
import { count, imageName, sentence } from './format.js';
import { dangers, stepList } from './plan.js';
import { changeList } from './settings.js';
import { nodes, nodeState, services, stackServices, taskName, tasksOf } from './swarm.js';

const VOLUMES = 'Named volumes stay; anonymous ones are deleted. This cannot be undone.';

// `question` may be a function, which is called when the button is clicked.
function button(verb, question) {
  const dangerous = verb.startsWith('Remove');
  const onclick = () => confirm(verb, { dangerous, ...(typeof question === 'function' ? question() : question) });
  return !session.ReadOnly && h(dangerous ? 'button.danger' : 'button', { onclick }, verb);
}

const names = (all) => all.slice(0, 8).map((one) => one.Name).join(', ') + (all.length > 8 ? ` and ${all.length - 8} more` : '');
const closing = (ports) => ports.length > 0 && `These ports close: ${ports.join(', ')}.`;

const isAtOnce = ({ Parallelism, Desired }) => !Parallelism || Parallelism >= Desired;

function replacing({ Mode, Desired, Parallelism, StartFirst }) {
  if (Mode.endsWith('job')) return ['The job runs again.'];
  if (!Desired) return ['The service has no tasks, so nothing is replaced now.'];
  const atOnce = isAtOnce({ Parallelism, Desired });
  return [
    `This replaces ${count(Desired, 'task')}${Desired === 1 ? '' : atOnce ? ', all at once' : `, ${Parallelism} at a time`}.`,
    StartFirst ? 'A new task starts before the old one stops.' : 'An old task stops before the new one starts.',
    atOnce && !StartFirst && warning('The service does not answer in between.'),
  ];
}

function scaling({ id, Desired }) {
  let hasVolume = false;
  // Without the answer, the dialog only lacks this warning.
  call('GET', `/overview/services/${id}`).then(({ Spec }) => {
    hasVolume = Spec.TaskTemplate.ContainerSpec.Mounts?.some(({ Type, Source }) => Type === 'volume' && Source);
    redraw();
  }, () => {});
  return (value) => {
    if (!/^\d+$/.test(value)) return ['Enter a whole number.'];
    const more = value - Desired;
    if (!more) return [`It has ${count(Desired, 'task')} now.`];
    return [
      `This ${more > 0 ? 'starts' : 'stops'} ${count(Math.abs(more), 'task')}.`,
      more === -Desired && warning('The service will no longer answer.'),
      more > 0 && value > 1 && hasVolume && warning('Local volumes are not replicated: a new task on another node gets a separate, empty one.'),
    ];
  };
}

function rollingBack({ id, Name }) {
  const read = () => call('GET', `/overview/services/${id}`);
  let shown = ['Comparing…'];
  const seen = read().then((details) => {
    const found = details.RollbackChanges;
    shown = [found[0]?.Danger && warning(found[0].Danger), 'This undoes the last change:', changeList(found), 'Tasks that do not have the earlier settings are replaced.'];
    return details;
  });
  seen.catch(({ message }) => (shown = [message])).then(redraw);
  const run = async () => {
    // After somebody else's rollback, this one would bring the bad release back.
    const [before, now] = (await Promise.all([seen, read()])).map(({ Releases }) => Releases.at(-1)?.Version);
    if (before !== now) throw new Error('The service has changed in the meantime. Cancel, and look again.');
    return call('POST', `/services/${id}`, 'RollBack');
  };
  return { title: `Roll back ${Name}?`, consequences: () => shown, run, done: `Rolling back ${Name}.` };
}

export function serviceActions(service) {
  const { id, Name, Mode, Desired, Image, Rollback, Ports, Job } = service;
  const change = (action) => call('POST', `/services/${id}`, action);
  return [
    Mode.startsWith('replicated') && button('Scale', () => ({
      title: `Scale ${Name}`, field: { label: 'Tasks', type: 'number', min: 0, value: Desired },
      consequences: scaling(service),
      run: (value) => change({ Scale: Number(value) }), done: `Scaling ${Name}.`,
    })),
    button(Job ? 'Run again' : 'Restart', {
      title: Job ? `Run ${Name} again?` : `Restart ${Name}?`, consequences: () => replacing(service),
      run: () => change(Job?.Schedule ? 'Run' : 'Restart'), done: `${Job ? 'Running' : 'Restarting'} ${Name}.`,
    }),
    button('Update image', {
      title: `Update ${Name}`, field: { label: 'Image', value: imageName(Image) },
      consequences: (value) => [value === imageName(Image) && 'With the same name, tasks change only if the registry has another image for it.', ...replacing(service)],
      run: (value) => change({ Image: value }), done: `Updating ${Name}.`,
    }),
    Rollback && button('Roll back', () => rollingBack(service)),
    button('Remove', {
      title: `Remove ${Name}?`,
      consequences: () => [`This stops ${count(tasksOf(id).length, 'task')} and deletes the service with its logs.`, closing(Ports), VOLUMES],
      run: () => call('DELETE', `/services/${id}`), done: `Removed ${Name}.`, next: '#/services',
    }),
  ];
}

function rollingBackStack(name) {
  const path = `/stacks/${encodeURIComponent(name)}/rollback`;
  let shown = ['Comparing…'];
  const planned = call('POST', path, { DryRun: true }).then((plan) => {
    const steps = plan.Steps.filter(({ Action }) => Action !== 'keep');
    shown = [
      dangers(steps) > 0 && warning(`This has ${count(dangers(steps), 'dangerous change')}.`),
      steps.length ? `This returns from revision ${plan.BaseRevision} to revision ${plan.Restores}:` : `The stack already matches revision ${plan.Restores}.`,
      steps.length > 0 && stepList(steps),
      ...plan.Warnings.map(sentence),
      'It undoes no migration, and changes no data in volumes.',
    ];
    return plan;
  });
  planned.catch(({ message }) => (shown = [sentence(message)])).then(redraw);
  // The daemon refuses it if the stack has changed since the plan.
  const run = () => planned.then(({ Restores, BaseRevision }) => call('POST', path, { Revision: Restores, IfRevision: BaseRevision }));
  return { title: `Roll back the stack ${name}?`, consequences: () => shown, run, done: `Rolling back ${name}.` };
}

function restartingStack(name) {
  // After a failure, the next click goes on with the services that are left.
  const restarted = new Set();
  const left = () => stackServices(name).filter(({ id, Job, Desired }) => !Job && Desired > 0 && !restarted.has(id));
  const consequences = () => {
    const [all, interrupted] = [left(), left().filter((one) => isAtOnce(one) && !one.StartFirst)];
    if (!all.length) return ['No service of the stack runs, so nothing is restarted.'];
    return [
      `This replaces the tasks of ${count(all.length, 'service')}, each by its own update settings: ${names(all)}. Jobs do not run again.`,
      interrupted.length > 0 && warning(`These do not answer in between: ${names(interrupted)}.`),
    ];
  };
  const run = async () => {
    for (const { id } of left()) await call('POST', `/services/${id}`, 'Restart').then(() => restarted.add(id));
  };
  return { title: `Restart the stack ${name}?`, consequences, run, done: `Restarting ${name}.` };
}

export function stackActions(name) {
  const consequences = () => {
    const own = stackServices(name);
    const rest = 'Its networks go too, and the secrets and configs that no other service uses.';
    return [`This stops and deletes ${count(own.length, 'service')}: ${names(own)}.`, rest, closing(own.flatMap((one) => one.Ports)), VOLUMES];
  };
  const run = () => call('DELETE', `/stacks/${encodeURIComponent(name)}`);
  return [
    button('Restart', () => restartingStack(name)),
    button('Roll back', () => rollingBackStack(name)),
    button('Remove stack', { title: `Remove the stack ${name}?`, consequences, run, done: `Removed ${name}.`, next: '#/services' }),
  ];
}

export function routeAction({ URL, State, Service }) {
  const change = (verb) => () => call('POST', `/routes/${verb}?route=${encodeURIComponent(URL)}`, {});
  if (State === 'paused') {
    return button('Resume', { title: `Resume ${URL}?`, consequences: () => ['Its requests are served again.'], run: change('resume'), done: `Resumed ${URL}.` });
  }
  const consequences = () => [
    warning('Its clients get the maintenance page, with status 503, until you resume it.'),
    `That outlasts deployments. The tasks of ${Service} keep running, and routes with longer paths go on.`,
  ];
  return button('Pause', { title: `Pause ${URL}?`, consequences, run: change('pause'), done: `Paused ${URL}.` });
}

export function backupAction({ Name, Node, Hostname }) {
  const consequences = () => [
    `This saves a snapshot of the volume on ${Hostname} to its backup target, together with the scheduled volumes that are mounted with it.`,
    'Tasks keep running. If the volume has a command to run before a backup, it runs first.',
    'The backup stays until you remove it with “skep backup rm”.',
  ];
  const run = () => call('POST', `/swarm/volumes/${encodeURIComponent(Name)}/backup`, { From: Node });
  return button('Back up', { title: `Back up ${Name}?`, consequences, run, done: `Backing up ${Name}.` });
}

// What becomes of the slots whose data is on a node: they move with it, unless the swarm gives the node up.
function withData(volumes, givenUp) {
  if (!volumes) return ['The volumes on this node are not known yet.'];
  return volumes.filter(({ Slots }) => Slots.length).map(({ Name, Slots, Hostname, Protection }) => {
    const [who, s] = [Slots.join(', '), Slots.length > 1 ? '' : 's'];
    const isSaved = Protection?.Copies.some(({ Time }) => Time) || (Protection?.Schedule && Protection.Backup.LastSuccess);
    const without = isSaved ? `what was written to volume ${Name} since its last copy or backup` : `the data in volume ${Name}`;
    return warning(givenUp
      ? `${who} start${s} on another node without ${without}.`
      : `${who} move${s} with volume ${Name}, and restart${s}. If no other node fits, ${who} stop${s} and stay${s} down until ${Hostname} is active again.`);
  });
}

function draining({ id, State }, volumes) {
  const live = tasksOf(id).filter((task) => !['complete', 'failed', 'rejected'].includes(task.State));
  const bound = (volumes ?? []).flatMap(({ Slots }) => Slots);
  const moving = live.filter((task) => task.Slot && !bound.includes(taskName(task.id)));
  const onlyHere = [...new Set(moving.map((task) => services.get(task.Service)))].filter((one) => tasksOf(one.id).every((task) => task.Node === id));
  const hasOthers = [...nodes.values()].some((node) => node.id !== id && nodeState(node) === 'ready');
  return [
    ...withData(volumes, State === 'down'),
    State === 'down' ? 'The node is down, so its other tasks have already been replaced.' : `This stops ${count(live.length, 'task')} here, and the node gets no new ones.`,
    State !== 'down' && moving.length > 0 && (hasOthers ? `${moving.length} of them can start again on other nodes that fit.` : warning('No other node can take tasks.')),
    State !== 'down' && hasOthers && onlyHere.length > 0 && `These run only here, and are interrupted meanwhile: ${names(onlyHere)}.`,
  ];
}

// `volumes` gives those on the node, once they are read.
export function nodeActions(node, volumes) {
  const { id, Name, Availability, State } = node;
  const set = (availability) => () => call('POST', `/nodes/${id}`, availability);
  return [
    Availability !== 'active' && button('Activate', {
      title: `Activate ${Name}?`,
      consequences: () => ['The node gets tasks again: those of global services, those that wait, and new ones.', 'Running tasks move here only when their service is rebalanced.'],
      run: set('active'), done: `Activated ${Name}.`,
    }),
    Availability !== 'drain' && button('Drain', { title: `Drain ${Name}?`, consequences: () => draining(nodes.get(id) ?? node, volumes()), run: set('drain'), done: `Draining ${Name}.` }),
    State === 'down' && button('Remove', {
      title: `Remove ${Name}?`,
      consequences: () => [...withData(volumes(), true), 'The swarm forgets this node. To come back, its host must leave the swarm and join again.'],
      run: () => call('DELETE', `/nodes/${id}`), done: `Removed ${Name}.`, next: '#/',
    }),
  ];
}
