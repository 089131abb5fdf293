// What has happened in the last hours, on one time axis: problems, releases, runs of jobs and backups.
// Its entries are like events, and also have a `lane`.

import { resource } from './api.js';
import { timeTicks } from './axes.js';
import { h } from './dom.js';
import { followEvents, subject, TONES, withoutRepeats } from './events.js';
import { bytes, clock, count, day, duration, imageName, moment } from './format.js';
import { empty, paging, problem, table, toggles } from './parts.js';
import { swarmResources } from './resources.js';
import { services, version } from './swarm.js';

const LANES = { Problem: 'Problems', Change: 'Changes', Job: 'Jobs', Backup: 'Backups' };
const RANGES = [['1 h', 1], ['12 h', 12], ['24 h', 24], ['7 d', 168]];
// A lane has so many places. Entries in one place share a mark.
const PLACES = 120;
const REFRESH_MS = 15000;
const RESULTS = { failed: 'error', missed: 'warning', skipped: 'warning' };
const WORST_FIRST = ['error', 'warning', 'info'];

const COLUMNS = [
  ['Time', '.clock', ({ At }) => moment(At)],
  ['Kind', '.state', ({ lane, Severity }) => h(`span.badge.${TONES[Severity]}`, lane.toLowerCase())],
  ['What happened', '', subject],
  ['Node', '.wide.time', ({ Node }) => Node || '–'],
];

const entry = (lane, At, Message, more) => ({ lane, At, Message, Severity: 'info', Node: '', ...more, id: `${lane} ${more.Name} ${more.Node} ${At} ${Message}` });
const ofService = (ID, Name) => ({ Kind: 'service', ID, Name, Service: Name });

// Starts and stops of tasks would hide the rest, and a release says more than the event of its change.
const isNotable = ({ Severity, Kind, Message }) => Severity !== 'info' || (['service', 'node'].includes(Kind) && !/^changed(: release \d+)?$/.test(Message));

function releases(all) {
  const known = all.filter(({ Service }) => services.has(Service));
  return known.map(({ Service, Version, At, Image }) => entry('Change', At * 1000, `got release ${Version}, with ${imageName(Image)}`, ofService(Service, services.get(Service).Name)));
}

function runs({ ID, Name, Runs }) {
  return Runs.map(({ Run, Result, Message, Count, DueAt, StartedAt, EndedAt }) => {
    const took = StartedAt && EndedAt && ` after ${duration(Math.max(1, Math.round((Date.parse(EndedAt) - Date.parse(StartedAt)) / 1000)))}`;
    const what = Run ? `run ${Run} ${Result === 'running' ? 'started' : Result}${took}` : `${Result} ${count(Count, 'scheduled time')}`;
    return entry('Job', Date.parse(EndedAt || StartedAt || DueAt), `${what}${Message && `: ${Message}`}`, { ...ofService(ID, Name), Severity: RESULTS[Result] ?? 'info' });
  });
}

// The swarm knows each volume's last attempt. Earlier backups are listed only in the targets, which only admins may read.
function backups(volumes, repositories) {
  const ofVolume = (Name, Node) => ({ Kind: 'volume', Name, Node, Service: Object.keys(volumes.find((one) => one.Name === Name)?.Users ?? {})[0] ?? '' });
  const listed = repositories.filter(({ Volume }) => Volume).flatMap(({ Volume, Target, Backups }) => Backups.map(({ Time, Size, Hostname }) => (
    entry('Backup', Date.parse(Time), `was saved to ${Target} (${bytes(Size)})`, ofVolume(Volume, Hostname)))));
  const last = volumes.filter(({ Protection }) => Protection).flatMap(({ Name, Hostname, Protection: { Backup } }) => [
    Backup.Failed && entry('Backup', Date.parse(Backup.LastAttempt), `was not saved: ${Backup.Error}`, { ...ofVolume(Name, Hostname), Severity: 'error' }),
    Backup.LastSuccess && !listed.some((one) => one.Name === Name) && entry('Backup', Date.parse(Backup.LastSuccess), `was saved to ${Backup.Target}`, ofVolume(Name, Hostname)),
  ]);
  return [...listed, ...last.filter(Boolean)];
}

function lanes(entries, from, until) {
  const left = (at) => `${((at - from) / (until - from)) * 100}%`;
  const marks = (lane) => {
    const places = Map.groupBy(entries.filter((one) => one.lane === lane), ({ At }) => Math.floor(((At - from) / (until - from)) * PLACES));
    return [...places.values()].map((all) => {
      const worst = WORST_FIRST.map((severity) => all.find(({ Severity }) => Severity === severity)).find(Boolean);
      const title = `${moment(worst.At)} ${worst.Name} ${worst.Message}${all.length > 1 ? `, and ${all.length - 1} more` : ''}`;
      return h(`span.${TONES[worst.Severity]}`, { title, style: { left: left(Math.min(worst.At, until)) } });
    });
  };
  const isLong = until - from > 2 * 86400e3;
  const ticks = timeTicks(from / 1000, until / 1000).map((at) => at * 1000).filter((at) => !isLong || (new Date(at).getHours() < 6));
  // The table below has the same in words.
  return h('div.lanes', { 'aria-hidden': 'true' },
    Object.entries(LANES).map(([lane, title]) => [h('span.muted', title), h('div.lane', marks(lane))]),
    h('div.axis', ticks.map((at) => h('span', { style: { left: left(at) } }, isLong ? day(at) : clock(at)))));
}

export default function timeline(life, belongs = () => true) {
  const events = followEvents(life, (event) => isNotable(event) && belongs(event));
  const [readReleases, readJobs, readBackups, readResources, page] = [resource(life), resource(life), resource(life), swarmResources(life), paging(50)];
  let hours = 24;
  return () => {
    const until = Date.now();
    const [from, stamp] = [until - hours * 3600e3, `${version} ${Math.floor(until / REFRESH_MS)}`];
    const [released, jobs, resources] = [readReleases('/overview/releases', stamp), readJobs('/jobs', stamp), readResources()];
    const volumes = resources.value?.Volumes ?? [];
    // Targets are read only when there is a new backup.
    const saved = volumes.map(({ Protection }) => Protection?.Backup.LastSuccess).filter(Boolean).join();
    const others = [...releases(released.value ?? []), ...(jobs.value ?? []).flatMap(runs), ...backups(volumes, (saved && readBackups('/backups', saved).value) || [])];
    const all = [...events.all.map((one) => ({ ...one, lane: one.Severity === 'info' ? 'Change' : 'Problem' })), ...others.filter(belongs)];
    const shown = all.filter(({ At }) => At >= from).sort((one, other) => other.At - one.At);
    return [
      events.notices(),
      problem(released.error || jobs.error || resources.error),
      h('section.card',
        h('div.top', h('h2', 'What happened'), toggles('Time range', RANGES, hours, (value) => (hours = value))),
        lanes(shown, from, until),
        shown.length ? h('div.events', page(withoutRepeats(shown), (rows) => table(COLUMNS, rows))) : empty('Nothing has happened in this time.')),
    ];
  };
}
