// The buttons that change the swarm. Each first says what will happen, which it learns from the managers' dry run.

import { call, carryOut, may, roleToChange } from './api.js';
import { confirm, warning } from './dialog.js';
import { h, redraw } from './dom.js';
import { count, imageName, sentence } from './format.js';
import { dangers, stepList } from './plan.js';
import { changeList } from './settings.js';
import { connections, nodes, services } from './swarm.js';

// A plan is asked for when the user has stopped typing for so long.
const TYPING_MS = 400;

// `question` may be a function, which is called when the button is clicked.
function button(role, verb, question) {
  const dangerous = verb.startsWith('Remove');
  const onclick = () => confirm(verb, { dangerous, ...(typeof question === 'function' ? question() : question) });
  return may(role) && h(dangerous ? 'button.danger' : 'button', { onclick }, verb);
}

function describe({ Steps, Warnings }) {
  const steps = (Steps ?? []).filter(({ Action }) => Action !== 'keep');
  return [
    dangers(steps) > 0 && warning(`This has ${count(dangers(steps), 'dangerous change')}.`),
    steps.length ? stepList(steps) : 'This changes nothing.',
    ...(Warnings ?? []).map(sentence),
  ];
}

// The part of a question that shows a dry run. `plan` and `run` get the value of the field, and `run` also the plan that was shown.
// It is planned again when that value or the result of `stamp` changes, and after a failure.
function planned(plan, run, { stamp = () => '', show = describe } = {}) {
  let state = {};
  const load = (own, value) => state === own && plan(value)
    .then((answer) => (own.plan = answer), ({ message }) => Object.assign(own, { error: sentence(message), connections }))
    .then(redraw);
  return {
    consequences(value) {
      const key = `${stamp()} ${value}`;
      const isOutageOver = state.error && state.connections !== connections;
      if (state.key !== key || isOutageOver) setTimeout(load, state.key ? TYPING_MS : 0, (state = { key }), value);
      return state.plan ? show(state.plan) : [state.error ?? 'Planning…'];
    },
    isRefused: () => Boolean(!state.plan && state.error),
    async run(value) {
      if (!state.plan) throw new Error(state.error ?? 'Wait for the plan.');
      await run(value, state.plan).catch((failure) => {
        state = {};
        throw failure;
      });
    },
  };
}

// The same for one call, whose dry run is below /plan.
const plannedCall = (method, path, body = () => undefined, stamp = undefined) => planned(
  (value) => call(method, `/plan${path}`, body(value)),
  (value, plan) => carryOut(plan, method, path, body(value)),
  { stamp },
);

function rollingBack({ id, Name }) {
  const path = `/services/${id}`;
  const release = async () => (await call('GET', `/overview${path}`)).Releases.at(-1)?.Version;
  const plan = async () => ({ from: await release(), ...(await call('POST', `/plan${path}`, 'RollBack')) });
  const run = async (_, shown) => {
    // After somebody else's rollback, this one would bring the bad release back.
    if (shown.from !== (await release())) throw new Error('The service has changed in the meantime. Check the new plan.');
    return carryOut(shown, 'POST', path, 'RollBack');
  };
  return { title: `Roll back ${Name}?`, ...planned(plan, run), done: `Rolling back ${Name}.` };
}

export function serviceActions(service, hasCanary) {
  const { id, Name, Mode, Desired, Image, Rollback, Job } = service;
  const path = `/services/${id}`;
  return [
    Mode.startsWith('replicated') && button('operate', 'Scale', () => ({
      title: `Scale ${Name}`, field: { label: 'Tasks', type: 'number', min: 0, value: Desired },
      ...plannedCall('POST', path, (value) => ({ Scale: Number(value) })), done: `Scaling ${Name}.`,
    })),
    Job && button('operate', 'Run again', {
      title: `Run ${Name} again?`, consequences: () => ['This starts a run of the job.'],
      run: () => call('POST', path, Job.Schedule ? 'Run' : 'Restart'), done: `Running ${Name}.`,
    }),
    !Job && button('operate', 'Restart', () => ({ title: `Restart ${Name}?`, ...plannedCall('POST', path, () => 'Restart'), done: `Restarting ${Name}.` })),
    button(roleToChange(service), 'Update image', () => ({
      title: `Update ${Name}`, field: { label: 'Image', value: imageName(Image) },
      ...plannedCall('POST', path, (value) => ({ Image: value })), done: `Updating ${Name}.`,
    })),
    hasCanary && button('operate', 'Promote', {
      title: `Promote the canary of ${Name}?`,
      consequences: () => ['This ends the trial, and updates all tasks to the new version.', sentence(services.get(id)?.Cause ?? '')],
      run: () => call('POST', path, 'Promote'), done: `Promoting the canary of ${Name}.`,
    }),
    Rollback && button(hasCanary ? 'operate' : roleToChange(service), 'Roll back', () => rollingBack(service)),
    button(roleToChange(service), 'Remove', () => ({ title: `Remove ${Name}?`, ...plannedCall('DELETE', path), done: `Removed ${Name}.`, next: '#/services' })),
  ];
}

