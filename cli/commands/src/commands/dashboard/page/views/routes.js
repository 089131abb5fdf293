// The routes of the swarm, with their requests of the last minute.

import { routeAction } from '../actions.js';
import { h } from '../dom.js';
import { natural, sentence } from '../format.js';
import { badge, card, empty, heading, paging, table } from '../parts.js';
import { routes } from '../swarm.js';

const figure = (route, text) => (route.LatencyP95 == null ? '–' : text());
const COLUMNS = [
  ['URL', '', ({ URL, Reason }) => [h('a', { href: URL, target: '_blank', rel: 'noreferrer' }, URL), Reason && h('p.muted', sentence(Reason))]],
  ['Service', '.wide.time', ({ Service, ServiceID }) => h('a', { href: `#/services/${ServiceID}` }, Service)],
  ['Requests/s', '.number', (route) => figure(route, () => route.RequestsPerSecond.toFixed(1))],
  ['Errors', '.number', (route) => figure(route, () => `${route.ErrorPercent.toFixed(1)}%`)],
  ['p95', '.wide.number', (route) => figure(route, () => `${route.LatencyP95} ms`)],
  ['Certificate until', '.wide.time', ({ ExpiresAt }) => ExpiresAt.slice(0, 10) || '–'],
  ['State', '.act', (route) => h('div.tools', badge(route.State), routeAction(route))],
];

const sorted = () => [...routes.values()].sort((one, other) => natural(one.URL, other.URL));

export const routesOf = (ids) => sorted().filter(({ ServiceID }) => ids.includes(ServiceID));
export const routeCard = (own) => own.length > 0 && card('Routes', h('span.muted', 'requests in the last minute'), table(COLUMNS, own));

export default function allRoutes() {
  const page = paging(100);
  return () => [
    heading('Routes', h('span.muted', 'requests of all nodes in the last minute')),
    h('div.card', routes.size ? page(sorted(), (rows) => table(COLUMNS, rows)) : empty('No service has a route.')),
  ];
}
