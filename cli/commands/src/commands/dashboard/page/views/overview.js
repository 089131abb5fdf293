// The first page: what needs attention, the stacks, and the nodes with their tasks.

import { h } from '../dom.js';
import { count, natural, sentence } from '../format.js';
import { badge, card, empty, filter, heading, link, meters, needsAttention, nodeBadge, paging, reason, stackBadge, stackLink, tone, worstFirst } from '../parts.js';
import { findings, nodes, nodeState, services, sorted, taskName, tasks, tasksOf } from '../swarm.js';

const CHIPS_MAX = 40;
// So many lost nodes and faults come before the services that need attention, and take none of their rows.
const FAULTS_FIRST = 3;
const SIGNS = { good: 'running', 'good.outdated': 'old release', busy: 'starting', warn: 'waiting or unknown', bad: 'failing', idle: 'stopping or done' };
const LEGEND = h('ul.chips.muted', { 'aria-hidden': 'true' }, Object.entries(SIGNS).map(([classes, words]) => h(`li.signed.${classes}`, words)));
// A task or list of tasks that has not changed keeps its description, so that drawing skips it.
const described = new WeakMap();

export default function overview() {
  const [search, page, troubles, stackPage] = [filter('Find a node or task'), paging(60), paging(6), paging(8)];
  const fitting = (id) => (search.fits(nodes.get(id)?.Name ?? '') ? tasksOf(id) : tasksOf(id).filter((task) => search.fits(taskName(task.id))));
  return () => {
    const shown = sorted(nodes).filter((node) => search.fits(node.Name) || fitting(node.id).length);
    const waiting = fitting('');
    const unplaced = waiting.length > 0 && h('section.card.host.unplaced', h('h2', 'Waiting for a node'), chips(waiting, '#/services'));
    return [
      heading('Overview', h('span.muted', summary()), search.field),
      attention(troubles),
      stacks(stackPage),
      h('h2.section', 'Nodes'),
      shown.length || unplaced
        ? page(shown, (part) => h('div.hosts', part.map((node) => host(node, fitting(node.id))), unplaced))
        : h('div.card', empty('No node or task has this name.')),
      tasks.size > 0 && LEGEND,
    ];
  };
}

function summary() {
  const having = (all, state) => [...all.values()].filter(({ State }) => State === state).length;
  return `${having(nodes, 'ready')} of ${count(nodes.size, 'node')} ready · ${count(services.size, 'service')} · ${count(having(tasks, 'running'), 'task')} running`;
}

function attention(page) {
  const row = (kind, one, state, text) => h('li', { key: one.id }, state, link(kind, one), h('span.reason', text));
  const [badNodes, badServices] = [sorted(nodes).filter((node) => node.Problem), sorted(services).filter(needsAttention).sort(worstFirst)];
  // A node or service has one row, and its page has the rest.
  const listed = new Set([...badNodes.map(({ Name }) => Name), ...badServices.flatMap(({ Name, Stack }) => [Name, Stack])]);
  const found = (severity, state) => [...findings.values()].filter(({ Place, Severity }) => Severity === severity && !listed.has(Place))
    .map(({ id, Place, Failed, Fix }) => h('li', { key: id }, badge(state), h('b', Place), h('span.reason', `${sentence(Failed)}. ${sentence(Fix)}`)));
  const ofHosts = [...badNodes.map((node) => row('nodes', node, nodeBadge(node.State), sentence(node.Problem))), ...found('FAULT', 'fault')];
  const first = ofHosts.splice(0, FAULTS_FIRST);
  const rows = [...first, ...badServices.map((one) => row('services', one, badge(one.State), reason(one))), ...ofHosts, ...found('WARN', 'warning')];
  return rows.length > 0 && card('Needs attention', null, page(rows, (part) => h('ul.attention', part), first.length));
}

function stacks(page) {
  const all = Map.groupBy([...services.values()].filter(({ Stack }) => Stack), ({ Stack }) => Stack);
  const tile = ([name, own]) => {
    const jobs = own.filter(({ Job }) => Job).length;
    const about = [own.length > jobs && count(own.length - jobs, 'service'), jobs > 0 && count(jobs, 'job')].filter(Boolean).join(' · ');
    return h('li.card.tile', { key: name }, h('div.between', h('b.cut', stackLink(name)), stackBadge(own)), h('p.muted.small', about));
  };
  return all.size > 0 && [h('h2.section', 'Stacks'), page([...all].sort(([one], [other]) => natural(one, other)), (part) => h('ul.tiles', part.map(tile)))];
}

function host(node, own) {
  const about = [sentence(node.Role), node.Address];
  return h('section.card.host', { key: node.id },
    h('div', h('div.between', h('h2', { title: node.Name }, link('nodes', node)), nodeBadge(nodeState(node))), h('p.muted.small', about.filter(Boolean).join(' · '))),
    meters(node),
    own.length ? chips(own, `#/nodes/${node.id}`) : h('p.muted', 'No tasks.'));
}

function chips(all, href) {
  const more = all.length - CHIPS_MAX;
  if (!described.has(all)) described.set(all, h('ul.chips', (more > 0 ? all.toSorted(worstFirst).slice(0, CHIPS_MAX) : all).map(chip)));
  return [described.get(all), more > 0 && h('a.small', { href }, `and ${more} more`)];
}

function chip(task) {
  if (!described.has(task)) {
    const name = taskName(task.id);
    const title = `${name}: ${task.State}${task.Outdated ? ', old release' : ''}`;
    // A long name loses its middle, not its slot.
    const text = [h('span.cut', services.get(task.Service).Name), task.Slot > 0 && `.${task.Slot}`];
    const classes = `${tone(task.State)}${task.Outdated ? '.outdated' : ''}`;
    described.set(task, h('li', { key: task.id }, h(`a.signed.${classes}`, { href: `#/tasks/${task.id}`, title, 'aria-label': title }, text)));
  }
  return described.get(task);
}
