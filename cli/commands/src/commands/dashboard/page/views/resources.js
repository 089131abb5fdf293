// The volumes, secrets, configs and networks of the whole swarm.

import { call, session } from '../api.js';
import { BACKUP } from '../backups.js';
import { h, redraw } from '../dom.js';
import { empty, filter, heading, paging, problem, table, tabs } from '../parts.js';
import { COLUMNS, rowsOf, sizeColumn, swarmResources } from '../resources.js';
import { nodes } from '../swarm.js';

const NOTES = { Secrets: 'The values of secrets are never shown.', Volumes: 'A volume is on one node. Volumes of the same name on other nodes have their own data.' };

// Only an admin may measure a node's disk.
const isAdmin = () => session.Role === 'admin';

export const resourceTabs = () => tabs('Resources', ['Volumes', 'Secrets', 'Configs', 'Networks', ...(isAdmin() ? ['Disks'] : [])].map((name) => [name, `#/${name.toLowerCase()}`]));

export const resources = (kind) => (_, life) => {
  const [read, search, page, sizes] = [swarmResources(life), filter('Find a name or user'), paging(50), volumeSizes(life)];
  return () => {
    const { value, error } = read();
    const all = value ? rowsOf(value, kind) : [];
    const shown = all.filter((one) => search.fits(one.Name, one.Hostname ?? '', ...Object.keys(one.Users)));
    const none = !value ? 'Loading…' : all.length ? 'Nothing matches.' : `The swarm has no ${kind.toLowerCase()}.`;
    return [
      heading('Resources', null, search.field, kind === 'Volumes' && isAdmin() && all.length > 0 && sizes.button(shown)),
      resourceTabs(),
      problem(error || sizes.errors.join('; ')),
      h('div.card', shown.length ? page(shown, (rows) => table([...COLUMNS[kind], ...(kind === 'Volumes' ? [BACKUP] : []), ...sizes.columns], rows)) : empty(none)),
      NOTES[kind] && h('p.muted.small', NOTES[kind]),
    ];
  };
};

// A node reads all files of its volumes to measure them, so it is asked only on request, and one node at a time.
function volumeSizes(life) {
  const known = new Map();
  const state = { columns: [], errors: [], busy: false };
  const measure = async (volumes) => {
    if (state.busy) return;
    Object.assign(state, { busy: true, errors: [], columns: [sizeColumn(({ id }) => known.get(id))] });
    for (const id of new Set(volumes.map(({ Node }) => Node))) {
      if (nodes.get(id)?.State !== 'ready') continue;
      redraw();
      const disk = await call('GET', `/nodes/${id}/df`, undefined, life).catch(({ message }) => void state.errors.push(`${nodes.get(id)?.Name}: ${message}`));
      disk?.Volumes.forEach(({ Name, UsageData }) => known.set(`${Name} ${id}`, UsageData.Size));
    }
    state.busy = false;
    redraw();
  };
  state.button = (volumes) => h('button', { onclick: () => measure(volumes), 'aria-disabled': `${state.busy}` }, 'Measure sizes');
  return state;
}
