// How the backups of volumes have gone.

import { backupAction } from './actions.js';
import { h } from './dom.js';
import { age, bytesOf, sentence } from './format.js';
import { badge, card, table } from './parts.js';

function state({ Protection }) {
  const { InProgress, Failed, LastSuccess } = Protection?.Backup ?? {};
  if (InProgress) return badge('saving');
  return Failed ? badge('failed') : LastSuccess ? badge('ok') : h('span.badge.idle', 'none');
}

function last({ Protection }) {
  const { InProgress, DoneBytes, TotalBytes, LastSuccess, Target, Error } = Protection?.Backup ?? {};
  return [
    h('p.muted', LastSuccess ? `Saved to ${Target} ${age(Date.parse(LastSuccess) / 1000)}` : 'Never saved'),
    InProgress && TotalBytes > 0 && h('p.muted', bytesOf(DoneBytes, TotalBytes)),
    Error && h('p.signed.bad', sentence(Error)),
  ];
}

export const BACKUP = ['Backup', '.act', (volume) => h('div.tools', state(volume), backupAction(volume))];
const COLUMNS = [
  ['Volume', '', (volume) => [h('b', volume.Name), h('span.muted', ` on ${volume.Hostname}`), last(volume)]],
  ['Schedule', '.wide.kind', ({ Protection }) => Protection?.Schedule || 'none'],
  BACKUP,
];

export const backupCard = (volumes) => volumes.length > 0 && card('Backups', null, table(COLUMNS, volumes));
