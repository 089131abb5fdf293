// The plots of a node or a service.

import { resource } from './api.js';
import { changing, h } from './dom.js';
import { memory, moment, percent, rate, size } from './format.js';
import { card, empty, problem } from './parts.js';

const RANGES = [['15 min', 900], ['1 h', 3600], ['6 h', 21600], ['24 h', 86400]];

// `least` is the lowest top of the scale, so that noise looks like noise.
const PLOTS = [
  { title: 'CPU', hint: '100% is one CPU', text: percent, least: 0.01, lines: { used: (load) => load.Cpu } },
  { title: 'Memory', text: memory, least: 2 ** 20, lines: { used: (load) => load.Memory } },
  { title: 'Network', text: rate, least: 1000, lines: { in: (load) => load.Received, out: (load) => load.Sent } },
  { title: 'Disk transfers', text: rate, least: 1000, lines: { read: (load) => load.Read, written: (load) => load.Written } },
  { title: 'Disk space', optional: true, text: size, least: 1e6, lines: { used: (load) => load.Disk } },
  {
    title: 'Pressure', hint: 'time spent waiting', optional: true, text: percent, least: 0.01,
    lines: { CPU: (load) => load.Pressure[0], memory: (load) => load.Pressure[1], disk: (load) => load.Pressure[2] },
  },
];

let seconds = RANGES[0][1];

export function plots(path, life) {
  const history = resource(life);
  // The point that the user points at, the same in all plots.
  const pointer = { at: null };
  const range = ([name, value]) => h('button', { 'aria-pressed': `${value === seconds}`, onclick: changing(() => (seconds = value)) }, name);
  return () => {
    const { value, error } = history(`${path}/history?seconds=${seconds}`, Math.floor(Date.now() / (seconds > 900 ? 60000 : 10000)));
    const nothing = !error && empty(value ? 'Nothing has been measured in this time yet.' : 'Loading…');
    return card('Use of resources', h('div.switch', { role: 'group', 'aria-label': 'Time' }, RANGES.map(range)),
      error && h('div.body', problem(`No figures: ${error}.`)),
      value?.Missing.length > 0 && h('div.body', missing(value.Missing)),
      value?.Points.some((load) => load?.Memory) ? h('div.plots', PLOTS.map((kind) => plot(kind, value, pointer))) : nothing);
  };
}

const missing = ([first, ...others]) => h('p.notice.warn', `Without ${first}.`, others.length > 0 && ` ${others.length} more did not answer.`);

function plot({ title, hint, optional, text, least, lines }, { Points, Until, Step }, pointer) {
  const series = Object.entries(lines).map(([name, read]) => ({ name, values: Points.map((load) => load && read(load)) }));
  const highest = Math.max(...series.flatMap(({ values }) => values));
  if (optional && !highest) return null;
  const top = roundUp(Math.max(highest * 1.05, least), text === memory);
  const last = Points.length - 1;
  const at = Math.min(pointer.at ?? Points.findLastIndex(Boolean), last);
  const time = (place) => moment((Until - (last - place) * Step) * 1000);
  const told = `${time(at)}: ${series.map(({ name, values }) => `${text(values[at])} ${name}`).join(', ')}`;
  const slider = { role: 'slider', tabindex: 0, 'aria-label': `${title}, at most ${text(highest)}`, 'aria-valuemax': last, 'aria-valuenow': at, 'aria-valuetext': told };
  return h('figure',
    h('figcaption', h('b', title), hint && h('span.muted', ` · ${hint}`)),
    h('p.legend', series.map(({ name, values }, number) => h(`span.line${number}`, h('b', text(values[at])), ` ${name}`))),
    h('div.scale', { 'aria-hidden': 'true' }, [top, top / 2].map((value) => h('span', text(value))), h('span', '0')),
    h('div.plot', { ...slider, ...pointing(pointer, at, last) },
      h('svg', { viewBox: `0 0 ${last} 100`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
        h('path.grid', { d: `M0 0H${last}M0 50H${last}M0 100H${last}` }),
        series.map(({ values }, number) => h(`path.line${number}`, { d: line(values, top) })),
        pointer.at !== null && h('path.pointer', { d: `M${at} 0V100` }))),
    h('p.times', h('span', time(0)), pointer.at !== null && h('b', time(at)), h('span', time(last))));
}

// A gap in the values is a gap in the line. A point between two gaps becomes a dot.
function line(values, top) {
  const point = (value, at) => `${values[at - 1] == null ? 'M' : 'L'}${at} ${(100 - (value / top) * 100).toFixed(1)}h0`;
  return values.map((value, at) => (value === null ? '' : point(value, at))).join('');
}

function roundUp(value, binary) {
  if (binary) return 2 ** Math.ceil(Math.log2(value));
  const unit = 10 ** Math.floor(Math.log10(value));
  return unit * [1, 2, 3, 4, 6, 8, 10].find((factor) => unit * factor >= value);
}

function pointing(pointer, at, last) {
  const move = (place) => (pointer.at = Math.max(0, Math.min(last, Math.round(place))));
  const leave = changing(() => (pointer.at = null));
  return {
    onpointermove: changing((event) => move((event.offsetX / event.currentTarget.clientWidth) * last)),
    onkeydown: changing(({ key }) => move(at + ({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? 0))),
    onpointerleave: leave,
    onblur: leave,
  };
}
