// One service: its state and the reasons, its settings, releases, logs and events.

import { serviceActions } from '../actions.js';
import { resource } from '../api.js';
import { h } from '../dom.js';
import events from '../events.js';
import { age, imageName, sentence, timeUntil } from '../format.js';
import logs from '../logs.js';
import { badge, card, facts, gone, heading, needsAttention, problem, progress, stackLink, tabs, tone } from '../parts.js';
import { plots } from '../plots.js';
import { releaseList } from '../releases.js';
import { took } from '../services.js';
import { settingCards } from '../settings.js';
import { services, version } from '../swarm.js';
import { taskTable } from '../tasks.js';
import { explanation } from '../why.js';
import { routeCard, routesOf } from './routes.js';

// Details are also read again after this time, in case that has failed.
const REFRESH_MS = 15000;
const TABS = [['Overview', ''], ['Settings', '/settings'], ['Releases', '/releases'], ['Logs', '/logs'], ['Events', '/events']];

// `start` is like a view, whose description gets the service and its details, once they are read.
const framed = (start) => (id, life) => {
  const [body, details, inspect] = [start(id, life), resource(life), resource(life)];
  return () => {
    const own = services.get(id);
    if (!own) return gone('service');
    const { value, error } = details(`/overview/services/${id}`, `${own.Release} ${own.Desired} ${Math.floor(Date.now() / REFRESH_MS)}`);
    const update = ['updating', 'paused'].includes(own.State) && inspect(`/services/${id}`, `${own.Release} ${own.Reason}`).value?.UpdateStatus;
    return [
      heading(own.Name, [badge(own.State), own.Job && h('span.tag', 'job')], serviceActions(own, update?.Canary)),
      tabs('Service', TABS.map(([title, path]) => [title, `#/services/${id}${path}`])),
      problem(error),
      body(own, value),
    ];
  };
};

export const service = framed((id, life) => {
  const [why, history, tasks] = [resource(life), plots(`/services/${id}`, life), taskTable(id)];
  return (own, details) => {
    const { Job } = own;
    const limits = details?.Spec.TaskTemplate.Resources?.Limits ?? {};
    const atOnce = details?.Spec.Mode.ReplicatedJob?.MaxConcurrent ?? own.Desired;
    return [
      needsAttention(own) && trouble(own, why(`/why/${id}`, version)),
      facts({
        Tasks: `${own.Running} of ${own.Desired} ${Job ? 'complete' : 'running'}`,
        Schedule: Job?.Schedule,
        'Next run': Job?.NextAt && `in ${timeUntil(Job.NextAt)}`,
        'Last run': Job?.Run > 0 && `${age(Job.StartedAt)}, number ${Job.Run}`,
        Took: Job?.EndedAt && took(Job),
        Restarts: `${own.Restarts ?? 0}`,
        Mode: sentence(own.Mode),
        Release: own.Release,
        Image: h('span', { title: own.Image }, imageName(own.Image)),
        Ports: own.Ports.join(', '),
        Stack: own.Stack && stackLink(own.Stack),
      }),
      routeCard(routesOf([id])),
      tasks(),
      history({
        capacity: { word: 'limit', CPUs: (limits.NanoCPUs / 1e9) * atOnce, Memory: limits.MemoryBytes * atOnce },
        releases: details?.Releases ?? [],
      }),
    ];
  };
});

function trouble(own, { value, error }) {
  const reason = h(`div.notice.${tone(own.State)}`, h('p', sentence(own.Reason)), own.State === 'updating' && progress(own));
  // What users have changed is on the tab Releases.
  const chain = value?.Chain?.filter(({ By }) => By !== 'user');
  const explained = value && explanation({ ...value, Chain: chain?.length ? chain : undefined });
  return card(`Why it is ${own.State}`, null, h('div.body', reason, problem(error), explained));
}

export const serviceSettings = framed(() => (_, details) => details && settingCards(details.Settings));

export const serviceReleases = framed(() => {
  const list = releaseList();
  return (_, details) => details && list(details.Releases);
});

export const serviceLogs = framed((id, life) => logs(`/services/${id}`, life, () => !services.has(id)));

export const serviceEvents = framed((id, life) => {
  let list;
  return ({ Name }) => (list ??= events(life, ({ Service }) => Service === Name))();
});
