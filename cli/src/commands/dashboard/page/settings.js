// Shows the settings of a service, and changes to them.

import { changing, h } from './dom.js';
import { card } from './parts.js';
import { settings } from './spec.js';

// The first group that matches has the setting.
const GROUPS = [
  ['Environment', /^environment/],
  ['Network', /^(networks|ports|endpoint_mode|dns|extra_hosts|hostname)/],
  ['Storage and secrets', /^(volumes|secrets|configs)/],
  ['Health and restarts', /^(healthcheck|restart_policy|stop_|depends_on)/],
  ['Scheduling', /^(mode|replicas|max_concurrent|placement|platforms|resources)/],
  ['Rollouts', /^(update_config|rollback_config)/],
  ['Labels', /labels$/],
  ['Container', /./],
];

// Variables often hold passwords, so a page that others may see over a shoulder begins without their values.
export let revealed = false;
export const revealButton = () => h('button', { type: 'button', onclick: changing(() => (revealed = !revealed)) }, revealed ? 'Hide values' : 'Show values');

const name = ({ field, item }) => [field, item && [' ', h('b', item)]];
const shown = (value, { sensitive }) => (sensitive && !revealed ? '••••••' : value || '""');

export function settingCards(spec) {
  const all = settings(spec);
  const group = (title) => {
    const own = all.filter(({ field }) => GROUPS.find(([, pattern]) => pattern.test(field))[0] === title);
    const rows = own.map((one) => h('div', h('dt', name(one)), h('dd', shown(one.value, one))));
    return own.length > 0 && card(title, own.some((one) => one.sensitive) && revealButton(), h('dl.settings', rows));
  };
  return h('div.columns', ['Container', ...GROUPS.slice(0, -1).map(([title]) => title)].map(group));
}

export function changeList(changes) {
  const row = (one) => h(one.danger ? 'li.dangerous' : 'li',
    h('p.field', name(one)),
    h('div',
      one.before !== undefined && h('del.bad', shown(one.before, one)),
      one.after !== undefined && h('ins.good', shown(one.after, one)),
      one.danger && h('p.signed.bad', one.danger)));
  return changes.length ? h('ul.changes', changes.map(row)) : h('p.muted', 'No setting differs.');
}

export const revealFor = (changes) => changes.some((one) => one.sensitive) && revealButton();
