// Looks at a stack after a night with a release, a crash, runs of a job and backups, and puts things right. The arguments are
// the host's network namespace, a directory for backups, and one for files.

const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const fs = require('node:fs');
const { dashboard, look, run, skep, until } = require('./setting');

const [network, target, directory] = process.argv.slice(2);
const URL = 'http://shop.localhost';
const stack = (release) => `services:
  web:
    image: skep/whoami
    environment: {RELEASE: ${release}}
    deploy: {update_config: {monitor: 1s}, rollback_config: {monitor: 1s}, restart_policy: {delay: 1s}}
    x-skep: {http: "${URL}"}
  db:
    image: busybox
    command: [sh, -c, "echo row > /data/file; exec sleep 1000"]
    stop_grace_period: 1s
    deploy: {update_config: {monitor: 1s}}
    volumes: ["data:/data"]
  report:
    image: busybox
    command: [sh, -c, "exit 0"]
    deploy: {mode: replicated-job}
volumes:
  data: {x-skep: {backup: daily}}
`;

let page;
const see = (text, on = page) => on.getByText(text).locator('visible=true').first().waitFor();
const tab = (name) => page.locator('.tabs').getByRole('link', { name, exact: true }).click();
const row = (text) => page.getByRole('row').filter({ hasText: text }).first();
const press = (name, on = page) => on.getByRole('button', { name, exact: true }).click();
const containers = (service) => skep(`ps -q --filter name=${service}`);
const backups = () => skep('backup ls --format {{.Volume}}').split('\n').filter((name) => name === 'shop_data').length;
const history = () => skep('stack history shop --format {{.Revision}}').split('\n').length;

// The status of a request on the swarm's host.
function status() {
  const ask = "require('http').get({host: '127.0.0.1', headers: {host: 'shop.localhost'}}, (answer) => process.exit(console.log(`${answer.statusCode}`)))";
  return Number(execFileSync('nsenter', [`--net=${network}`, 'node', '-e', ask], { encoding: 'utf8' }));
}

function deploy(release) {
  fs.writeFileSync(`${directory}/stack.yml`, stack(release));
  skep('stack deploy -c', `${directory}/stack.yml`, 'shop');
}

async function act(verb, consequence, meanwhile) {
  await press(verb);
  const dialog = page.getByRole('dialog');
  await see(consequence, dialog);
  await meanwhile?.(dialog);
  await press(verb, dialog);
  await dialog.waitFor({ state: 'hidden' });
}

async function passesTheNight() {
  skep('backup target add', target);
  deploy('one');
  deploy('two');
  const before = containers('shop_web');
  skep('kill', before);
  await until(() => ![before, ''].includes(containers('shop_web')));
  await until(backups);
}

async function showsAndPausesRoutes() {
  await page.getByRole('link', { name: 'shop', exact: true }).first().click();
  await until(() => status() === 200);
  await see(/^\d+\.\d%$/, row(URL));
  await see('Saved to default just now');
  await look(page, 'stack-routes-backups');
  await act('Pause', 'maintenance page', () => assert.equal(status(), 200));
  await until(() => status() === 503);
  await act('Resume', 'served again');
  await until(() => status() === 200);
}

async function backsUp() {
  const before = backups();
  await act('Back up', 'stays until you remove it');
  await until(() => backups() === before + 1);
}

async function showsTheTimeline() {
  await tab('Timeline');
  await see('problem', row('shop_web.1 failed'));
  await see('change', row('shop_web got release 2'));
  await see('job', row('shop_report run 1 succeeded'));
  await until(async () => (await page.getByRole('row').filter({ hasText: 'shop_data was saved to default' }).count()) === 2);
  assert.equal(await page.locator('.lane:has(span)').count(), 4);
  assert.equal(await page.getByRole('row').filter({ hasText: /\.1 started/ }).count(), 0);
  await look(page, 'stack-timeline');
}

async function rollsBackAndRestarts() {
  const release = () => JSON.parse(skep('service inspect shop_web'))[0].Spec.TaskTemplate.ContainerSpec.Env.join();
  // A plan that another deployment has overtaken is not carried out.
  await press('Roll back');
  const dialog = page.getByRole('dialog');
  await see('from revision 2 to revision 1', dialog);
  await look(page, 'confirm-stack-rollback');
  deploy('three');
  await press('Roll back', dialog);
  await dialog.getByRole('alert').waitFor();
  assert.deepEqual([release(), history()], ['RELEASE=three', 3]);
  await press('Cancel');
  await act('Roll back', 'from revision 3 to revision 2');
  assert.equal(release(), 'RELEASE=two');
  skep('service create -d --name shop_seed -l com.docker.stack.namespace=shop --restart-condition none busybox sh -c', 'exit 0');
  await until(() => /Complete/.test(skep('service ps shop_seed')));
  const before = containers('shop_db');
  await act('Restart', 'The service is down meanwhile', async (question) => assert.doesNotMatch(await question.innerText(), /shop_seed/));
  await until(() => ![before, ''].includes(containers('shop_db')));
}

async function onlyReads(open) {
  const reader = await open((await dashboard('dashboard --read-only')).address());
  await reader.getByRole('link', { name: 'shop', exact: true }).first().click();
  await see(URL, reader);
  await see('Saved to default', reader);
  assert.equal(await reader.getByRole('button', { name: /Restart|Roll back|Pause|Back up/ }).count(), 0);
  const post = async (path) => (await fetch(`/api${path}`, { method: 'POST', body: '{}', headers: { 'content-type': 'application/json', 'x-skep-token': JSON.parse(localStorage.skep).Token } })).status;
  for (const path of ['/stacks/shop/rollback', '/services/shop_web', '/routes/pause?route=shop_web', '/routes/resume?route=shop_web', '/swarm/volumes/shop_data/backup']) {
    assert.equal(await reader.evaluate(post, path), 403, path);
  }
  await reader.evaluate(() => (location.hash = '#/timeline'));
  await see('shop_web got release 2', reader);
}

run(async (open) => {
  await passesTheNight();
  page = await open((await dashboard('dashboard')).address());
  for (const step of [showsAndPausesRoutes, backsUp, showsTheTimeline, rollsBackAndRestarts, onlyReads]) {
    await step(open);
    console.log(`${step.name}: done after ${Math.round(process.uptime())} s`);
  }
});
