// All services, by stack.

import { may } from '../api.js';
import { h } from '../dom.js';
import { imageName, natural } from '../format.js';
import { card, empty, filter, heading, paging, stackBadge, stackLink } from '../parts.js';
import { serviceTables } from '../services.js';
import { services, sorted, stackServices } from '../swarm.js';

export default function list() {
  const [search, page] = [filter('Find a service or image'), paging(200)];
  return () => {
    const shown = sorted(services).filter((one) => search.fits(one.Name, one.Stack, imageName(one.Image), one.State));
    shown.sort((one, other) => !one.Stack - !other.Stack || natural(one.Stack, other.Stack));
    const none = services.size ? 'No service matches.' : ['There are no services yet. ', may('deploy') && h('a', { href: '#/deploy' }, 'Deploy a stack')];
    return [heading('Services', null, services.size > 0 && search.field), shown.length ? page(shown, stacks) : h('div.card', empty(none))];
  };
}

function stacks(all) {
  const stack = (name) => card(name ? stackLink(name) : 'Without a stack', name && stackBadge(stackServices(name)), serviceTables(all.filter((one) => one.Stack === name)));
  return [...new Set(all.map((one) => one.Stack))].map((name) => ({ ...stack(name), key: name }));
}
