// Shows the settings of a service, and changes to them.

import { changing, h } from './dom.js';
import { card } from './parts.js';

// The first group that matches has the setting.
const GROUPS = [
  ['Environment', /^environment/],
  ['Network', /^(networks|ports|endpoint_mode|dns|extra_hosts|hostname)/],
  ['Storage and secrets', /^(volumes|secrets|configs)/],
  ['Health and restarts', /^(healthcheck|restart_policy|stop_|depends_on)/],
  ['Scheduling', /^(mode|replicas|max_concurrent|placement|platform|resources|x-skep)/],
  ['Rollouts', /^(update_config|rollback_config|pre_start)/],
  ['Labels', /labels$/],
  ['Container', /./],
];

// Variables often hold passwords, so a page that others may see over a shoulder begins without their values.
export let revealed = false;
export const revealButton = () => h('button', { type: 'button', onclick: changing(() => (revealed = !revealed)) }, revealed ? 'Hide values' : 'Show values');

const name = ({ Field, Item }) => [Field, Item && [' ', h('b', Item)]];
const shown = (value, { Sensitive }) => (Sensitive && !revealed ? '••••••' : value || '""');

export function settingCards(all) {
  const group = (title) => {
    const own = all.filter(({ Field }) => GROUPS.find(([, pattern]) => pattern.test(Field.replace('deploy.', '')))[0] === title);
    const rows = own.map((one) => h('div', h('dt', name(one)), h('dd', shown(one.Value, one))));
    return own.length > 0 && card(title, own.some((one) => one.Sensitive) && revealButton(), h('dl.settings', rows));
  };
  return h('div.columns', ['Container', ...GROUPS.slice(0, -1).map(([title]) => title)].map(group));
}

export function changeList(changes) {
  const row = (one) => h(one.Danger ? 'li.dangerous' : 'li',
    h('p.field', name(one)),
    h('div',
      one.Before !== undefined && h('del.bad', shown(one.Before, one)),
      one.After !== undefined && h('ins.good', shown(one.After, one)),
      one.ByHand && h('p.muted', 'This undoes a change made by hand.'),
      one.Danger && h('p.signed.bad', one.Danger)));
  return changes.length ? h('ul.changes', changes.map(row)) : h('p.muted', 'No setting differs.');
}

export const revealFor = (changes) => changes.some((one) => one.Sensitive) && revealButton();
