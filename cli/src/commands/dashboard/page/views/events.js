// The events of the whole swarm.

import { h } from '../dom.js';
import events from '../events.js';
import { heading } from '../parts.js';

export default function allEvents(_, life) {
  const list = events(life);
  return () => [heading('Events', h('span.muted', 'of all nodes')), list()];
}
