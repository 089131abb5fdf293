// One stack. Its `id` is its name as an address has it.

import { stackActions } from '../actions.js';
import { resource } from '../api.js';
import { backupCard } from '../backups.js';
import { h } from '../dom.js';
import events from '../events.js';
import { age, bytes, cpus, sentence } from '../format.js';
import logs from '../logs.js';
import { card, empty, facts, gone, heading, problem, stackBadge, table, tabs } from '../parts.js';
import { revisionList } from '../releases.js';
import { COLUMNS, rowsOf, swarmResources } from '../resources.js';
import { serviceTables } from '../services.js';
import { revealButton, revealed } from '../settings.js';
import { serviceLoad, serviceNamed, services, stackServices, version } from '../swarm.js';
import timeline from '../timeline.js';
import { routeCard, routesOf } from './routes.js';

// The overview says nothing when a revision is recorded, so the history is also read again after this time.
const REFRESH_MS = 5000;
const TABS = [['Overview', ''], ['Timeline', '/timeline'], ['Revisions', '/revisions'], ['File', '/file'], ['Logs', '/logs'], ['Events', '/events']];
const nameOf = (id) => [...services.values()].find(({ Stack }) => encodeURIComponent(Stack) === id)?.Stack;

// `start` is like a view, whose description gets the stack's services.
const framed = (start) => (id, life) => {
  const [body, history] = [start(id, life), resource(life)];
  return () => {
    const name = nameOf(id);
    if (!name) return gone('stack');
    const own = stackServices(name);
    const revisions = history(`/stacks/${id}/history`, `${version} ${Math.floor(Date.now() / REFRESH_MS)}`).value ?? [];
    return [heading(name, stackBadge(own), stackActions(name, revisions.length > 1)), tabs('Stack', TABS.map(([title, path]) => [title, `#/stacks/${id}${path}`])), body(own)];
  };
};

export const stack = framed((id, life) => {
  const [inspect, resources] = [resource(life), swarmResources(life)];
  return (own) => {
    const [{ value: record }, { value: all, error }] = [inspect(`/stacks/${id}`, version), resources()];
    const sum = (amount) => own.reduce((total, one) => total + (amount(one) ?? 0), 0);
    const routes = routesOf(own.map((one) => one.id));
    const ownRows = (kind) => rowsOf(all, kind).filter(({ Stack, Users }) => Stack === own[0].Stack || own.some(({ Name }) => Object.hasOwn(Users, Name)));
    const used = (kind) => {
      const rows = ownRows(kind);
      return rows.length > 0 && card(kind, null, table(COLUMNS[kind].filter(([, classes]) => !classes.includes('wide')), rows));
    };
    return [
      record?.Reason && h('p.notice.warn', h('b', `${sentence(record.Status)}: `), record.Reason),
      facts({
        Tasks: `${sum((one) => (one.Job ? 0 : one.Running))} of ${sum((one) => (one.Job ? 0 : one.Desired))} running`,
        Restarts: `${sum((one) => one.Restarts)}`,
        Requests: routes.length > 0 && `${routes.reduce((total, one) => total + one.RequestsPerSecond, 0).toFixed(1)}/s`,
        CPUs: cpus(sum((one) => serviceLoad(one, 'Cpu'))),
        Memory: bytes(sum((one) => serviceLoad(one, 'Memory'))),
        Revision: record?.Revision > 0 && `${record.Revision}${record.Spec ? `, deployed ${age(Date.parse(record.UpdatedAt) / 1000)}` : ''}`,
      }),
      routeCard(routes),
      card('Services', null, serviceTables(own)),
      problem(error),
      all && backupCard(ownRows('Volumes')),
      all && h('div.columns', Object.keys(COLUMNS).map(used)),
    ];
  };
});

export const stackRevisions = framed((id, life) => {
  const [inspect, list] = [resource(life), revisionList()];
  return () => {
    const { value, error } = inspect(`/stacks/${id}/history?changes=1`, version);
    return [problem(error), value && (list(value) || h('div.card', empty('The history begins when all managers run this version.')))];
  };
});

export const stackFile = framed((id, life) => {
  const file = resource(life);
  return (own) => {
    const { value, error } = revealed ? file(`/stacks/${id}/file`, own.map((one) => `${one.Release} ${one.Desired}`).join()) : {};
    const text = value ? h('pre.output.file', { tabindex: 0 }, value) : !error && empty(revealed ? 'Loading…' : 'This file contains the values of environment variables. Click "Show values" to see it.');
    return card('What runs now', revealButton(), h('div.body', problem(error), text));
  };
});

export const stackLogs = framed((id, life) => {
  let [ids, reading, log] = [];
  // The log is of the services that there are when it is opened.
  return (own) => {
    const now = own.map((one) => one.id).join();
    if (now !== ids) {
      reading?.abort();
      [ids, reading] = [now, new AbortController()];
      log = logs(`/stacks/${id}`, AbortSignal.any([life, reading.signal]));
    }
    return log();
  };
});

const belongsTo = (id) => ({ Service, Name }) => [Service, Name].some((name) => encodeURIComponent(serviceNamed(name)?.Stack ?? name.replace(/_[^_]*$/, '')) === id);

export const stackEvents = framed((id, life) => {
  let list;
  return () => (list ??= events(life, belongsTo(id)))();
});

// What happens to nodes concerns every stack.
export const stackTimeline = framed((id, life) => {
  let line;
  return () => (line ??= timeline(life, (entry) => entry.Kind === 'node' || belongsTo(id)(entry)))();
});
