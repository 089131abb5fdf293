// The releases of a service and the revisions of a stack, each with what it changed.

import { h } from './dom.js';
import { imageName, moment } from './format.js';
import { card, paging } from './parts.js';
import { changeList, revealFor } from './settings.js';
import { changes } from './spec.js';

// An entry has a `title`, a time `at`, a `body`, and the `changes` that the body shows.
function history(title) {
  const page = paging(5);
  const row = (entry, at) => h('li', { key: entry.title },
    h('div', h('b', entry.title), at === 0 && h('span.tag', 'current'), h('p', h('time', moment(entry.at)))),
    h('div.stack', entry.body));
  return (entries) => card(title, revealFor(entries.flatMap((one) => one.changes)), page(entries, (part) => h('ol.history', part.map(row))));
}

export function releaseList() {
  const show = history('Releases');
  const entry = ({ Version, At, Image, Spec }, at, all) => {
    const before = all[at - 1];
    const found = Spec && before?.Spec ? changes(before.Spec, Spec) : null;
    const gap = found && before.Version < Version - 1 && h('p.muted', `Compared with release ${before.Version}:`);
    const body = found ? [gap, changeList(found)] : h('p', Version === 1 ? 'Created with ' : 'With ', h('code', imageName(Image)));
    return { title: `Release ${Version}`, at: At * 1000, changes: found ?? [], body };
  };
  return (releases) => show(releases.map(entry).reverse());
}

export function revisionList() {
  const show = history('Revisions');
  const entry = ({ Revision, DeployedAt, Spec }, at, all) => {
    const byName = (spec) => new Map(spec?.Services.map((one) => [one.Name, one]));
    const [before, after] = [byName(all[at + 1]?.Spec), byName(Spec)];
    const only = (one, other) => [...one.keys()].filter((name) => !other.has(name));
    const changed = [...after].filter(([name]) => before.has(name)).map(([name, spec]) => [name, changes(before.get(name), spec)]).filter(([, found]) => found.length);
    const list = (label, names) => names.length > 0 && h('p', `${label}: ${names.join(', ')}`);
    const body = [
      list(all[at + 1] ? 'Added' : 'Services', only(after, before)),
      list('No longer in the file', only(before, after)),
      ...changed.map(([name, found]) => [h('b', name), changeList(found)]),
    ];
    const same = h('p.muted', 'No service differs.');
    return { title: `Revision ${Revision}`, at: DeployedAt, changes: changed.flatMap(([, found]) => found), body: body.some(Boolean) ? body : same };
  };
  return ({ Revision, UpdatedAt, Spec, Previous }) => Spec && show([{ Revision, DeployedAt: UpdatedAt, Spec }, ...Previous].map(entry));
}
