// What a deployment would do. The daemon says it, dangerous steps first.

import { h } from './dom.js';
import { count, sentence } from './format.js';
import { changeList, revealFor } from './settings.js';

const TONES = { remove: 'bad', update: 'busy', create: 'good', keep: 'idle' };

export const stepList = (steps) => h('ul.plan', steps.map(({ Action, Kind, Name, Dangers, Notes, Changes }) => h('li',
  h('p', h(`span.badge.${TONES[Action]}`, Action), ` ${sentence(Kind)} `, h('b', Name)),
  Dangers.map((text) => h('p.signed.bad', text)),
  Changes.length > 0 && changeList(Changes),
  Notes.map((text) => h('p.muted', text)))));

export const dangers = (steps) => steps.flatMap((step) => [...step.Dangers, ...step.Changes.filter((one) => one.Danger)]).length;

// `button` gets whether a step is dangerous.
export function planView({ Steps }, button) {
  const changes = Steps.flatMap((step) => step.Changes);
  const found = dangers(Steps);
  return [
    found > 0 && h('p.notice.bad', h('b', `This plan has ${count(found, 'dangerous change')}.`)),
    stepList(Steps),
    h('div.tools.end', revealFor(changes), button(found > 0)),
  ];
}
