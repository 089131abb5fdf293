// The plots of a node or a service.

import { resource } from './api.js';
import { roundUp, timeTicks } from './axes.js';
import { changing, h } from './dom.js';
import { bytes, clock, cpus, imageName, moment, percent, rate } from './format.js';
import { card, empty, missingNodes, problem, toggles } from './parts.js';

const RANGES = [['15 min', 900], ['1 h', 3600], ['6 h', 21600], ['24 h', 86400]];
// A mark has a label only if the next one is this share of the width away.
const LABEL_ROOM = 0.08;
const RELEASES_LISTED = 6;

// `least` is the lowest top of the scale, so that noise looks like noise.
const PLOTS = [
  { title: 'CPUs', text: cpus, least: 0.02, lines: { used: (load) => load.Cpu } },
  { title: 'Memory', text: bytes, least: 2 ** 20, lines: { used: (load) => load.Memory } },
  { title: 'Network', text: rate, least: 1024, lines: { in: (load) => load.Received, out: (load) => load.Sent } },
  { title: 'Disk I/O', text: rate, least: 1024, lines: { read: (load) => load.Read, written: (load) => load.Written } },
  { title: 'Disk space', optional: true, text: bytes, least: 2 ** 20, lines: { used: (load) => load.Disk } },
  {
    title: 'Pressure', hint: 'time spent waiting', optional: true, text: percent, least: 0.01, most: 1,
    lines: { CPU: (load) => load.Pressure[0], memory: (load) => load.Pressure[1], disk: (load) => load.Pressure[2] },
  },
];

let seconds = RANGES[0][1];

// The description gets the `releases` to mark, and the `capacity`: amounts by the titles of plots, and a `word` for them.
export function plots(path, life) {
  const history = resource(life);
  // The point that the user points at, the same in all plots.
  const pointer = { at: null };
  return ({ capacity, releases }) => {
    const { value, error } = history(`${path}/history?seconds=${seconds}`, Math.floor(Date.now() / (seconds > 900 ? 60000 : 10000)));
    const nothing = !error && empty(value ? 'Nothing has been measured in this time yet.' : 'Loading…');
    return card('Resource usage', toggles('Time', RANGES, seconds, (chosen) => (seconds = chosen)),
      error && h('div.body', problem(`No figures: ${error}.`)),
      value?.Missing.length > 0 && h('div.body', missingNodes('Without', value.Missing)),
      value?.Points.some((load) => load?.Memory) ? figures(value, { capacity, releases, pointer }) : nothing);
  };
}

function figures({ Points, Until, Step }, { capacity, releases, pointer }) {
  const from = Until - (Points.length - 1) * Step;
  // The history ends a moment ago, and a newer release is marked at its end.
  const share = (at) => Math.min((at - from) / (Until - from), 1);
  const marks = releases.filter(({ At }) => At >= from).sort((one, other) => one.At - other.At).map((one) => ({ ...one, share: share(one.At) }));
  const ticks = timeTicks(from, Until).map((at) => ({ label: clock(at * 1000), share: share(at) }));
  const frame = { Points, pointer, capacity, marks, ticks, time: (place) => moment((from + place * Step) * 1000) };
  const listed = marks.slice(-RELEASES_LISTED).map((one) => h('li', h('b', releaseName(one)), ` ${moment(one.At * 1000)} · ${imageName(one.Image)}`));
  return [h('div.plots', PLOTS.map((kind) => plot(kind, frame))), marks.length > 0 && h('ul.marked', { 'aria-label': 'Releases in these plots' }, listed)];
}

const releaseName = ({ Name, Version }) => (Name ? `${Name} release ${Version}` : `Release ${Version}`);

function plot({ title, hint, optional, text, least, most, lines }, { Points, pointer, capacity, marks, ticks, time }) {
  const series = Object.entries(lines).map(([name, read]) => ({ name, values: Points.map((load) => load && read(load)) }));
  const [highest, limit] = [Math.max(...series.flatMap(({ values }) => values)), capacity[title]];
  if (optional && !highest) return null;
  // Readings of CPU time are a little above the capacity now and then.
  const top = highest <= limit * 1.05 ? limit : Math.min(roundUp(Math.max(highest * 1.05, least), text === bytes || text === rate), most ?? Infinity);
  const last = Points.length - 1;
  const at = Math.min(pointer.at ?? Points.findLastIndex(Boolean), last);
  const spoken = `${time(at)}: ${series.map(({ name, values }) => `${text(values[at])} ${name}`).join(', ')}`;
  const slider = { role: 'slider', tabindex: 0, 'aria-label': `${title}, at most ${text(highest)}`, 'aria-valuemax': last, 'aria-valuenow': at, 'aria-valuetext': spoken };
  const uprights = (all) => all.map(({ share }) => `M${(share * last).toFixed(1)} 0V100`).join('');
  const labelled = marks.filter((one, place) => !one.Name && !(marks[place + 1]?.share - one.share < LABEL_ROOM));
  return h('figure',
    h('figcaption', h('b', title), hint && h('span.muted', ` · ${hint}`), pointer.at !== null && h('span.muted', ` · ${time(at)}`)),
    h('p.legend',
      series.map(({ name, values }, number) => h(`span.line${number}`, h('b', text(values[at])), ` ${name}`)),
      limit > 0 && h('span.capacity', h('b', text(limit)), ` ${capacity.word}`)),
    axis('.marks', labelled.map(({ Version, share }) => ({ label: `r${Version}`, share }))),
    h('div.scale', { 'aria-hidden': 'true' }, [top, top / 2].map((value) => h('span', text(value))), h('span', '0')),
    h('div.plot', { ...slider, ...pointing(pointer, at, last) },
      h('svg', { viewBox: `0 0 ${last} 100`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
        h('path.grid', { d: `M0 0H${last}M0 50H${last}M0 100H${last}${uprights(ticks)}` }),
        limit > 0 && h('path.capacity', { d: `M0 ${height(limit, top)}H${last}` }),
        marks.length > 0 && h('path.release', { d: uprights(marks) }),
        series.map(({ values }, number) => h(`path.line${number}`, { d: line(values, top) })),
        pointer.at !== null && h('path.pointer', { d: `M${at} 0V100` }))),
    axis('.times', ticks));
}

const axis = (classes, all) => h(`p.axis${classes}`, { 'aria-hidden': 'true' }, all.map(({ label, share }) => h('span', { style: { left: `${share * 100}%` } }, label)));
const height = (value, top) => (100 - Math.min(value / top, 1) * 100).toFixed(1);

// A gap in the values is a gap in the line. A point between two gaps becomes a dot.
function line(values, top) {
  const point = (value, at) => `${values[at - 1] == null ? 'M' : 'L'}${at} ${height(value, top)}h0`;
  return values.map((value, at) => (value === null ? '' : point(value, at))).join('');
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
