// Uses the dashboard on host0 of three hosts. The arguments are the socket of host2 and a directory for files.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const { dashboard, look, run, skep, until } = require('./setting');

const [third, directory] = process.argv.slice(2);
const CAUSE = 'cannot reach db:5432: <b>password</b> refused';
const SECRET = 'value-of-the-secret';
const STACK = `services:
  web:
    image: skep/whoami
    ports: ["8080:80"]
    environment: {RELEASE: one}
    secrets: [api_key]
    configs: [site]
    deploy: {replicas: 6, resources: {limits: {memory: 64M}}, update_config: {parallelism: 2, delay: 1h}}
  orders:
    image: busybox
    command: [sh, -c, 'echo first words; yes | head -n 300; i=0; while sleep 1; do let i+=1; echo order $$i is paid | tee -a /data/log; done']
    stop_signal: SIGKILL
    volumes: [data:/data]
    deploy: {placement: {constraints: [node.hostname==host1]}, update_config: {monitor: 1ms}}
  payments:
    image: busybox
    command: [sh, -c, 'echo starting; echo "${CAUSE}"; exit 3']
    deploy: {placement: {constraints: [node.hostname==host2]}}
  reports:
    image: skep/whoami
    deploy: {placement: {constraints: [node.labels.disk==ssd]}}
  migrate:
    image: busybox
    command: [echo, schema is current]
    deploy: {mode: replicated-job, placement: {constraints: [node.hostname==host0]}}
volumes: {data: {}}
secrets: {api_key: {external: true}}
configs: {site: {external: true}}
`;

let page;
const see = (text, on = page) => on.getByText(text).locator('visible=true').first().waitFor();
const go = (name, on = page) => on.getByRole('link', { name, exact: true }).first().click();
const tab = (name) => go(name, page.locator('.tabs'));
const row = (text) => page.getByRole('row').filter({ hasText: text }).first();
const press = (name, on = page) => on.getByRole('button', { name, exact: true }).click();
const inspect = (kind, name) => JSON.parse(skep(`${kind} inspect ${name}`))[0];
const running = (line) => skep(`${line} --format`, '{{.ID}} {{.Image}} {{.CurrentState}}').split('\n').filter((task) => task.includes(' Running'));

async function visit(menu, name) {
  await go(menu, page.locator('header'));
  await page.getByRole('heading', { name: menu, level: 1 }).waitFor();
  await go(name);
  await page.getByRole('heading', { name, level: 1 }).waitFor();
}

// Clicks an action, reads its consequences, and confirms.
async function act(verb, consequence, value) {
  await press(verb);
  const dialog = page.getByRole('dialog');
  if (value) await dialog.locator('input').fill(value);
  await see(consequence, dialog);
  if (['Roll back', 'Remove stack'].includes(verb)) await look(page, `confirm-${verb.split(' ')[0].toLowerCase()}`);
  await press(verb, dialog);
  await dialog.waitFor({ state: 'hidden' });
}

async function plan(text) {
  await go('Deploy');
  await page.getByLabel('Name of the stack').fill('shop');
  await page.getByLabel('YAML').fill(text);
  await press('Show plan');
}

