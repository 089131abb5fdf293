// Parts that several views have.

import { changing, h } from './dom.js';
import { bytesOf, count, cpus, sentence, timeUntil } from './format.js';
import { tasksOf, usage } from './swarm.js';

const TONES = {
  bad: ['fault', 'failing', 'failed', 'rejected', 'restarting', 'paused', 'down', 'disconnected', 'orphaned', 'removed'],
  warn: ['warning', 'waiting', 'pending', 'unknown', 'rolled back', 'data left behind', 'missed'],
  idle: ['drain', 'pause', 'stopping', 'shutdown', 'remove', 'complete', 'scheduled', 'superseded'],
  good: ['ok', 'running', 'succeeded'],
};
const URGENCY = ['bad', 'warn', 'busy', 'good', 'idle'];

// The class that gives a state its colour and its sign.
export const tone = (state) => Object.keys(TONES).find((name) => TONES[name].includes(state)) ?? 'busy';
export const worstFirst = (one, other) => URGENCY.indexOf(tone(one.State)) - URGENCY.indexOf(tone(other.State));
export const badge = (state) => h(`span.badge.${tone(state)}`, state);
export const needsAttention = (service) => !['ok', 'running', 'complete', 'scheduled'].includes(service.State);
export const restarts = (number) => (number ? h('b.signed.warn', number) : h('span.muted', 0));
// A node that is ready is healthy, but a task that is ready has not started yet.
export const nodeBadge = (state) => (state === 'ready' ? h('span.badge.good', state) : badge(state));

export const link = (kind, { id, Name }) => h('a', { href: `#/${kind}/${id}` }, Name);
export const stackLink = (name) => link('stacks', { id: encodeURIComponent(name), Name: name });
export const empty = (...text) => h('p.empty', text);
export const problem = (text) => text && h('p.notice.bad', { role: 'alert' }, sentence(text));
export const heading = (title, beside, ...tools) => h('div.heading', h('div.title', h('h1', title), beside), h('div.tools', tools));
export const card = (title, tools, ...body) => h('section.card', h('div.top', h('h2', title), tools), body);
export const gone = (kind) => [heading(`No such ${kind}`), h('div.card', empty(`This ${kind} is not in the swarm any more.`))];

// The worst state among a stack's services, and how many have it.
export function stackBadge(all) {
  const [worst] = all.filter(needsAttention).sort(worstFirst);
  return worst ? h(`span.badge.${tone(worst.State)}`, `${all.filter(({ State }) => State === worst.State).length} ${worst.State}`) : badge('ok');
}

export const tabs = (label, all) => h('nav.tabs', { 'aria-label': label }, all.map(([name, href]) => h('a', { key: href, href, 'aria-current': location.hash === href && 'page' }, name)));

export function toggles(label, all, chosen, choose) {
  const button = ([name, value]) => h('button', { 'aria-pressed': `${value === chosen}`, onclick: changing(() => choose(value)) }, name);
  return h('div.switch', { role: 'group', 'aria-label': label }, all.map(button));
}

export function missingNodes(lead, [first, ...others]) {
  return first && h('p.notice.warn', `${lead} ${first}.`, others.length > 0 && ` ${count(others.length, 'more node')} did not answer.`);
}

export function facts(pairs) {
  return h('dl.card.facts', Object.entries(pairs).map(([name, value]) => value && h('div', h('dt', name), h('dd', value))));
}

export function bar(share, kind) {
  const width = `${Math.min(share || 0, 1) * 100}%`;
  return h(`span.bar.${kind ?? (share >= 0.9 ? 'bad' : 'idle')}`, h('span', { style: { width } }));
}

// New tasks that run beside the old one of their slot, as a canary's do.
function besideOld({ id }) {
  const slots = Map.groupBy(tasksOf(id).filter(({ State }) => State === 'running'), ({ Slot, Node }) => Slot || Node);
  return [...slots.values()].filter((all) => all.some((task) => task.Outdated) && all.some((task) => !task.Outdated)).length;
}

export function progress(service) {
  const [{ UpToDate, Desired, NextBatchAt }, extra] = [service, besideOld(service)];
  const replaced = UpToDate - extra;
  const more = extra ? `, ${count(extra, 'new task')} beside the old` : NextBatchAt ? `, next in ${timeUntil(NextBatchAt)}` : '';
  return h('span.progress', bar(replaced / Desired, 'busy'), `${replaced} of ${Desired} tasks replaced${more}`);
}

// Why a service is not as it should be. Of an update: how far it is, and what holds it up.
export function reason(service) {
  if (service.State !== 'updating') return [service.Restarts > 0 && h('b', `${count(service.Restarts, 'restart')}. `), sentence(service.Reason)];
  const error = tasksOf(service.id).find((task) => task.Error)?.Error;
  return [progress(service), sentence(error ?? (besideOld(service) ? service.Cause : ''))];
}

export function meters(node) {
  const used = usage.get(node.id);
  if (node.State !== 'ready') return null;
  if (used?.Error) return h('p.muted', `No figures: ${used.Error}.`);
  const meter = (name, share, text) => h('div', h('dt', name), h('dd', bar(share), h('span', used ? text() : '–')));
  const { Cpu, Memory, Disk } = used?.Node ?? {};
  return h('dl.meters',
    meter('CPUs', Cpu / node.Cpus, () => `${cpus(Math.min(Cpu, node.Cpus))} of ${node.Cpus}`),
    meter('Memory', Memory / node.Memory, () => bytesOf(Memory, node.Memory)),
    meter('Disk', Disk / used?.DiskSize, () => bytesOf(Disk, used.DiskSize)));
}

// A column is `[title, classes, cell of a row]`.
export function table(columns, rows) {
  return h('table',
    h('thead', h('tr', columns.map(([title, classes]) => h(`th${classes}`, { scope: 'col' }, title)))),
    h('tbody', rows.map((row) => h('tr', { key: row.id }, columns.map(([, classes, cell]) => h(`td${classes}`, cell(row)))))));
}

// Returns a function that shows the beginning of a list, and a button for more. `extra` rows do not count.
export function paging(step) {
  let limit = step;
  return (all, show, extra = 0) => [
    show(all.slice(0, limit + extra)),
    all.length > limit + extra && h('p.more', h('button', { onclick: changing(() => (limit += step)) }, `Show more (${all.length - limit - extra} left)`)),
  ];
}

// A search field, and whether one of some texts fits what was typed.
export function filter(label) {
  let wanted = '';
  const oninput = changing((event) => (wanted = event.target.value.trim().toLowerCase()));
  return {
    field: h('input', { type: 'search', placeholder: label, 'aria-label': label, oninput }),
    fits: (...texts) => texts.some((text) => text.toLowerCase().includes(wanted)),
  };
}
