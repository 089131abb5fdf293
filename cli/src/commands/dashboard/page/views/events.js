// What has happened, newest first.

import { follow } from '../api.js';
import { changing, h } from '../dom.js';
import { moment, shortDigests, shortId } from '../format.js';
import { empty, filter, heading, link, paging, problem, table } from '../parts.js';
import { nodes, services } from '../swarm.js';

const KEPT = 1000;

function subject({ Type, Actor, Name, details }) {
  const exists = services.has(Actor.ID) || nodes.has(Actor.ID);
  return [exists ? link(`${Type}s`, { id: Actor.ID, Name }) : Name, details && h('span.muted.details', details)];
}

const COLUMNS = [
  ['Time', '.clock', ({ time }) => moment(time * 1000)],
  ['Event', '.kind', ({ Type, Action }) => `${Type} ${Action}`],
  ['Object', '', subject],
];

// Changes read like `replicas 1 → 2`. The labels of containers are left out.
function detailsOf(attributes) {
  const detail = ([key, value]) => {
    const field = key.match(/(.*)\.new$/)?.[1];
    if (field) return `${field} ${[attributes[`${field}.old`], value].filter(Boolean).join(' → ')}`;
    return key === 'exitCode' && `exit code ${value}`;
  };
  return Object.entries(attributes).map(detail).filter(Boolean).join(', ');
}

export default function events(_, life) {
  const [search, page] = [filter('Find an event'), paging(50)];
  let [all, paused, id] = [[], null, 0];
  const each = (event) => {
    const attributes = event.Actor.Attributes ?? {};
    const Name = (attributes.name ?? shortId(event.Actor.ID)).replace(`.${attributes['com.docker.swarm.task.id']}`, '');
    all = [{ ...event, id: id++, Name, details: shortDigests(detailsOf(attributes)) }, ...all.slice(0, KEPT - 1)];
  };
  const state = follow('/events?since=1', life, { begin: () => (all = []), each });
  return () => {
    const shown = (paused ?? all).filter((one) => search.fits(`${one.Type} ${one.Action} ${one.Name} ${one.details}`));
    const pause = h('button', { onclick: changing(() => (paused = paused ? null : all)) }, paused ? 'Follow' : 'Pause');
    const none = empty(all.length ? 'No event fits.' : 'Nothing has happened since the daemon started.');
    return [
      heading('Events', h('span.muted', 'of the swarm, and of this manager’s containers'), search.field, pause),
      problem(state.error),
      h('div.card', shown.length ? page(shown, (rows) => table(COLUMNS, rows)) : none),
    ];
  };
}
