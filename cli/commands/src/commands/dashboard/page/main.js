// Lets the browser in, chooses the view for the address, and draws the page.
//
// A view is a function of an id and a life (see api.js). It is called once, and returns the function that describes it.

import { enter, may, resource, session } from './api.js';
import { h, patch, redraw } from './dom.js';
import { empty, gone, heading, problem } from './parts.js';
import { nodes, routes, swarmName, version, watch } from './swarm.js';
import deploy from './views/deploy.js';
import disks from './views/disks.js';
import { allEvents, wholeTimeline } from './views/events.js';
import node from './views/node.js';
import overview from './views/overview.js';
import { resources } from './views/resources.js';
import allRoutes from './views/routes.js';
import { service, serviceEvents, serviceLogs, serviceReleases, serviceSettings } from './views/service.js';
import services from './views/services.js';
import shell from './views/shell.js';
import { stack, stackEvents, stackFile, stackLogs, stackRevisions, stackTimeline } from './views/stack.js';
import task from './views/task.js';

// Each address, the entry of the menu that it belongs to, and its view. An entry leads to its first address.
// `*` stands for an id, and `+` for a name.
const ROUTES = [
  ['', 'Overview', overview],
  ['nodes/*', 'Overview', node],
  ['services', 'Services', services],
  ['services/*', 'Services', service],
  ['services/*/settings', 'Services', serviceSettings],
  ['services/*/releases', 'Services', serviceReleases],
  ['services/*/logs', 'Services', serviceLogs],
  ['services/*/events', 'Services', serviceEvents],
  ['stacks/+', 'Services', stack],
  ['stacks/+/timeline', 'Services', stackTimeline],
  ['stacks/+/revisions', 'Services', stackRevisions],
  ['stacks/+/file', 'Services', stackFile],
  ['stacks/+/logs', 'Services', stackLogs],
  ['stacks/+/events', 'Services', stackEvents],
  ['tasks/*', 'Services', task],
  ['tasks/*/shell', 'Services', shell],
  ['routes', 'Routes', allRoutes],
  ['volumes', 'Resources', resources('Volumes')],
  ['secrets', 'Resources', resources('Secrets')],
  ['configs', 'Resources', resources('Configs')],
  ['networks', 'Resources', resources('Networks')],
  ['disks', 'Resources', disks],
  ['events', 'Events', allEvents],
  ['timeline', 'Events', wholeTimeline],
  ['deploy', 'Deploy', deploy],
];

const main = document.querySelector('main');
let [view, section, viewLife, watchLife, connection, givenName] = [];

async function navigate(event) {
  const code = location.hash.match(/^#code=(.*)/)?.[1];
  if (code) {
    history.replaceState(null, '', '#/');
    watchLife?.abort();
    await enter(code);
  }
  if (code || !connection) {
    watchLife = new AbortController();
    connection = watch(watchLife.signal);
    givenName = resource(watchLife.signal);
  }
  const match = ([pattern]) => location.hash.slice(2).match(`^${pattern.replace('+', '([^/]+)').replace('*', '(\\w+)')}$`);
  const route = ROUTES.find(match);
  viewLife?.abort();
  viewLife = new AbortController();
  [section, view] = route ? [route[1], route[2](match(route)[1], viewLife.signal)] : ['', () => gone('page')];
  document.querySelector('dialog').close();
  main.replaceChildren();
  draw();
  scrollTo(0, 0);
  if (event) main.focus({ preventScroll: true });
}

function draw() {
  if (!view) return;
  patch(document.querySelector('header'), header());
  patch(main, session.refused ? outside() : [problem(trouble()), version ? view() : !connection.error && empty('Loading…')]);
  const title = [main.querySelector('h1')?.textContent, name(), 'Skep'].filter(Boolean).join(' · ');
  if (document.title !== title) document.title = title;
}

// The user's own name for the swarm, or else the daemon's.
function name() {
  if (!version || session.refused) return '';
  const { value } = givenName('/name');
  return value === null ? swarmName && `${swarmName}’s swarm` : value;
}

function header() {
  const entries = ROUTES.filter(([path, entry], at) => entry !== ROUTES[at - 1]?.[1] && (path !== 'deploy' || may('deploy')) && (path !== 'routes' || routes.size > 0));
  const entry = ([path, title]) => h('a', { key: path, href: `#/${path}`, 'aria-current': title === section && 'page' }, title);
  const state = connection.error ? h('span.badge.bad', 'not live') : version > 0 && h('span.badge.good', 'live');
  return [
    h('a.brand', { href: '#/' }, h('img', { src: 'icon.svg', alt: '' }), 'Skep', name() && h('span.swarm.cut', { title: name() }, name())),
    !session.refused && [h('nav', { 'aria-label': 'Main' }, entries.map(entry)), h('div.tools', !may('operate') && h('span.tag', 'read-only'), state)],
  ];
}

function trouble() {
  if (connection.error) return `What you see may be out of date. ${connection.error}`;
  const hasLeader = !version || [...nodes.values()].some(({ Role }) => Role === 'leader');
  return !hasLeader && 'The swarm has no leader. Tasks keep running, but nothing can be changed, and what you see may be out of date.';
}

function outside() {
  const advice = ['Open the newest address that ', h('code', 'skep dashboard'), ' has printed in its terminal.'];
  return [heading('Not let in'), h('div.card', empty(session.refused, h('br'), advice))];
}

addEventListener('draw', draw);
addEventListener('hashchange', navigate);
// Ages and plots change with time alone.
setInterval(redraw, 5000);
navigate();
