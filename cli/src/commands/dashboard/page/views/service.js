// One service: its state and the reasons, or its logs.

import { serviceActions } from '../actions.js';
import { resource } from '../api.js';
import { h } from '../dom.js';
import { imageName, sentence } from '../format.js';
import { badge, card, facts, gone, heading, problem, progress, tone } from '../parts.js';
import { plots } from '../plots.js';
import { services, version } from '../swarm.js';
import { taskTable } from '../tasks.js';
import { explanation } from '../why.js';
import logs from './logs.js';

export function service(id, life) {
  const [why, history, tasks] = [resource(life), plots(`/services/${id}`, life), taskTable(id)];
  return framed(id, (own) => {
    const { value, error } = why(`/why/${id}`, version);
    const explained = [problem(error), value && explanation(value)];
    const reason = h(`div.notice.${tone(own.State)}`, h('p', sentence(own.Reason)), own.State === 'updating' && progress(own));
    return [
      own.State !== 'ok' && card(`Why it is ${own.State}`, null, h('div.body', reason, explained)),
      facts({
        Tasks: `${own.Running} of ${own.Desired} ${own.Mode.endsWith('job') ? 'complete' : 'running'}`,
        Mode: sentence(own.Mode),
        Image: h('span', { title: own.Image }, imageName(own.Image)),
        Ports: own.Ports.join(', '),
        Stack: own.Stack,
      }),
      tasks(),
      history(),
      own.State === 'ok' && card('What has happened', null, h('div.body', explained)),
    ];
  });
}

export const serviceLogs = (id, life) => framed(id, logs(`/services/${id}`, life, () => !services.has(id)));

const framed = (id, body) => () => {
  const own = services.get(id);
  if (!own) return gone('service');
  const tab = (name, href) => h('a', { href, 'aria-current': location.hash === href && 'page' }, name);
  return [
    heading(own.Name, badge(own.State), serviceActions(own)),
    h('nav.tabs', { 'aria-label': 'Service' }, tab('Overview', `#/services/${id}`), tab('Logs', `#/services/${id}/logs`)),
    body(own),
  ];
};
