// What has happened on all nodes, newest first.

import { follow } from './api.js';
import { changing, h } from './dom.js';
import { moment, sentence, shortDigests } from './format.js';
import { empty, filter, link, missingNodes, paging, problem, table, toggles } from './parts.js';
import { nodes, services } from './swarm.js';

// So many routine events are kept, and as many warnings and errors.
const KEPT = 1000;
export const TONES = { error: 'bad', warning: 'warn', info: 'idle' };

export function subject({ Kind, ID, Name, Message, times, first }) {
  const exists = Kind === 'task' || services.has(ID) || nodes.has(ID);
  return [
    h('span.muted', `${sentence(Kind)} `),
    exists ? link(`${Kind}s`, { id: ID, Name }) : h('b', shortDigests(Name)),
    ` ${shortDigests(Message)}`,
    times > 1 && h('p.muted.small', `${times} times since ${moment(first)}`),
  ];
}

const COLUMNS = [
  ['Time', '.clock', ({ At }) => moment(At)],
  ['Severity', '.state', ({ Severity }) => h(`span.badge.${TONES[Severity]}`, Severity)],
  ['Event', '', subject],
  ['Node', '.wide.time', ({ Node }) => Node || '–'],
];

// A crash loop is one row for its failures and one for its starts.
export function withoutRepeats(events) {
  const rows = new Map();
  for (const event of events) {
    const key = event.Kind === 'task' ? `${event.Name} ${event.Node} ${event.Message}` : event.id;
    const row = rows.get(key) ?? { ...event, times: 0 };
    rows.set(key, Object.assign(row, { times: row.times + 1, first: event.At }));
  }
  return [...rows.values()];
}

// Returns an object with `all` events that are wanted, newest first, and `notices` about those that cannot be read.
export function followEvents(life, isWanted) {
  let [missing, id] = [[], 0];
  const known = { all: [], notices: () => [problem(state.error), missingNodes('Without the containers, images and volumes of', missing)] };
  const each = ({ Events, Missing }) => {
    const kept = { true: 0, false: 0 };
    const all = [...Events.filter(isWanted).map((one) => ({ ...one, id: id++ })), ...known.all].sort((one, other) => other.At - one.At);
    known.all = all.filter(({ Severity }) => kept[Severity === 'info']++ < KEPT);
    missing = Missing;
  };
  const state = follow('/overview/events', life, { begin: () => (known.all = []), each });
  return known;
}

export default function events(life, belongs = () => true) {
  const [search, page, known] = [filter('Find an event'), paging(50), followEvents(life, belongs)];
  let [paused, onlyProblems] = [null, false];
  const matches = (one) => !(onlyProblems && one.Severity === 'info') && search.fits(`${one.Kind} ${one.Name} ${one.Message} ${one.Node}`);
  return () => {
    const { all } = known;
    const shown = withoutRepeats((paused ?? all).filter(matches));
    const severity = toggles('Severity', [['All', false], ['Warnings and errors', true]], onlyProblems, (value) => (onlyProblems = value));
    const pause = h('button', { onclick: changing(() => (paused = paused ? null : all)) }, paused ? 'Follow' : 'Pause');
    return [
      known.notices(),
      h('section.card',
        h('div.top', severity, h('div.tools', search.field, pause)),
        shown.length ? h('div.events', page(shown, (rows) => table(COLUMNS, rows))) : empty(all.length ? 'No event matches.' : 'No events so far.')),
    ];
  };
}
