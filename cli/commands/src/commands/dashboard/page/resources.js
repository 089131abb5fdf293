// The tables of volumes, secrets, configs and networks, with their users.

import { resource } from './api.js';
import { h } from './dom.js';
import { age, bytes, natural } from './format.js';
import { link, nodeBadge, stackLink } from './parts.js';
import { nodes, nodeState, serviceNamed, tasksOf, version } from './swarm.js';

const REFRESH_MS = 5000;
const REASONS = { 'old tasks': 'old tasks only', rollback: 'for a rollback' };

// The overview says nothing when a secret or volume changes, so they are also read again after some time.
export function swarmResources(life) {
  const read = resource(life);
  return () => read('/overview/resources', `${version} ${Math.floor(Date.now() / REFRESH_MS)}`);
}

export function users(names, others = []) {
  const user = ([name, reason]) => h('li', serviceNamed(name) ? link('services', serviceNamed(name)) : name, REASONS[reason] && h('span.muted', ` (${REASONS[reason]})`));
  const all = [...Object.entries(names).map(user), ...others.map((name) => h('li', name, h('span.muted', ' (container)')))];
  return all.length ? h('ul.users', all) : h('span.muted', 'no service');
}

const STACK = ['Stack', '.wide.time', ({ Stack }) => (Stack ? stackLink(Stack) : '–')];
const contentColumns = (title) => [
  [title, '', ({ Name }) => h('b', Name)],
  ['Used by', '', ({ Users }) => users(Users)],
  STACK,
  ['Changed', '.wide.time', ({ Since }) => age(Since)],
  ['Version', '.number', ({ Version }) => Version],
];

function volumeUse({ Node, Users, Slots }) {
  const isMounted = tasksOf(Node).some((task) => Object.keys(Users).some((name) => Users[name] !== 'rollback' && serviceNamed(name)?.id === task.Service));
  const note = Slots.length ? `holds the data of ${Slots.join(', ')}` : !isMounted && Object.keys(Users).length > 0 && 'this copy is not in use';
  return [users(Users), note && h('p.muted.small', note)];
}

function protection(state) {
  if (!state) return null;
  const { Schedule, Backup, CopiesWanted, Copies, Operation } = state;
  const since = (time) => age(Date.parse(time) / 1000);
  const made = Copies.filter(({ Time }) => Time);
  return [
    (Schedule || Backup.LastSuccess) && h('p.muted.small', 'Last backup: ', Backup.LastSuccess ? since(Backup.LastSuccess) : 'none yet'),
    CopiesWanted > 0 && made.length === 0 && h('p.muted.small', 'No copy yet'),
    made.map(({ Hostname, Time }) => h('p.muted.small', `Copy on ${Hostname}: `, since(Time))),
    Operation && !Operation.EndedAt && h('p.small', Operation.Message),
  ];
}

function volumeNode({ Node, Hostname }) {
  const node = nodes.get(Node);
  return node ? [link('nodes', node), ' ', nodeState(node) !== 'ready' && nodeBadge(nodeState(node))] : [Hostname, ' ', nodeBadge('removed')];
}

export const COLUMNS = {
  Volumes: [
    ['Volume', '', ({ Name, Copies, Warnings, Protection }) => [h('b', Name), Copies > 1 && h('span.tag', `on ${Copies} nodes`), protection(Protection), [...Warnings, ...(Protection?.Problems ?? [])].map((text) => h('p.signed.warn.small', text))]],
    ['Used by', '', volumeUse],
    ['Node', '.place', volumeNode],
  ],
  Secrets: contentColumns('Secret'),
  Configs: contentColumns('Config'),
  Networks: [
    ['Network', '', ({ Name, Options }) => [h('b', Name), Options.filter((word) => word !== Name).map((word) => h('span.tag', word))]],
    ['Used by', '', ({ Users, Containers }) => users(Users, Containers)],
    STACK,
    ['Subnets', '.wide.kind', ({ Subnets }) => Subnets.map((subnet) => h('p', subnet))],
  ],
};
export const sizeColumn = (sizeOf) => ['Size', '.number', (volume) => bytes(sizeOf(volume))];

// Sorted by name, so that the copies of a volume are next to each other.
export function rowsOf(all, kind) {
  const copies = new Map();
  for (const { Name } of all[kind]) copies.set(Name, (copies.get(Name) ?? 0) + 1);
  const rows = all[kind].map((one) => ({ ...one, id: `${one.Name} ${one.Node}`, Copies: copies.get(one.Name) }));
  return rows.sort((one, other) => natural(one.Name, other.Name) || natural(one.Hostname, other.Hostname));
}
