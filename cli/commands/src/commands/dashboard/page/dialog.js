// The dialog that asks before a change, and the toast that reports it.

import { h, patch } from './dom.js';
import { problem } from './parts.js';

const dialog = document.querySelector('dialog');
let toastTimer, redrawDialog;
addEventListener('draw', () => dialog.open && redrawDialog());

export function toast(text) {
  const place = document.getElementById('toast');
  place.textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => (place.textContent = ''), 6000);
}

// A consequence that comes first and makes the button red.
export const warning = (...text) => ({ ...h('p.notice.bad', h('b', text)), isWarning: true });

// `consequences` and `run` get the value of the field. Afterwards the page says `done`, and goes to `next`.
// While `isRefused`, the consequences say why the change cannot be made.
export function confirm(verb, { title, field, consequences, isRefused, dangerous, run, done, next }) {
  let [value, error, busy] = [field?.value, '', false];
  const onsubmit = async (event) => {
    event.preventDefault();
    if (busy) return;
    [busy, error] = [true, ''];
    draw();
    error = await run(value).then(() => '', (failure) => failure.message);
    busy = false;
    // The user may have closed this question in the meantime.
    const isOpen = dialog.open && event.target.isConnected;
    if (error && isOpen) return draw();
    if (isOpen) dialog.close();
    toast(error || done);
    if (isOpen && next) location.hash = next;
  };
  const oninput = (event) => {
    value = event.target.value.trim();
    draw();
  };
  const { label, ...input } = field ?? {};
  const draw = () => {
    const all = consequences(value).filter(Boolean).sort((one, other) => !one.isWarning - !other.isWarning);
    patch(dialog, h('form.body', { onsubmit },
      h('h2', { id: 'question' }, title),
      field && h('label', label, h('input', { ...input, required: true, spellcheck: 'false', oninput })),
      h('div.stack', { id: 'consequences', 'aria-live': 'polite' }, all.map((one) => (one.tag ? one : h('p', one)))),
      problem(error),
      h('div.tools.end',
        h('button', { type: 'button', onclick: () => dialog.close() }, busy ? 'Close' : 'Cancel'),
        h(dangerous || all[0]?.isWarning ? 'button.main.danger' : 'button.main', { 'aria-disabled': `${busy}`, disabled: isRefused?.() }, verb))));
  };
  // While the change is under way, the consequences would describe its own effects.
  redrawDialog = () => busy || draw();
  dialog.replaceChildren();
  draw();
  dialog.showModal();
  dialog.querySelector('input')?.select();
}
