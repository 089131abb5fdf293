// Uses the dashboard on host0 of three hosts. The arguments are the socket of host2 and a folder for files.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const http = require('node:http');
const path = require('node:path');
const { dashboard, look, run, skep, until } = require('./setting');

const [third, folder] = process.argv.slice(2);
const CAUSE = 'cannot reach db:5432: <b>password</b> refused';
const STACK = `services:
  web:
    image: skep/whoami
    ports: ["8080:80"]
    environment: {RELEASE: one}
    deploy: {replicas: 6, update_config: {parallelism: 2, delay: 1h}}
  orders:
    image: busybox
    command: [sh, -c, 'echo first words; yes | head -n 300; i=0; while sleep 1; do let i+=1; echo order $$i is paid | tee -a /data/log; done']
    stop_signal: SIGKILL
    volumes: [data:/data]
    deploy: {placement: {constraints: [node.hostname==host1]}, update_config: {monitor: 1ms}}
  payments:
    image: busybox
    command: [sh, -c, 'echo starting; echo "${CAUSE}"; exit 3']
  reports:
    image: skep/whoami
    deploy: {placement: {constraints: [node.labels.disk==ssd]}}
volumes: {data: {}}
`;

let page;
const see = (text, on = page) => on.getByText(text).locator('visible=true').first().waitFor();
const go = (name, on = page) => on.getByRole('link', { name, exact: true }).first().click();
const press = (name, on = page) => on.getByRole('button', { name, exact: true }).click();
const inspect = (kind, name) => JSON.parse(skep(`${kind} inspect ${name}`))[0];
const running = (line) => skep(`${line} --format`, '{{.ID}} {{.Image}} {{.CurrentState}}').split('\n').filter((task) => task.includes(' Running'));

async function visit(menu, name) {
  await go(menu);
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
  if (['Scale', 'Remove stack'].includes(verb)) await look(page, `confirm-${verb.split(' ')[0].toLowerCase()}`);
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
  await see('3 of 3 ready');
  await look(page, 'nodes-empty');
  await go('Services');
  await see('There are no services yet');
  await look(page, 'services-empty');
  await plan('services: {web: {imag: a}}');
  await see('file:1:');
  await plan(STACK);
  await see('Service shop_web');
  assert.equal(skep('service ls -q'), '');
  await press('Deploy');
  await see('6/6');
  await plan(STACK.replace('RELEASE: one', 'RELEASE: two'));
  await see('RELEASE=two');
  await look(page, 'deploy');
  skep('service update -d --label-add by=hand shop_reports');
  await press('Deploy');
  await see('Check the new plan');
  await press('Deploy');
  await see('2 of 6 tasks replaced');
  assert.equal(inspect('service', 'shop_web').UpdateStatus.State, 'updating');
}

async function showsWhy() {
  await see(CAUSE);
  await look(page, 'services');
  await go('Nodes');
  await see('Waiting for a node');
  await see(CAUSE);
  await look(page, 'nodes');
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
  await go('Logs');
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
  await go('Overview');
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

async function showsPlotsEventsAndStorage() {
  await go('Events');
  await page.getByLabel('Find an event').fill('service create');
  await until(async () => (await page.locator('tbody tr').count()) === 4);
  await page.getByLabel('Find an event').fill('');
  await look(page, 'events');
  await go('Storage');
  await page.getByLabel('Node').selectOption({ label: 'host1' });
  await see('shop_data');
  await see('busybox');
  await look(page, 'storage');
  for (const [menu, name, picture] of [['Nodes', 'host1', 'node'], ['Services', 'shop_web', 'service-updating']]) {
    await visit(menu, name);
    await page.getByRole('slider', { name: /Memory, at most .*iB/ }).waitFor();
    await look(page, picture);
  }
}

async function changesServices() {
  await visit('Services', 'shop_orders');
  const tasks = () => running('service ps shop_orders');
  const first = tasks()[0].split(' ')[0];
  // By keyboard: Escape changes nothing, and the focus returns to the button.
  await page.getByRole('button', { name: 'Remove' }).press('Enter');
  await see('cannot be undone');
  await page.keyboard.press('Escape');
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Remove');
  await act('Restart', 'does not answer in between');
  await until(() => tasks().some((task) => !task.startsWith(first)));
  skep('tag busybox busybox:2');
  await act('Update image', 'This replaces 1 task', 'busybox:2');
  await until(() => tasks().some((task) => task.includes('busybox:2')));
  await see('busybox:2', page.locator('.facts'));
  await act('Roll back', /busybox:2.* -> busybox:latest/);
  await until(() => tasks().some((task) => !task.includes('busybox:2')));
  await see(/^ok$/, page.locator('.heading'));
  await act('Scale', 'This starts 2 tasks', '3');
  await until(() => tasks().length === 3);
  await act('Remove', 'Named volumes stay');
  assert.doesNotMatch(skep('service ls'), /shop_orders/);
}

async function changesNodes() {
  await visit('Nodes', 'host2');
  await act('Drain', 'start again on other nodes');
  await until(() => running('node ps host2').length === 0);
  await act('Activate', 'gets tasks again');
  assert.equal(inspect('node', 'host2').Spec.Availability, 'active');
  skep(`-H unix://${third} swarm leave`);
  await go('Nodes');
  await see('2 of 3 ready');
  await look(page, 'nodes-down');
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
  const script = (name, text) => fs.writeFileSync(`${folder}/${name}`, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  script('ssh', 'while [ "$1" != -- ]; do shift; done\nshift 2\nexec sh -c "$*"');
  script('xdg-open', `ln -s "$1" ${folder}/opened.html`);
  const variables = { PATH: `${folder}:${path.dirname(process.env.SKEP)}:${process.env.PATH}`, HOME: folder };
  const server = await dashboard(`-H ${process.env.SKEP_HOST.replace('unix://', 'ssh://far')} dashboard --read-only --open`, variables);
  await until(() => fs.existsSync(`${folder}/opened.html`));
  const reader = await open(`file://${folder}/opened.html`);
  await go('shop_payments', reader);
  await see('History of the service', reader);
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
  await act('Remove stack', 'These ports close: 8080');
  assert.equal(skep('service ls --format {{.Name}}'), 'later');
}

run(async (open) => {
  const address = (await dashboard('dashboard')).address();
  page = await open(address);
  const steps = [
    deploysAfterAPlan, showsWhy, followsAndSearchesLogs, opensAShell, showsPlotsEventsAndStorage, changesServices, changesNodes,
    keepsOthersOut, onlyReadsBySsh, outlivesARestartAndRemovesTheStack,
  ];
  for (const step of steps) {
    await step(open, address);
    console.log(`${step.name}: done after ${Math.round(process.uptime())} s`);
  }
});
