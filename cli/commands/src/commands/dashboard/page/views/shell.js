// A shell in a task. The server emulates the terminal; this shows its rows and sends the keys.

import { call, stream } from '../api.js';
import { changing, h, redraw } from '../dom.js';
import { heading, problem } from '../parts.js';
import { taskName, tasks } from '../swarm.js';

// What the terminal `screen` sends for keys that are no text.
const ARROWS = { ArrowUp: 'A', ArrowDown: 'B', ArrowRight: 'C', ArrowLeft: 'D' };
const NUMBERED = { Home: 1, Insert: 2, Delete: 3, End: 4, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21 };
const OTHERS = { Enter: '\r', Backspace: '\x7f', Tab: '\t', Escape: '\x1b', F1: '\x1bOP', F2: '\x1bOQ', F3: '\x1bOR', F4: '\x1bOS' };

export default function shell(id, life) {
  let [screen, error, running, name, send, broken] = [null, '', false];
  const field = () => document.querySelector('.terminal textarea');
  const resize = () => running && screen && send({ Size: room() });
  const each = (next) => {
    if (!screen) {
      send = sender(next.Shell, broken);
      // The terminal is in the document once it has been drawn.
      addEventListener('draw', () => [resize(), field()?.focus()], { once: true, signal: life });
    }
    screen = next;
  };
  const start = changing(async () => {
    [screen, error, running, broken] = [null, '', true, new AbortController()];
    const both = AbortSignal.any([life, broken.signal]);
    error = await stream('POST', `/tasks/${id}/shell`, both, { each }).catch((failure) => (broken.signal.reason ?? failure).message);
    running = false;
    redraw();
  });
  addEventListener('resize', resize, { signal: life });
  const onwheel = (event) => {
    event.preventDefault();
    send({ Scroll: -3 * Math.sign(event.deltaY) });
  };
  const onclick = () => getSelection().isCollapsed && field()?.focus();
  return () => {
    if (!name || tasks.has(id)) name = taskName(id);
    const advice = screen ? 'The shell has ended.' : 'Commands run in the task’s container, as its user. They can read its secrets and change its volumes.';
    return [
      heading(`Shell in ${name}`, null, h('a.button', { href: `#/tasks/${id}` }, 'Back to the task')),
      problem(error),
      !running && h('div.card.body', h('p', advice), h('div.tools', h('button.main', { onclick: start }, 'Start a shell'))),
      screen && h('div.terminal', { onclick, onwheel: running ? onwheel : null },
        running && keyboard(screen, send),
        h('pre', { role: 'log', 'aria-label': 'Screen' }, screen.Rows.map((row) => h('div', row.map(run))))),
      running && h('p.muted.small', { id: 'keys' }, 'Shift+Tab leaves the terminal. Shift+Page Up scrolls back.'),
    ];
  };
}

function run([text, { colour, ground, bold, underline }]) {
  return h('span', { style: { color: colour, background: ground, fontWeight: bold ? 'bold' : '', textDecoration: underline ? 'underline' : '' } }, text);
}

// The rows and columns that fit.
function room() {
  const box = document.querySelector('.terminal pre');
  const [style, ruler] = [getComputedStyle(box), document.createElement('canvas').getContext('2d')];
  ruler.font = `${style.fontSize} ${style.fontFamily}`;
  return [box.clientHeight / parseFloat(style.lineHeight), box.clientWidth / ruler.measureText('0').width].map(Math.floor);
}

// One request at a time, so that keys arrive in their order. If one fails the shell ends: a command with missing keys could
// do harm.
function sender(shellId, broken) {
  let [waiting, busy] = [[], false];
  return async (input) => {
    waiting.push(input);
    if (busy) return;
    busy = true;
    while (waiting.length && !broken.signal.aborted) {
      await call('POST', `/shells/${shellId}`, waiting.splice(0)).catch(() => broken.abort(new Error('Some keys did not arrive.')));
    }
    busy = false;
  };
}

// Text comes by a field, which also works with dead keys and on phones.
function keyboard(screen, send) {
  const typed = ({ target, isComposing }) => {
    if (isComposing) return;
    send({ Keys: target.value });
    target.value = '';
  };
  const instead = (event, input) => {
    if (!input) return;
    event.preventDefault();
    send(input);
  };
  const onpaste = (event) => {
    const text = event.clipboardData.getData('text').replace(/\r?\n/g, '\r').replaceAll('\x1b', '');
    instead(event, { Keys: screen.BracketedPaste ? `\x1b[200~${text}\x1b[201~` : text });
  };
  const listeners = { oninput: typed, onkeyup: (event) => event.target.value && typed(event), onpaste, onkeydown: (event) => instead(event, inputOf(event, screen)) };
  return h('textarea.unseen', { 'aria-label': 'Terminal', 'aria-describedby': 'keys', autocapitalize: 'off', spellcheck: 'false', ...listeners });
}

function inputOf({ key, ctrlKey, altKey, metaKey, shiftKey, isComposing }, screen) {
  if (shiftKey && key.startsWith('Page')) return { Scroll: (screen.Rows.length - 1) * (key === 'PageUp' ? 1 : -1) };
  if (isComposing || metaKey || (shiftKey && (ctrlKey || key === 'Tab' || key === 'Insert'))) return null;
  // Ctrl+V is left to the browser, which pastes.
  if (ctrlKey && !altKey && /^[a-uw-z[\\\] ]$/i.test(key)) return { Keys: String.fromCharCode(key.charCodeAt(0) & 31) };
  if (key in ARROWS) return { Keys: `\x1b${screen.ApplicationKeys ? 'O' : '['}${ARROWS[key]}` };
  if (key in NUMBERED) return { Keys: `\x1b[${NUMBERED[key]}~` };
  return key in OTHERS && { Keys: OTHERS[key] };
}
