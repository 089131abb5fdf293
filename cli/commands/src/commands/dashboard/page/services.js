// The tables of services and of jobs.

import { h } from './dom.js';
import { age, bytes, cpus, duration, imageName, timeUntil } from './format.js';
import { badge, link, needsAttention, reason, restarts, table } from './parts.js';
import { serviceLoad } from './swarm.js';

const name = (one) => [link('services', one), needsAttention(one) && h('p.muted.reason', reason(one))];
const STATE = ['State', '.state', (one) => badge(one.State)];
const RESTARTS = ['Restarts', '.wide.number', (one) => restarts(one.Restarts)];
const IMAGE = ['Image', '.wide.image', (one) => imageName(one.Image)];

export const took = ({ StartedAt, EndedAt }) => duration(Math.max(1, Math.round((EndedAt ?? Date.now() / 1000) - StartedAt)));

const SERVICES = [
  ['Service', '', name],
  STATE,
  ['Tasks', '.number', (one) => `${one.Running}/${one.Desired}`],
  RESTARTS,
  IMAGE,
  ['Ports', '.wide.time', (one) => h('span.reason', one.Ports.join(', ') || '–')],
  ['CPUs', '.wide.number', (one) => cpus(serviceLoad(one, 'Cpu'))],
  ['Memory', '.wide.number', (one) => bytes(serviceLoad(one, 'Memory'))],
];
const lastRun = ({ Job }) => (Job.Run ? age(Job.StartedAt) : 'none');
const JOBS = [
  ['Job', '', (one) => [name(one), h('p.muted.narrow', `Last run: ${lastRun(one)}`)]],
  STATE,
  ['Done', '.number', (one) => `${one.Running}/${one.Desired}`],
  RESTARTS,
  IMAGE,
  ['Last run', '.wide.time', lastRun],
  ['Next run', '.wide.time', ({ Job }) => (Job.NextAt ? `in ${timeUntil(Job.NextAt)}` : '–')],
  ['Runs', '.wide.number', (one) => one.Job.Run],
  ['Took', '.wide.number', (one) => (one.Job.EndedAt ? took(one.Job) : '–')],
];

export function serviceTables(all) {
  const [jobs, others] = [all.filter((one) => one.Job), all.filter((one) => !one.Job)];
  return [others.length > 0 && table(SERVICES, others), jobs.length > 0 && table(JOBS, jobs)];
}
