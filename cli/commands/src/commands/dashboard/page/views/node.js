// One node.

import { nodeActions } from '../actions.js';
import { resource } from '../api.js';
import { bytes, cpus, sentence } from '../format.js';
import { card, facts, gone, heading, nodeBadge, paging, problem, table } from '../parts.js';
import { plots } from '../plots.js';
import { COLUMNS, rowsOf, swarmResources } from '../resources.js';
import { nodes, nodeState, services, tasksOf, usage } from '../swarm.js';
import { taskTable } from '../tasks.js';

const CONTAINERS = [
  ['Container', '', ({ id }) => id],
  ['CPUs', '.number', ({ Cpu }) => cpus(Cpu)],
  ['Memory', '.number', ({ Memory }) => bytes(Memory)],
];

export default function node(id, life) {
  const [history, tasks, releases, resources] = [plots(`/nodes/${id}`, life), taskTable(id), resource(life), swarmResources(life)];
  const [containerPage, volumePage] = [paging(25), paging(25)];
  const volumes = () => resources().value && rowsOf(resources().value, 'Volumes').filter(({ Node }) => Node === id);
  const releasesHere = () => {
    const here = new Set(tasksOf(id).map((task) => task.Service));
    const { value } = releases('/overview/releases', [...here].map((service) => services.get(service).Release).join());
    return (value ?? []).filter((one) => here.has(one.Service)).map((one) => ({ ...one, Name: services.get(one.Service).Name }));
  };
  return () => {
    const [own, used] = [nodes.get(id), usage.get(id)];
    if (!own) return gone('node');
    const containers = Object.entries(used?.Containers ?? {}).map(([name, load]) => ({ id: name, ...load }));
    const capacity = { word: 'capacity', CPUs: own.Cpus, Memory: own.Memory, 'Disk space': used?.DiskSize };
    const copies = volumes();
    return [
      heading(own.Name, nodeBadge(nodeState(own)), nodeActions(own)),
      problem(own.Problem),
      facts({
        Role: sentence(own.Role),
        Address: own.Address,
        CPUs: own.Cpus,
        Memory: bytes(own.Memory),
        Disk: bytes(used?.DiskSize || null),
        Version: own.Version,
        Labels: Object.entries(own.Labels).map((pair) => pair.join('=')).join(', '),
      }),
      own.State === 'ready' && history({ capacity, releases: releasesHere() }),
      tasks(),
      copies?.length > 0 && card('Volumes', null, volumePage(copies, (rows) => table(COLUMNS.Volumes.slice(0, -1), rows))),
      containers.length > 0 && card('Other containers', null, containerPage(containers, (rows) => table(CONTAINERS, rows))),
    ];
  };
}
