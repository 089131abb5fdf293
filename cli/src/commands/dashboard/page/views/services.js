// All services, by stack.

import { stackActions } from '../actions.js';
import { session } from '../api.js';
import { h } from '../dom.js';
import { imageName, memory, natural, percent } from '../format.js';
import { badge, card, empty, filter, heading, link, paging, reason, table } from '../parts.js';
import { serviceLoad, services, sorted } from '../swarm.js';

const note = (one) => one.State !== 'ok' && h('p.muted.reason', reason(one));

const COLUMNS = [
  ['Service', '', (one) => [link('services', one), note(one)]],
  ['State', '.state', (one) => badge(one.State)],
  ['Tasks', '.number', (one) => `${one.Running}/${one.Desired}`],
  ['Image', '.wide.image', (one) => imageName(one.Image)],
  ['Ports', '.wide.time', (one) => h('span.reason', one.Ports.join(', ') || '–')],
  ['CPU', '.wide.number', (one) => percent(serviceLoad(one, 'Cpu'))],
  ['Memory', '.wide.number', (one) => memory(serviceLoad(one, 'Memory'))],
];

export default function list() {
  const [search, page] = [filter('Find a service or image'), paging(200)];
  return () => {
    const shown = sorted(services).filter((one) => search.fits(one.Name, one.Stack, imageName(one.Image), one.State));
    shown.sort((one, other) => !one.Stack - !other.Stack || natural(one.Stack, other.Stack));
    const none = services.size ? 'No service fits.' : ['There are no services yet. ', !session.ReadOnly && h('a', { href: '#/deploy' }, 'Deploy a stack')];
    return [heading('Services', null, services.size > 0 && search.field), shown.length ? page(shown, stacks) : h('div.card', empty(none))];
  };
}

function stacks(all) {
  const stack = (name) => card(name || 'Without a stack', name && stackActions(name), table(COLUMNS, all.filter((one) => one.Stack === name)));
  return [...new Set(all.map((one) => one.Stack))].map((name) => ({ ...stack(name), key: name }));
}
