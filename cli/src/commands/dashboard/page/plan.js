// What a deployment would do, dangerous steps first.

import { h } from './dom.js';
import { count } from './format.js';
import { changeList, revealFor } from './settings.js';
import { changes } from './spec.js';

const TONES = { remove: 'bad', update: 'busy', create: 'good', keep: 'idle' };
// What the plan shows of a new service, apart from what is dangerous.
const ESSENTIAL = ['image', 'replicas', 'ports', 'volumes'];

export function planSteps(plan) {
  const steps = (verb, kind, names, more) => names.map((name) => ({ verb, kind, name, ...more?.(name) }));
  const compared = (name) => changes(plan.Specs?.[name]?.Before, plan.Specs?.[name]?.After);
  const rerun = (name) => {
    const mode = plan.Specs[name]?.After?.Mode;
    return (mode?.ReplicatedJob || mode?.GlobalJob) && { danger: 'Any change runs this job again.' };
  };
  const contents = (kind, { Removed, Updated, Created }) => [
    ...steps('remove', kind, Removed, () => ({ danger: 'Its content is deleted.' })),
    ...steps('update', kind, Updated, () => ({ note: 'gets new content' })),
    ...steps('create', kind, Created),
  ];
  const all = [
    ...steps('remove', 'Service', plan.Removed, () => ({ danger: 'Its tasks stop, and it is deleted with its logs. Named volumes stay.' })),
    // An older daemon sends no specs, only lines of text.
    ...steps('update', 'Service', plan.Updated, (name) => (plan.Specs ? { changes: compared(name), ...rerun(name) } : { note: plan.Changes[name]?.join(', ') })),
    ...steps('create', 'Service', plan.Created, (name) => plan.Specs && { changes: compared(name).filter((one) => one.danger || ESSENTIAL.includes(one.field)) }),
    ...contents('Secret', plan.Secrets),
    ...contents('Config', plan.Configs),
    ...steps('create', 'Network', plan.Networks),
    ...steps('keep', 'Service', plan.Unchanged, () => ({ note: 'is unchanged' })),
    ...steps('keep', 'Service', plan.Kept, () => ({ note: 'is not in the file' })),
  ];
  return all.sort((one, other) => !dangers(one) - !dangers(other));
}

const dangers = (step) => [step, ...(step.changes ?? [])].filter((one) => one.danger).length;

// `button` gets whether a step is dangerous.
export function planView(steps, button) {
  const found = steps.reduce((sum, step) => sum + dangers(step), 0);
  const row = ({ verb, kind, name, note, danger, changes }) => h('li',
    h('p', h(`span.badge.${TONES[verb]}`, verb), ` ${kind} `, h('b', name), note && h('span.muted', ` ${note}`)),
    danger && h('p.signed.bad', danger),
    changes && changeList(changes));
  return [
    found > 0 && h('p.notice.bad', h('b', `This plan has ${count(found, 'dangerous change')}.`)),
    h('ul.plan', steps.map(row)),
    h('div.tools.end', revealFor(steps.flatMap((step) => step.changes ?? [])), button(found > 0)),
  ];
}
