// The releases of a service and the revisions of a stack, each with what it changed.

import { h } from './dom.js';
import { imageName, moment, sentence } from './format.js';
import { badge, card, paging } from './parts.js';
import { stepList } from './plan.js';
import { changeList, revealFor } from './settings.js';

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
  const entry = ({ Version, At, Image, Changes: found }, at, all) => {
    const before = all[at - 1];
    const gap = found && before.Version < Version - 1 && h('p.muted', `Compared with release ${before.Version}:`);
    const body = found ? [gap, changeList(found)] : h('p', Version === 1 ? 'Created with ' : 'With ', h('code', imageName(Image)));
    return { title: `Release ${Version}`, at: At * 1000, changes: found ?? [], body };
  };
  return (releases) => show(releases.map(entry).reverse());
}

export function revisionList() {
  const show = history('Revisions');
  const entry = ({ Revision, CreatedAt, Cause, Restores, Message, Outcome, Error, Steps }) => ({
    title: `Revision ${Revision}`,
    at: CreatedAt,
    changes: Steps?.flatMap((step) => step.Changes) ?? [],
    body: [
      h('p', badge(Outcome), ` ${sentence(Cause)}${Restores ? ` to revision ${Restores}` : ''}${Message && `: ${Message}`}`),
      Error && h('p.signed.bad', sentence(Error)),
      Steps && (Steps.length ? stepList(Steps) : h('p.muted', 'No service differs.')),
    ],
  });
  return (entries) => entries.length > 0 && show(entries.map(entry));
}