function rollingBackStack(name) {
  const path = `/stacks/${encodeURIComponent(name)}/rollback`;
  const show = (plan) => [`This returns from revision ${plan.BaseRevision} to revision ${plan.Restores}.`, ...describe(plan), 'It undoes no migration, and changes no data in volumes.'];
  // The daemon refuses it if the stack has changed since the plan.
  const run = (_, plan) => carryOut(plan, 'POST', path, { Revision: plan.Restores, IfRevision: plan.BaseRevision });
  return { title: `Roll back the stack ${name}?`, ...planned(() => call('POST', path, { DryRun: true }), run, { show }), done: `Rolling back ${name}.` };
}

function restartingStack(name) {
  // After a failure, the next click goes on with the services that are left.
  const restarted = new Set();
  const plan = async () => {
    const all = await call('GET', `/stacks/${encodeURIComponent(name)}/restarted`);
    const ids = all.filter((id) => !restarted.has(id));
    const plans = await Promise.all(ids.map((id) => call('POST', `/plan/services/${id}`, 'Restart')));
    return { ids, Steps: plans.flatMap(({ Steps }) => Steps) };
  };
  const run = async (_, { ids }) => {
    for (const id of ids) await call('POST', `/services/${id}`, 'Restart').then(() => restarted.add(id));
  };
  return { title: `Restart the stack ${name}?`, ...planned(plan, run), done: `Restarting ${name}.` };
}

export function stackActions(name, hasEarlierRevision) {
  const path = `/stacks/${encodeURIComponent(name)}`;
  return [
    button('operate', 'Restart', () => restartingStack(name)),
    hasEarlierRevision && button('deploy', 'Roll back', () => rollingBackStack(name)),
    button('deploy', 'Remove stack', () => ({ title: `Remove the stack ${name}?`, ...plannedCall('DELETE', path), done: `Removed ${name}.`, next: '#/services' })),
  ];
}

export function routeAction({ URL, State, Service }) {
  const change = (verb) => () => call('POST', `/routes/${verb}?route=${encodeURIComponent(URL)}`, {});
  if (State === 'paused') {
    return button('operate', 'Resume', { title: `Resume ${URL}?`, consequences: () => ['Its requests are served again.'], run: change('resume'), done: `Resumed ${URL}.` });
  }
  const consequences = () => [
    warning('Its clients get the maintenance page, with status 503, until you resume it.'),
    `That outlasts deployments. The tasks of ${Service} keep running, and routes with longer paths go on.`,
  ];
  return button('operate', 'Pause', { title: `Pause ${URL}?`, consequences, run: change('pause'), done: `Paused ${URL}.` });
}

export function backupAction({ Name, Node, Hostname }) {
  const findTarget = async () => {
    const targets = await call('GET', '/backups/targets');
    if (!targets.length) throw new Error('The swarm has no backup target. Add one with “skep backup target add”.');
    if (targets.every(({ Paused }) => Paused)) throw new Error('All backup targets are paused. Resume one with “skep backup target resume”.');
    return targets;
  };
  const show = () => [
    `This saves a snapshot of the volume on ${Hostname} to its backup target, together with the scheduled volumes that are mounted with it.`,
    'Tasks keep running. If the volume has a command to run before a backup, it runs first.',
    'The backup stays until you remove it with “skep backup rm”.',
  ];
  const run = () => call('POST', `/swarm/volumes/${encodeURIComponent(Name)}/backup`, { From: Node });
  return button('admin', 'Back up', () => ({ title: `Back up ${Name}?`, ...planned(findTarget, run, { show }), done: `Backing up ${Name}.` }));
}

export function nodeActions(node) {
  const { id, Name, Availability, State } = node;
  return [
    Availability !== 'active' && button('admin', 'Activate', {
      title: `Activate ${Name}?`,
      consequences: () => ['The node gets tasks again: those of global services, those that wait, and new ones.', 'Running tasks move here only when their service is rebalanced.'],
      run: () => call('POST', `/nodes/${id}`, 'active'), done: `Activated ${Name}.`,
    }),
    Availability !== 'drain' && button('admin', 'Drain', () => ({
      title: `Drain ${Name}?`, ...plannedCall('POST', `/nodes/${id}/drain`, () => ({}), () => nodes.get(id)?.State), done: `Draining ${Name}.`,
    })),
    State === 'down' && button('admin', 'Remove', () => ({ title: `Remove ${Name}?`, ...plannedCall('DELETE', `/nodes/${id}`), done: `Removed ${Name}.`, next: '#/' })),
  ];
}
