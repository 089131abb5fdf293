// One task. It can still be explained after it has ended.

import { resource } from '../api.js';
import { h } from '../dom.js';
import { bytes, cpus, sentence, shortId } from '../format.js';
import logs from '../logs.js';
import { badge, card, facts, heading, link, problem, tone } from '../parts.js';
import { nodes, services, taskLoad, taskName, tasks, version } from '../swarm.js';
import { shellLink } from '../tasks.js';
import { explanation } from '../why.js';

const WITH_LOG = ['starting', 'running', 'stopping', 'complete', 'failed', 'shutdown'];

export default function task(id, life) {
  const why = resource(life);
  let known, log;
  return () => {
    const [own, { value, error }] = [tasks.get(id), why(`/why/${id}`, version)];
    known = own ?? known;
    const [service, node, load] = [services.get(known?.Service), nodes.get(known?.Node), own && taskLoad(own)];
    const state = own?.State ?? value?.State;
    if (WITH_LOG.includes(state)) log ??= logs(`/tasks/${id}`, life, () => tasks.get(id)?.State !== 'running');
    return [
      heading(value?.Name ?? taskName(id), state && badge(state), own && shellLink(own, '.button')),
      service?.State === 'failing' && h('p.notice.bad', link('services', service), ` is failing: ${service.Reason}`),
      facts({
        Service: service && link('services', service),
        Node: node && link('nodes', node),
        Id: h('span', { title: id }, shortId(id)),
        Restarts: own && `${own.Restarts ?? 0}`,
        CPUs: cpus(load?.Cpu),
        Memory: bytes(load?.Memory),
      }),
      problem(error),
      value && card('What has happened', null, h('div.body', h(`p.notice.${tone(state)}`, sentence(value.Reason)), explanation(value))),
      log?.(),
    ];
  };
}
