// The images and volumes of a node, largest first. Only one node is asked, because it reads all files of its volumes.

import { resource } from '../api.js';
import { changing, h } from '../dom.js';
import { count, shortId, size } from '../format.js';
import { bar, card, empty, heading, paging, problem, table } from '../parts.js';
import { nodes, sorted, usage } from '../swarm.js';

function image({ Id, RepoTags, RepoDigests, Size, Containers }) {
  const name = RepoTags?.join(', ') || `${RepoDigests?.[0]?.split('@')[0] ?? 'no name'} (${shortId(Id)})`;
  return { id: Id, name, bytes: Size, users: Containers };
}

const volume = ({ Name, UsageData }) => ({ id: Name, name: Name, bytes: UsageData.Size, users: UsageData.RefCount });

function list(title, all, total, page) {
  all.sort((one, other) => other.bytes - one.bytes);
  const columns = [
    ['Name', '', ({ name }) => name],
    ['Used by', '.state', ({ users }) => (users > 0 ? count(users, 'container') : h('span.muted', 'nothing'))],
    [h('span.unseen', 'Share'), '.wide.image', ({ bytes }) => bar(bytes / total, 'idle')],
    ['Size', '.number', ({ bytes }) => size(bytes)],
  ];
  if (!all.length) return card(title, null, empty(`This node has no ${title.toLowerCase()}.`));
  return card(title, h('span.muted', `${size(total)} together`), page(all, (rows) => table(columns, rows)));
}

export default function storage(_, life) {
  const [disk, imagePage, volumePage] = [resource(life), paging(25), paging(25)];
  let [chosen, round] = ['', 0];
  return () => {
    if (!nodes.has(chosen)) chosen = sorted(nodes)[0].id;
    const [{ value, error }, used] = [disk(`/nodes/${chosen}/df`, round), usage.get(chosen)];
    const options = sorted(nodes).map(({ id, Name }) => h('option', { key: id, value: id, selected: id === chosen }, Name));
    const volumes = value?.Volumes.map(volume);
    return [
      heading('Storage', used?.DiskSize > 0 && h('span.muted', `${size(used.DiskSize - used.Node.Disk)} of ${size(used.DiskSize)} free`),
        h('select', { 'aria-label': 'Node', onchange: changing(({ target }) => (chosen = target.value)) }, options),
        h('button', { onclick: changing(() => round++) }, 'Measure again')),
      problem(error),
      !value && !error && h('div.card', empty('Measuring…')),
      value && list('Images', value.Images.map(image), value.LayersSize, imagePage),
      value && list('Volumes', volumes, volumes.reduce((sum, { bytes }) => sum + bytes, 0), volumePage),
    ];
  };
}
