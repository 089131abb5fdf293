// Shows what `skep why` says.

import { h } from './dom.js';
import { moment, natural, sentence, shortDigests } from './format.js';
import { badge, worstFirst } from './parts.js';

const NODES_MAX = 12;

// The evidence comes first, then how it came about.
export function explanation(why) {
  return [
    why.LogTail && [h('p.label', 'Its last lines'), h('pre.output', why.LogTail.join('\n'))],
    why.Nodes && verdicts(why.Nodes),
    why.Parts?.toSorted(worstFirst).map(part),
    why.Chain && [h('p.label', `History of the ${why.Kind}`), h('ol.chain', why.Chain.map(step))],
    why.Next && h('p', h('b', 'What happens next: '), why.Next),
  ];
}

const step = ({ At, By, What }) => h('li', h('time', moment(At)), h('span.muted', By), h('span', shortDigests(What)));

function verdicts(all) {
  const verdict = ({ Node, Fits, Verdict }) => h(`li.signed.${Fits ? 'good' : 'bad'}`, h('b', Node), ' ', Verdict);
  all.sort((one, other) => other.Fits - one.Fits || natural(one.Node, other.Node));
  const more = all.length - NODES_MAX;
  return [h('p.label', 'Which nodes fit'), h('ul', all.slice(0, NODES_MAX).map(verdict), more > 0 && h('li.muted', `and ${more} more`))];
}

function part(why, at) {
  const summary = h('summary', h('b', why.Name), ' ', badge(why.State), ' ', sentence(why.Reason.replace(/^task: /, '')));
  return h('details', { open: at === 0 && why.LogTail !== undefined }, summary, h('div.body', explanation(why)));
}