async function deploysAfterAPlan() {
  await see('3 of 3 nodes ready');
  await see('host0', page.locator('header'));
  await go('Services');
  await see('There are no services yet');
  await plan('services: {web: {imag: a}}');
  await see('file:1:');
  assert.deepEqual(await page.locator('.gutter mark').allInnerTexts(), ['1']);
  fs.writeFileSync(`${directory}/content`, SECRET);
  for (const object of ['secret create api_key', 'secret create spare_key', 'config create site']) skep(object, `${directory}/content`);
  const prune = page.getByLabel('Remove what the file no longer names');
  await prune.check();
  await plan(STACK);
  await see('Service shop_web');
  assert.equal(skep('service ls -q'), '');
  await press('Deploy');
  await see('6/6');
  await go('Deploy');
  assert.ok(!(await prune.isChecked()));
  const next = STACK.replace('RELEASE: one', 'RELEASE: two');
  await plan(next.replace('data:/data', 'data2:/data').replace('{data: {}}', '{data2: {}}').replace('delay: 1h', 'delay: 90m'));
  await see('no longer see the data in volume shop_data.', page.locator('.plan > li').first());
  await see('1h30m');
  await page.locator('button.danger', { hasText: 'Deploy' }).waitFor();
  await look(page, 'deploy');
  // That changes the plan, so it must not happen between the plan and the deployment.
  await until(() => inspect('service', 'shop_payments').ReleaseStatus.State === 'failed');
  await plan(next);
  await see('Its release has failed, and is tried again.');
  await press('Show values');
  await see(/^two$/, page.locator('.plan'));
  await press('Hide values');
  skep('service update -d --label-add by=hand shop_reports');
  await press('Deploy');
  await see('Check the new plan');
  await press('Deploy');
  await see(/2 of 6 tasks replaced, next in \d+ minutes/);
  assert.equal(inspect('service', 'shop_web').UpdateStatus.State, 'updating');
}

async function showsWhy() {
  await see(CAUSE);
  await see(/\d+ restarts?\./, row('shop_payments'));
  await see('complete', row('shop_migrate'));
  await see('Last run');
  await look(page, 'services');
  await go('Overview');
  await see('Waiting for a node');
  await see(CAUSE);
  await look(page, 'overview');
  await go('shop_payments');
  await see(CAUSE, page.locator('.output'));
  await see('History of the task');
  await look(page, 'service-failing');
  await visit('Services', 'shop_reports');
  await see('Which nodes fit');
  await look(page, 'service-waiting');
}

async function followsAndSearchesLogs() {
  await visit('Services', 'shop_orders');
  await tab('Logs');
  await see('is paid');
  const last = (await page.getByRole('log').innerText()).match(/order (\d+) is paid\s*$/)[1];
  await see(`order ${Number(last) + 2} is paid`);
  await look(page, 'logs');
  assert.equal(await page.getByText('first words').count(), 0);
  await page.getByLabel('Search the log').fill('FIRST w');
  await see('first words');
  assert.equal(await page.locator('.log p').count(), 1);
}

async function opensAShell() {
  await tab('Overview');
  await go('shop_orders.1');
  await see('is paid');
  await look(page, 'task');
  await go('Shell in shop_orders.1');
  await press('Start a shell');
  await see('#', page.getByRole('log'));
  await page.keyboard.type('ls /; stty size; echo né$((6*7))x');
  await page.keyboard.press('Backspace');
  await page.keyboard.type(' | tee /data/typed; sleep 4242\n');
  await see('né42');
  await see(/^\d\d 1\d\d\s*$/);
  await look(page, 'shell');
  await until(() => skep('service exec shop_orders busybox ps').includes('sleep 4242'));
  assert.equal(skep('service exec shop_orders cat /data/typed'), 'né42');
  await go('Back to the task');
  await until(() => !/sleep 4242| sh$/m.test(skep('service exec shop_orders busybox ps')));
}

