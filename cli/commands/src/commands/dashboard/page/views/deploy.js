// Deploys a pasted stack file, after showing what that would do.

import { call, carryOut } from '../api.js';
import { toast } from '../dialog.js';
import { changing, h, redraw } from '../dom.js';
import { card, empty, heading } from '../parts.js';
import { planView } from '../plan.js';

const EXAMPLE = 'services:\n  web:\n    image: skep/whoami\n    ports: ["8080:80"]';
const ROWS_MIN = 16;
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
    if (seen.Request !== own.planned.Request || JSON.stringify(seen.Plan.Specs) !== JSON.stringify(own.planned.Plan.Specs)) throw new Error('The swarm or an image has changed. Check the new plan.');
    await carryOut(seen.Plan, 'PUT', target, seen.Request);
    // It was meant for this deployment, and the next file may be of another stack.
    draft.prune = false;
    toast(`Deploying ${draft.name}.`);
    location.hash = '#/services';
  });
  const oninput = changing(({ target }) => {
    draft[target.name] = target.type === 'checkbox' ? target.checked : target.value;
    state = {};
  });
  return () => [
    heading('Deploy a stack'),
    h('div.halves', card('Stack file', null, form({ onsubmit: show, oninput }, state.error)), card('Plan', null, result(state, apply))),
  ];
}

// The text area grows with its text, so the numbers beside it need no scrolling of their own.
function form({ onsubmit, oninput }, error) {
  const plain = { required: true, spellcheck: 'false', autocapitalize: 'off' };
  const rows = Math.max(ROWS_MIN, draft.text.split('\n').length + 1);
  const wrong = new Set([...(error ?? '').matchAll(/\bfile:(\d+)/g)].map(([, line]) => Number(line)));
  const numbers = Array.from({ length: rows }, (_, at) => h(wrong.has(at + 1) ? 'mark' : 'span', at + 1));
  return h('form.body', { onsubmit, oninput },
    h('label', 'Name of the stack', h('input', { ...plain, name: 'name', value: draft.name })),
    h('label', { for: 'yaml' }, 'YAML'),
    h('div.editor',
      h('div.gutter', { 'aria-hidden': 'true' }, numbers),
      h('textarea', { ...plain, id: 'yaml', name: 'text', rows, wrap: 'off', placeholder: EXAMPLE }, draft.text)),
    h('label.check', h('input', { type: 'checkbox', name: 'prune', checked: draft.prune }), 'Remove what the file no longer names'),
    h('div.tools.end', h('button', 'Show plan')));
}

function result({ planned, error, busy }, onclick) {
  const button = (dangerous) => h(dangerous ? 'button.main.danger' : 'button.main', { onclick, 'aria-disabled': `${busy}` }, 'Deploy');
  return h('div.body', { 'aria-live': 'polite' },
    error && h('pre.notice.bad', error),
    !planned && !error && empty(busy ? 'Planning…' : 'Nothing changes before you have seen the plan here.'),
    planned && [
      [...planned.Warnings, ...planned.Plan.Warnings].map((text) => h('p.notice.warn', text)),
      planView(planned.Plan, button),
    ]);
}
