// The log of a service or task, followed and searched.

import { follow } from '../api.js';
import { changing, h } from '../dom.js';
import { moment } from '../format.js';
import { card, empty, problem } from '../parts.js';
import { taskName } from '../swarm.js';

const LINES_MAX = 1000;
const CHARACTERS_MAX = 4000;
const TYPING_MS = 300;

// `mayEnd` says whether it is right that the log has ended.
export default function logs(path, life, mayEnd) {
  let [lines, paused, search, number, state, reading, timer] = [[], null, '', 0];
  const each = (line) => {
    // Nodes send their earlier lines one after the other.
    const before = line.At ? lines.findLastIndex(({ At }) => At <= line.At) : lines.length;
    lines.splice(before + 1, 0, { ...line, key: number++ });
    if (lines.length > LINES_MAX) lines.shift();
  };
  const start = (text) => {
    reading?.abort();
    [reading, search, lines, paused] = [new AbortController(), text, [], null];
    const both = AbortSignal.any([life, reading.signal]);
    state = follow(`${path}/logs?search=${encodeURIComponent(text)}`, both, { begin: () => (lines = []), each, mayEnd });
  };
  const oninput = ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => start(target.value), TYPING_MS);
  };
  const toggle = changing(() => {
    paused = paused ? null : [...lines];
    if (!paused) document.querySelector('.log')?.scrollTo(0, 0);
  });
  // The box counts from its end. Whoever scrolls back wants the lines to stand still.
  const onscroll = changing(({ target }) => (paused = target.scrollTop < -8 ? (paused ?? [...lines]) : null));
  start('');
  return () => {
    const shown = (paused ?? lines).map((line) => (line.row ??= row(line, search)));
    const nothing = !state.error && empty(!state.begun ? 'Loading…' : search ? 'No line has this text so far.' : 'Nothing has been written so far.');
    const field = h('input', { type: 'search', placeholder: 'Search the log', 'aria-label': 'Search the log', oninput });
    return card('Logs', h('div.tools', field, h('button', { onclick: toggle }, paused ? 'Follow' : 'Pause')),
      state.error && h('div.body', problem(state.error)),
      shown.length ? h('div.log', { role: 'log', 'aria-live': 'off', 'aria-label': 'Lines', tabindex: 0, onscroll }, h('div', shown)) : nothing);
  };
}

function row({ key, At, Task, Stderr, Text }, search) {
  const text = Text.length > CHARACTERS_MAX ? `${Text.slice(0, CHARACTERS_MAX)}…` : Text;
  const parts = search ? text.split(new RegExp(`(${search.replace(/\W/g, '\\$&')})`, 'i')) : [text];
  const marked = parts.map((part, at) => (at % 2 ? h('mark', part) : part));
  return h(Stderr ? 'p.stderr' : 'p', { key }, h('time', moment(At)), h('span.muted.cut', taskName(Task)), h('span.text', marked));
}
