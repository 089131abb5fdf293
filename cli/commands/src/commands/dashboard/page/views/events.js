// The timeline and the events of the whole swarm.

import { h } from '../dom.js';
import events from '../events.js';
import { heading, tabs } from '../parts.js';
import timeline from '../timeline.js';

const framed = (start) => (_, life) => {
  const body = start(life);
  return () => [heading('Events', h('span.muted', 'of all nodes')), tabs('Events', [['All events', '#/events'], ['Timeline', '#/timeline']]), body()];
};

export const allEvents = framed(events);
export const wholeTimeline = framed(timeline);
