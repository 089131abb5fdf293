// One node.

import { nodeActions } from '../actions.js';
import { count, memory, percent, sentence, size } from '../format.js';
import { card, facts, gone, heading, nodeBadge, paging, problem, table } from '../parts.js';
import { plots } from '../plots.js';
import { nodes, nodeState, usage } from '../swarm.js';
import { taskTable } from '../tasks.js';

const CONTAINERS = [
  ['Container', '', ({ id }) => id],
  ['CPU', '.number', ({ Cpu }) => percent(Cpu)],
  ['Memory', '.number', ({ Memory }) => memory(Memory)],
];

export default function node(id, life) {
  const [history, tasks, page] = [plots(`/nodes/${id}`, life), taskTable(id), paging(25)];
  return () => {
    const [own, used] = [nodes.get(id), usage.get(id)];
    if (!own) return gone('node');
    const containers = Object.entries(used?.Containers ?? {}).map(([name, load]) => ({ id: name, ...load }));
    return [
      heading(own.Name, nodeBadge(nodeState(own)), nodeActions(own)),
      problem(own.Problem),
      facts({
        Role: sentence(own.Role),
        Address: own.Address,
        Processor: count(own.Cpus, 'CPU'),
        Memory: memory(own.Memory),
        Disk: size(used?.DiskSize || null),
        Version: own.Version,
        Labels: Object.entries(own.Labels).map((pair) => pair.join('=')).join(', '),
      }),
      own.State === 'ready' && history(),
      tasks(),
      containers.length > 0 && card('Other containers', null, page(containers, (rows) => table(CONTAINERS, rows))),
    ];
  };
}
