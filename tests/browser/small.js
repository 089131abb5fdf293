// Shows a small made-up swarm, for what real hosts cannot give in a short test: hours of history, and the same picture each time.
// The argument is a directory for files. With SKEP_RENEW_DOCS, it writes docs/dashboard.png.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const http = require('node:http');
const { dashboard, look, run, until } = require('./setting');

const socket = `${process.argv[2]}/small.sock`;
const PICTURE = `${__dirname}/../../docs/dashboard.png`;
const [GIB, NOW] = [2 ** 30, Math.floor(Date.now() / 1000)];
const HOSTS = ['ams-1', 'ams-2', 'ams-3'];

// For each service, its image, the nodes of its slots, and what differs from a healthy one.
const SERVICES = {
  shop_web: ['shop/web:2.4.0', [0, 1, 2, 0, 1, 2], { State: 'updating', Reason: '6 of 6 tasks run; update in progress', UpToDate: 4, NextBatchAt: NOW + 130, Release: 8 }],
  shop_api: ['shop/api:1.9.2', [0, 1, 2]],
  shop_db: ['postgres:17', [1]],
  shop_cache: ['redis:7', [0]],
  shop_mailer: ['shop/mailer:1.3.0', [2], { State: 'failing', Running: 0, Restarts: 14, Reason: 'non-zero exit (1); its last line: smtp: authentication failed' }],
  shop_migrate: ['shop/api:1.9.2', [1], { Mode: 'replicated-job', Job: { State: 'complete', Run: 12, StartedAt: NOW - 400, EndedAt: NOW - 388 } }],
  edge_proxy: ['traefik:3', [0, 2]],
  ops_grafana: ['grafana/grafana:11', [0]],
  ops_metrics: ['prom/prometheus:v3', [2]],
  ops_backup: ['restic/restic:0.17', [1], { Mode: 'replicated-job', Job: { State: 'running', Run: 31, StartedAt: NOW - 95 }, State: 'waiting', Running: 0 }],
};

function overview() {
  const all = { Name: HOSTS[0], Nodes: {}, Services: {}, Tasks: {}, Usage: {} };
  HOSTS.forEach((Name, at) => {
    all.Nodes[`n${at}`] = { Name, Role: at ? 'manager' : 'leader', State: 'ready', Problem: '', Availability: 'active', Address: `192.0.2.${11 + at}`, Cpus: 4, Memory: 16 * GIB, Labels: {} };
    all.Usage[`n${at}`] = { Node: { Cpu: [1.12, 2.31, 0.84][at], Memory: [5.2, 9.7, 4.4][at] * GIB, Disk: [31, 88, 46][at] * GIB }, DiskSize: 160 * GIB, Tasks: {}, Containers: {} };
  });
  for (const [Name, [Image, places, more]] of Object.entries(SERVICES)) {
    const own = { Name, Stack: Name.split('_')[0], Image, Mode: 'replicated', Running: places.length, Desired: places.length, State: 'ok', Ports: [], Restarts: 0, Release: 1, ...more };
    all.Services[Name] = own;
    places.forEach((place, at) => {
      const State = own.Job?.State ?? (own.State === 'failing' ? 'restarting' : 'running');
      all.Tasks[`${Name}${at}`] = { Service: Name, Node: `n${place}`, Slot: at + 1, State, Since: NOW - 600, Outdated: at >= own.UpToDate, Restarts: own.Restarts };
      all.Usage[`n${place}`].Tasks[`${Name}${at}`] = { Cpu: 0.21, Memory: GIB / 5 };
    });
  }
  return all;
}

function history(seconds) {
  const load = (at) => {
    const wave = 1.5 + Math.sin(at / 9) / 3 + Math.sin(at * at) / 12;
    return { Cpu: wave, Memory: (1 + at / 200) * GIB, Disk: 0, Read: 0, Written: 2e5 * wave, Received: 1e6 * wave, Sent: 4e6 * wave, Pressure: [wave * 0.52, 0, 0] };
  };
  return { Until: NOW, Step: seconds / 90, Missing: [], Points: Array.from({ length: 90 }, (_, at) => load(at)) };
}