async function showsAStack() {
  await visit('Overview', 'shop');
  await see(/^3, deployed/);
  await see('shop_web', row('api_key'));
  await see('host1', row('shop_data'));
  await look(page, 'stack');
  await tab('Revisions');
  await see('RELEASE', page.locator('.history > li').first());
  await look(page, 'stack-revisions');
  await tab('File');
  await press('Show values');
  await see(/RELEASE: "?two/);
  await look(page, 'stack-file');
  assert.ok(!(await page.content()).includes(SECRET));
  await press('Hide values');
  await tab('Logs');
  await page.getByLabel('Search the log').fill('s');
  await see('schema is current');
  // Most tasks of shop_payments have ended, and still get their names.
  const names = async () => [...new Set(await page.locator('.log .cut').allInnerTexts())].filter((name) => !name.startsWith('shop_web')).sort();
  await until(async () => (await names()).join() === 'shop_migrate.1,shop_orders.1,shop_payments.1');
  await look(page, 'stack-logs');
  await tab('Events');
  await see('completed', row('shop_migrate.1'));
}

async function showsSettingsAndReleases() {
  await visit('Services', 'shop_web');
  await tab('Settings');
  for (const text of ['api_key, version 1', 'shop_default', '64M', /^1h$/, '••••••']) await see(text);
  assert.equal(await page.getByText(/^two$/).count(), 0);
  await look(page, 'service-settings');
  await tab('Releases');
  await see('RELEASE', page.locator('.history > li', { hasText: 'Release 2' }).locator('.changes'));
  await look(page, 'service-releases');
  await visit('Services', 'shop_migrate');
  await press('Run again');
  await press('Run again', page.getByRole('dialog'));
  await see('number 2');
  await see('Took');
  await look(page, 'job');
  await tab('Events');
  await see('release 2', row('Service shop_migrate changed'));
  assert.equal(await page.getByRole('row').filter({ hasText: 'shop_payments' }).count(), 0);
}

async function showsResources() {
  skep(`-H unix://${third} volume create shop_data`);
  await go('Resources');
  await see('holds the data of shop_orders.1', row('host1'));
  await see('this copy is not in use', row('host2'));
  await press('Measure sizes');
  await see(/\d (Ki)?B$/, row('host1'));
  await look(page, 'volumes');
  await tab('Secrets');
  await see('no service', row('spare_key'));
  await see('shop_web', row('api_key'));
  await look(page, 'secrets');
  await tab('Configs');
  await see('shop_web', row('site'));
  await tab('Networks');
  await see('shop_web', row('ingress'));
  await see('shop_orders', row('shop_default'));
  await look(page, 'networks');
  await tab('Disks');
  await page.getByLabel('Node').selectOption({ label: 'host1' });
  await see('shop_orders', row('shop_data'));
  await see('shop_orders', row('busybox'));
  await look(page, 'disks');
}

async function showsEvents() {
  await go('Events', page.locator('header'));
  await see(/^host2$/, page.getByRole('row').filter({ hasText: 'Volume shop_data created' }));
  await look(page, 'events');
  skep(`-H unix://${third} volume rm shop_data`);
  await see('host2', row('Volume shop_data removed'));
  await page.getByLabel('Find an event').fill('service shop_web created');
  await until(async () => (await page.locator('tbody tr').count()) === 1);
  await page.getByLabel('Find an event').fill('');
  await press('Warnings and errors');
  await see(/^error$/, row(CAUSE));
  await see('host2', row('shop_payments.1'));
  await until(async () => (await page.locator('tbody .badge.idle').count()) === 0);
}

async function showsPlotsAndWhatADrainDoes() {
  for (const [menu, name, capacity] of [['Services', 'shop_web', '384 MiB limit'], ['Overview', 'host1', /iB capacity/]]) {
    await visit(menu, name);
    await page.getByRole('slider', { name: /Memory, at most .*iB/ }).waitFor();
    await see(capacity);
    await see(/release 2/i, page.locator('.marked'));
    await look(page, name === 'host1' ? 'node' : 'service-updating');
  }
  await press('Drain');
  await see('It would be down until host1 is active again');
  await page.locator('dialog button.danger').waitFor();
  await look(page, 'confirm-drain');
  await press('Cancel');
}

async function changesServices() {
  await visit('Services', 'shop_orders');
  const tasks = () => running('service ps shop_orders');
  const first = tasks()[0].split(' ')[0];
  // By keyboard: Escape changes nothing, and the focus returns to the button.
  await page.getByRole('button', { name: 'Remove' }).press('Enter');
  await see('it is deleted');
  await page.keyboard.press('Escape');
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Remove');
  await act('Restart', 'The service is down meanwhile');
  await until(() => tasks().some((task) => !task.startsWith(first)));
  skep('tag busybox busybox:2');
  await act('Update image', /^busybox:2/, 'busybox:2');
  await until(() => tasks().some((task) => task.includes('busybox:2')));
  await see('busybox:2', page.locator('.facts'));
  await act('Roll back', /^busybox:latest/);
  await until(() => tasks().some((task) => !task.includes('busybox:2')));
  await see(/^ok$/, page.locator('.heading'));
  await act('Scale', 'Needs consent (shared-volume:shop_orders)', '3');
  await until(() => tasks().length === 3);
  await act('Remove', 'Named volumes stay');
  assert.doesNotMatch(skep('service ls'), /shop_orders/);
}

async function changesNodes() {
  await visit('Overview', 'host2');
  await act('Drain', 'start again on other nodes');
  await until(() => running('node ps host2').length === 0);
  await act('Activate', 'gets tasks again');
  assert.equal(inspect('node', 'host2').Spec.Availability, 'active');
  skep(`-H unix://${third} swarm leave`);
  await go('Overview');
  await see('2 of 3 nodes ready');
  await look(page, 'overview-down');
  await go('host2');
  await act('Remove', 'forgets this node');
  assert.doesNotMatch(skep('node ls'), /host2/);
}

async function keepsOthersOut(open, used) {
  const stranger = await open(used);
  await see('was used before', stranger);
  await look(stranger, 'outside');
  await stranger.close();
  const token = await page.evaluate(() => JSON.parse(localStorage.skep).Token);
  const status = (target, headers) => new Promise((resolve) => {
    http.get(new URL(target, used), { headers: { 'x-skep-token': token, ...headers } }, (answer) => resolve(answer.resume().statusCode));
  });
  const tried = [{}, { 'x-skep-token': 'x' }, { origin: 'http://127.0.0.1:1' }, { host: 'other.example' }].map((headers) => status('/api/why/shop', headers));
  assert.deepEqual(await Promise.all([...tried, status('/api/swarm/unlockkey')]), [200, 401, 403, 403, 404]);
}

async function onlyReadsBySsh(open) {
  const script = (name, text) => fs.writeFileSync(`${directory}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script('ssh', 'while [ "$1" != -- ]; do shift; done\nshift 2\nexec sh -c "$*"');
  script('xdg-open', `ln -s "$1" ${directory}/opened.html`);
  const variables = { PATH: `${directory}:${path.dirname(process.env.SKEP)}:${process.env.PATH}`, HOME: directory };
  const server = await dashboard(`-H ${process.env.SKEP_HOST.replace('unix://', 'ssh://far')} dashboard --read-only --open`, variables);
  await until(() => fs.existsSync(`${directory}/opened.html`));
  const reader = await open(`file://${directory}/opened.html`);
  await go('shop_payments', reader);
  await see('History of the task', reader);
  assert.equal(await reader.getByRole('button', { name: /Remove|Scale/ }).count(), 0);
  const remove = async () => (await fetch('/api/stacks/shop', { method: 'DELETE', headers: { 'x-skep-token': JSON.parse(localStorage.skep).Token } })).status;
  assert.equal(await reader.evaluate(remove), 403);
  server.stop();
  await see('not live', reader);
  await reader.close();
}

async function outlivesARestartAndRemovesTheStack() {
  await go('Services');
  // A page that misses one of its files loads again by itself.
  let asked = 0;
  await page.route('**/plots.js', (route) => (asked++ ? route.continue() : route.abort()));
  await page.reload({ waitUntil: 'commit' });
  await see('shop_web');
  skep('system restart');
  skep('service create -d --name later --replicas 0 skep/whoami');
  await see('Without a stack');
  await go('shop');
  await act('Remove stack', 'These ports close: 8080');
  assert.equal(skep('service ls --format {{.Name}}'), 'later');
}

run(async (open) => {
  const address = (await dashboard('dashboard')).address();
  page = await open(address);
  const steps = [
    deploysAfterAPlan, showsWhy, followsAndSearchesLogs, opensAShell, showsAStack, showsSettingsAndReleases, showsResources, showsEvents,
    showsPlotsAndWhatADrainDoes, changesServices, changesNodes, keepsOthersOut, onlyReadsBySsh, outlivesARestartAndRemovesTheStack,
  ];
  for (const step of steps) {
    await step(open, address);
    console.log(`${step.name}: done after ${Math.round(process.uptime())} s`);
  }
});
