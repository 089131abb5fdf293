// The volumes and images of a node, largest first. Only one node is asked, because it reads all files of its volumes.

import { resource } from '../api.js';
import { changing, h } from '../dom.js';
import { bytes, count, imageName, shortId } from '../format.js';
import { bar, card, empty, heading, paging, problem, table } from '../parts.js';
import { swarmResources, users } from '../resources.js';
import { nodes, services, sorted, tasksOf, usage } from '../swarm.js';
import { resourceTabs } from './resources.js';

function image({ Id, RepoTags, RepoDigests, Size, Containers }, node) {
  const name = RepoTags?.join(', ') || `${RepoDigests?.[0]?.split('@')[0] ?? 'no name'} (${shortId(Id)})`;
  const here = tasksOf(node).map((task) => services.get(task.Service));
  const digests = [Id, ...(RepoDigests ?? []).map((one) => one.split('@')[1])];
  const named = here.filter(({ Image }) => digests.includes(Image.split('@')[1]) || RepoTags?.includes(imageName(Image)));
  return { id: Id, name, size: Size, containers: Containers, named: Object.fromEntries(named.map(({ Name }) => [Name, 'current'])) };
}

function volume({ Name, UsageData }, known) {
  return { id: Name, name: Name, size: UsageData.Size, containers: UsageData.RefCount, named: known?.find((one) => one.Name === Name)?.Users ?? {} };
}

function usedBy({ named, containers }) {
  if (Object.keys(named).length) return users(named);
  return containers > 0 ? count(containers, 'container') : h('span.muted', 'nothing');
}

function list(title, all, total, page) {
  all.sort((one, other) => other.size - one.size);
  const columns = [
    ['Name', '', ({ name }) => name],
    ['Used by', '', usedBy],
    [h('span.unseen', 'Share'), '.wide.image', ({ size }) => bar(size / total, 'idle')],
    ['Size', '.number', ({ size }) => bytes(size)],
  ];
  if (!all.length) return card(title, null, empty(`This node has no ${title.toLowerCase()}.`));
  return card(title, h('span.muted', `${bytes(total)} in total`), page(all, (rows) => table(columns, rows)));
}

export default function disks(_, life) {
  const [disk, known, imagePage, volumePage] = [resource(life), swarmResources(life), paging(25), paging(25)];
  let [chosen, round] = ['', 0];
  return () => {
    if (!nodes.has(chosen)) chosen = sorted(nodes)[0].id;
    const [{ value, error }, used] = [disk(`/nodes/${chosen}/df`, round), usage.get(chosen)];
    const options = sorted(nodes).map(({ id, Name }) => h('option', { key: id, value: id, selected: id === chosen }, Name));
    const volumes = value?.Volumes.map((one) => volume(one, known().value?.Volumes));
    return [
      heading('Resources', null,
        h('select', { 'aria-label': 'Node', onchange: changing(({ target }) => (chosen = target.value)) }, options),
        h('button', { onclick: changing(() => round++) }, 'Measure again')),
      resourceTabs(),
      problem(error),
      used?.DiskSize > 0 && h('p.muted', `${nodes.get(chosen).Name} has ${bytes(used.DiskSize - used.Node.Disk)} of ${bytes(used.DiskSize)} free.`),
      !value && !error && h('div.card', empty('Measuring…')),
      value && list('Volumes', volumes, volumes.reduce((sum, { size }) => sum + size, 0), volumePage),
      value && list('Images', value.Images.map((one) => image(one, chosen)), value.LayersSize, imagePage),
    ];
  };
}