const RELEASES = [[6, 40000, '2.2.1'], [7, 2400, '2.3.0'], [8, 300, '2.4.0']].map(([Version, age, tag]) => ({ Service: 'shop_web', Version, At: NOW - age, Image: `shop/web:${tag}` }));
const SPEC = { Mode: { Replicated: { Replicas: 6 } }, TaskTemplate: { ContainerSpec: {}, Resources: { Limits: { NanoCPUs: 5e8, MemoryBytes: GIB / 2 } } } };
const VOLUME = { Name: 'shop_pgdata', Node: 'n1', Hostname: HOSTS[1], Users: { shop_db: 'current' }, Slots: ['shop_db.1'], Warnings: [] };
const ANSWERS = { shop_web: { Spec: SPEC, Releases: RELEASES }, releases: RELEASES, resources: { Volumes: [VOLUME] }, df: { Volumes: [], Images: [] } };
let [watcher, isDown, consented, pings] = [undefined, false, undefined, 0];

function drainPlan() {
  const step = { Action: 'update', Kind: 'node', Name: HOSTS[1], Dangers: [], Notes: ['This stops 5 tasks here.'], Changes: [] };
  if (!isDown) return { Steps: [step], Findings: [], Warnings: [] };
  return { Steps: [{ ...step, Dangers: ['shop_db.1 would start WITHOUT this data.'] }], Findings: [{ Consent: 'lost-data:shop_db' }], Warnings: [] };
}

const daemon = http.createServer((request, answer) => {
  const { pathname, searchParams } = new URL(request.url, 'http://daemon');
  const last = pathname.split('/').at(-1);
  if (last === 'overview') return (watcher = answer).write(`${JSON.stringify(overview())}\n`);
  if (pathname.includes('/plan/')) return answer.end(JSON.stringify(drainPlan()));
  if (last === '_ping') pings++;
  if (last === 'drain') consented = request.headers['skep-consent'];
  answer.end(JSON.stringify(last === 'history' ? history(searchParams.get('seconds')) : (ANSWERS[last] ?? {})));
}).listen(socket);

async function takesThePicture(page) {
  await page.getByText('4 of 6 tasks replaced').waitFor();
  await page.locator('header').getByText('production').waitFor();
  assert.equal(await page.locator('.attention li').count(), 2, 'a job that runs needs no attention');
  await page.setViewportSize({ width: 1160, height: 600 });
  const picture = await page.screenshot({ fullPage: true });
  assert.ok(picture.length < 150_000, `the picture has ${picture.length} bytes`);
  if (process.env.SKEP_RENEW_DOCS) fs.writeFileSync(PICTURE, picture);
}

async function findingsComeAndGo(page) {
  const send = (disk) => watcher.write(`${JSON.stringify({ Nodes: {}, Services: {}, Tasks: {}, Usage: {}, Findings: { disk } })}\n`);
  const row = page.locator('.attention li', { hasText: '/srv/disk' });
  send({ Severity: 'FAULT', Place: HOSTS[1], Failed: 'the disk at /srv/disk has 0 of 54 MiB left', Fix: 'remove files that are not needed, or enlarge the disk' });
  await row.waitFor();
  await look(page, 'findings');
  send(null);
  await row.waitFor({ state: 'detached' });
}

async function faultsLeaveRoomForServices(page) {
  const send = (finding) => watcher.write(`${JSON.stringify({ Findings: Object.fromEntries(Array.from({ length: 12 }, (_, at) => [`f${at}`, finding(at)])) })}\n`);
  send((at) => ({ Severity: 'FAULT', Place: HOSTS[at % 3], Failed: `rule ${at} is missing`, Fix: 'repair it' }));
  await page.getByText('Rule 0 is missing').waitFor();
  assert.deepEqual(await page.locator('.attention a').allInnerTexts(), ['shop_mailer', 'shop_web']);
  send(() => null);
}

