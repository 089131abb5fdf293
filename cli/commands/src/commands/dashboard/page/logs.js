// The log of a stack, service or task, followed and searched.

import { call, follow } from './api.js';
import { changing, h, redraw } from './dom.js';
import { moment } from './format.js';
import { card, empty, problem } from './parts.js';
import { taskName, tasks } from './swarm.js';

const LINES_MAX = 1000;
const CHARACTERS_MAX = 4000;
// A long line that is cut before its match shows so much of what leads up to it.
const LEAD = 200;
const TYPING_MS = 300;
const NODE_IS_BACK = /^skep: node \S+ answers again$/;

// `mayEnd` says whether it is right that the log has ended.
export default function logs(path, life, mayEnd) {
  let [lines, paused, search, number, state, reading, timer] = [[], null, '', 0];
  const nameOf = taskNames(life);
  // By their times, so that a task which has written the same words causes no loop.
  const returns = new Set();
  const each = (line) => {
    // A node that was away sends only what was written since the log was opened.
    if (line.Stderr && NODE_IS_BACK.test(line.Text) && !returns.has(line.At)) {
      returns.add(line.At);
      return read();
    }
    const twin = search && lines.find((one) => !one.hasTwin && one.ByWord !== line.ByWord && ['At', 'Task', 'Text'].every((key) => one[key] === line[key]));
    if (twin) {
      twin.hasTwin = true;
      // Only the search by a word knows the order of all lines that have the same time.
      if (!line.ByWord) return;
      lines.splice(lines.indexOf(twin), 1);
    }
    // Nodes send their earlier lines one after the other.
    const before = line.At ? lines.findLastIndex(({ At }) => At <= line.At) : lines.length;
    lines.splice(before + 1, 0, twin || { ...line, key: number++ });
    if (lines.length > LINES_MAX) lines.shift();
  };
  const read = () => {
    reading?.abort();
    reading = new AbortController();
    const both = AbortSignal.any([life, reading.signal]);
    state = follow(`${path}/logs?search=${encodeURIComponent(search)}`, both, { begin: () => (lines = []), each, mayEnd });
  };
  const start = (text) => {
    [search, lines, paused] = [text, [], null];
    read();
  };
  const oninput = ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => start(target.value.trim()), TYPING_MS);
  };
  const toggle = changing(() => {
    paused = paused ? null : [...lines];
    if (!paused) document.querySelector('.log')?.scrollTo(0, 0);
  });
  // The box counts from its end. A user who scrolls back wants the lines to stand still.
  const onscroll = changing(({ target }) => (paused = target.scrollTop < -8 ? (paused ?? [...lines]) : null));
  start('');
  return () => {
    const shown = (paused ?? lines).map((line) => row(line, line.Name && !tasks.has(line.Task) ? line.Name : nameOf(line.Task), search));
    const nothing = !state.error && empty(!state.begun ? 'Loading…' : search ? 'No line has this text so far.' : 'Nothing has been written so far.');
    const field = h('input', { type: 'search', placeholder: 'Search the log', 'aria-label': 'Search the log', oninput });
    return card('Logs', h('div.tools', field, h('button', { onclick: toggle }, paused ? 'Follow' : 'Pause')),
      state.error && h('div.body', problem(state.error)),
      shown.length ? h('div.log', { role: 'log', 'aria-live': 'off', 'aria-label': 'Lines', tabindex: 0, onscroll }, h('div', shown)) : nothing);
  };
}

// The overview has no tasks that have ended. If their lines have no name, the daemon is asked, for one after the other.
function taskNames(life) {
  const names = new Map();
  let asking = Promise.resolve();
  return (id) => {
    if (!names.has(id)) {
      names.set(id, taskName(id));
      const ask = () => call('GET', `/why/${id}`, undefined, life).then(({ Name }) => names.set(id, Name)).then(redraw, () => {});
      if (id && !tasks.has(id)) asking = asking.then(ask);
    }
    return names.get(id);
  };
}

// A line keeps its description, so that drawing skips it.
function row(line, name, search) {
  if (line.name === name) return line.row;
  const { key, At, Stderr, Text } = line;
  const pattern = search && new RegExp(`(${search.replace(/\W/g, '\\$&')})`, 'i');
  const isCut = Text.length > CHARACTERS_MAX && !line.isWhole;
  const text = isCut ? excerpt(Text, pattern ? Text.search(pattern) : 0, search.length) : Text;
  const marked = (pattern ? text.split(pattern) : [text]).map((part, at) => (at % 2 ? h('mark', part) : part));
  const onclick = changing(() => Object.assign(line, { isWhole: isCut, name: null }));
  const more = Text.length > CHARACTERS_MAX && [' ', h('button', { onclick }, isCut ? 'Show the whole line' : 'Show less')];
  line.name = name;
  line.row = h(Stderr ? 'p.stderr' : 'p', { key }, h('time', moment(At)), h('span.muted.cut', name), h('span.text', marked, more));
  return line.row;
}

function excerpt(text, match, length) {
  const from = match + length > CHARACTERS_MAX ? match - LEAD : 0;
  return `${from ? '…' : ''}${text.slice(from, from + CHARACTERS_MAX)}${from + CHARACTERS_MAX < text.length ? '…' : ''}`;
}
