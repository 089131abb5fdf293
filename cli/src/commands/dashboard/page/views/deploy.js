// Deploys a pasted stack file, after showing what that would do.

import { toast } from '../actions.js';
import { call } from '../api.js';
import { changing, h, redraw } from '../dom.js';
import { shortDigests } from '../format.js';
import { card, empty, heading } from '../parts.js';

const EXAMPLE = 'services:\n  web:\n    image: skep/whoami\n    ports: ["8080:80"]';
// What was typed stays while the user looks at other views.
const draft = { name: '', text: '', prune: false };

export default function deploy() {
  // Each edit replaces this object, so a plan is only ever shown beside the text that it was made from.
  let state = {};
  const path = () => `/stacks/${encodeURIComponent(draft.name)}`;
  const plan = () => call('POST', `${path()}/plan`, { Text: draft.text, Prune: draft.prune });
  const step = (work) => async (event) => {
    event.preventDefault();
    const own = state;
    if (own.busy) return;
    Object.assign(own, { busy: true, error: '' });
    redraw();
    await work(own).catch(({ message }) => (own.error = message));
    own.busy = false;
    redraw();
  };
  const show = step(async (own) => (own.planned = await plan()));
  const apply = step(async (own) => {
    const [seen, target] = [own.planned, path()];
    own.planned = await plan();
    if (JSON.stringify(seen) !== JSON.stringify(own.planned)) throw new Error('The swarm or an image has changed. Check the new plan.');
    await call('PUT', target, seen.Request);
    toast(`Deploying ${draft.name}.`);
    location.hash = '#/services';
  });
  const editor = form(show, changing(({ target }) => {
    draft[target.name] = target.type === 'checkbox' ? target.checked : target.value;
    state = {};
  }));
  return () => [heading('Deploy a stack'), h('div.halves', card('Stack file', null, editor), card('Plan', null, result(state, apply)))];
}

function form(onsubmit, oninput) {
  const plain = { required: true, spellcheck: 'false', autocapitalize: 'off' };
  return h('form.body', { onsubmit, oninput },
    h('label', 'Name of the stack', h('input', { ...plain, name: 'name', value: draft.name })),
    h('label', 'YAML', h('textarea', { ...plain, name: 'text', rows: 16, wrap: 'off', placeholder: EXAMPLE }, draft.text)),
    h('label.check', h('input', { type: 'checkbox', name: 'prune', checked: draft.prune }), 'Remove what the file no longer names'),
    h('div.tools.end', h('button', 'Show plan')));
}

function result({ planned, error, busy }, onclick) {
  return h('div.body', { 'aria-live': 'polite' },
    error && h('pre.notice.bad', error),
    !planned && !error && empty(busy ? 'Planning…' : 'Nothing changes before you have seen the plan here.'),
    planned && [
      planned.Warnings.map((text) => h('p.notice.warn', text)),
      h('ul.plan', steps(planned.Plan)),
      h('div.tools.end', h('button.main', { onclick, 'aria-disabled': `${busy}` }, 'Deploy')),
    ]);
}

function steps(plan) {
  const rows = (tone, verb, kind, names, more) =>
    names.map((name) => h('li', h(`span.badge.${tone}`, verb), h('div', `${kind} `, h('b', name), more?.(name))));
  const changes = (kind, { Removed, Updated, Created }, more) =>
    [rows('bad', 'remove', kind, Removed), rows('busy', 'update', kind, Updated, more), rows('good', 'create', kind, Created)];
  return [
    changes('Service', plan, (name) => plan.Changes[name]?.map((text) => h('p', h('code', shortDigests(text))))),
    changes('Secret', plan.Secrets),
    changes('Config', plan.Configs),
    rows('good', 'create', 'Network', plan.Networks),
    rows('idle', 'keep', 'Service', plan.Unchanged, () => h('span.muted', ' is unchanged')),
    rows('idle', 'keep', 'Service', plan.Kept, () => h('span.muted', ' is not in the file')),
  ];
}