async function plotsHaveTimesCapacityAndReleases(page) {
  const cpus = page.locator('figure').first();
  const texts = (selector, figure = cpus) => figure.locator(selector).allInnerTexts();
  await page.getByRole('link', { name: 'shop_web', exact: true }).click();
  await cpus.getByText('3.00 limit').waitFor();
  assert.deepEqual(await texts('.marks span'), ['r8']);
  await page.getByRole('button', { name: '1 h' }).click();
  await cpus.getByText('r7').waitFor();
  const times = await texts('.times span');
  assert.ok(times.length >= 3 && times.every((time) => /^\d\d:(00|15|30|45)$/.test(time)), times.join());
  await look(page, 'service-plots');
  await page.getByRole('link', { name: 'ams-1' }).first().click();
  await cpus.getByText('4.00 capacity').waitFor();
  await page.getByText('shop_web release 8').waitFor();
  assert.deepEqual(await texts('.scale span'), ['4.00', '2.00', '0']);
  assert.equal((await texts('.scale span', page.locator('figure').last()))[0], '100%');
}

async function aDrainIsPlannedAgainWhenItsNodeGoesDown(page) {
  const dialog = page.getByRole('dialog');
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('link', { name: HOSTS[1] }).click();
  await page.getByRole('button', { name: 'Drain' }).click();
  await dialog.getByText('This stops 5 tasks').waitFor();
  isDown = true;
  watcher.write(`${JSON.stringify({ Nodes: { n1: { ...overview().Nodes.n1, State: 'down' } }, Services: {}, Tasks: {}, Usage: {} })}\n`);
  await dialog.getByText('shop_db.1 would start WITHOUT this data').waitFor();
  await dialog.getByRole('button', { name: 'Drain' }).click();
  await dialog.waitFor({ state: 'hidden' });
  assert.equal(consented, 'lost-data:shop_db');
}

async function errorsEndWithTheirOutage(page) {
  await page.getByRole('link', { name: 'Resources' }).click();
  daemon.close();
  daemon.closeAllConnections();
  await page.getByText('not live').waitFor();
  await page.getByRole('link', { name: 'Disks' }).click();
  await until(async () => (await page.getByRole('alert').filter({ hasText: 'Cannot connect' }).count()) === 2);
  daemon.listen(socket);
  await page.getByText('This node has no images').waitFor();
  await until(async () => (await page.getByRole('alert').count()) === 0);
}

async function aDialogIsPlannedAgainAfterAnOutage(page) {
  const dialog = page.getByRole('dialog');
  await page.getByRole('link', { name: 'Overview' }).click();
  await page.getByRole('link', { name: HOSTS[1] }).click();
  daemon.close();
  daemon.closeAllConnections();
  await page.getByText('not live').waitFor();
  await page.getByRole('button', { name: 'Drain' }).click();
  await dialog.getByText('Cannot connect').waitFor();
  daemon.listen(socket);
  await dialog.getByText('would start WITHOUT this data').waitFor();
  await dialog.getByRole('button', { name: 'Cancel' }).click();
}

async function aQuietSwarmStaysLive(page) {
  const enough = pings + 5;
  await until(async () => {
    assert.equal(await page.getByText('not live').count(), 0);
    return pings >= enough;
  });
}

run(async (open) => {
  const page = await open((await dashboard(`-H unix://${socket} dashboard --name production`)).address());
  await takesThePicture(page);
  await findingsComeAndGo(page);
  await faultsLeaveRoomForServices(page);
  await plotsHaveTimesCapacityAndReleases(page);
  await aDrainIsPlannedAgainWhenItsNodeGoesDown(page);
  await errorsEndWithTheirOutage(page);
  await aDialogIsPlannedAgainAfterAnOutage(page);
  await aQuietSwarmStaysLive(page);
});
