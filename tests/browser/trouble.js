// Uses the dashboard where it could mislead. The arguments are the process ids of the daemons of host0, which manages, and of
// host1, and a directory for files.

const assert = require('node:assert/strict');
const fs = require('node:fs');
const { dashboard, look, run, skep, until } = require('./setting');

const [manager, worker, directory] = process.argv.slice(2);
const QUICK = 'update_config: {monitor: 1ms}, rollback_config: {monitor: 1ms}';
const STACK = String.raw`services:
  web:
    image: skep/whoami
    deploy: {replicas: 2, ${QUICK}, placement: {constraints: [node.hostname==host0]}}
    x-skep: {http: "http://shop.localhost", canary: {share: 10%, for: 1h}}
  writer:
    image: busybox
    command: [sh, -c, 'printf "\033[31mERROR\033[0m disk full\nERROR of another disk\nerror disk again\nerror disk again\n%05000d needle\n" 0 | tee /data/file; exec sleep 1000']
    stop_signal: SIGKILL
    volumes: ["data:/data"]
    deploy: {${QUICK}, placement: {constraints: [node.hostname==host1]}}
  report:
    image: busybox
    command: [echo, done]
    deploy: {mode: replicated-job}
    x-skep: {schedule: "0 0 29 2 *"}
volumes: {data: {}}
`;

let page, dialog;
const see = (text, on = page) => on.getByText(text).locator('visible=true').first().waitFor();
const button = (name, on = page) => on.getByRole('button', { name, exact: true });
const inspect = (name) => JSON.parse(skep(`service inspect ${name}`))[0];

async function visit(name, tab, on = page) {
  await on.locator('header').getByRole('link', { name: 'Services' }).click();
  await on.getByRole('heading', { name: 'Services', level: 1 }).waitFor();
  await on.getByRole('link', { name, exact: true }).first().click();
  await on.getByRole('heading', { name, level: 1 }).waitFor();
  if (tab) await on.locator('.tabs').getByRole('link', { name: tab }).click();
}

async function ask(verb, consequence, value) {
  await button(verb).click();
  if (value) await dialog.locator('input').fill(value);
  await see(consequence, dialog);
}

async function agree(verb) {
  await button(verb, dialog).click();
  await dialog.waitFor({ state: 'hidden' });
}

async function nothingImpossibleIsPromised() {
  await Promise.all([page.waitForResponse('**/stacks/shop/history'), visit('shop')]);
  await ask('Back up', 'The swarm has no backup target');
  assert.ok(await button('Back up', dialog).isDisabled());
  await button('Cancel').click();
  assert.equal(await button('Roll back').count(), 0);
}

async function aDrainNamesTheDataThatItLeaves() {
  skep('node update --availability pause host0');
  const mounts = {
    mover: 'src=moved',
    bound: `src=bound,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=${directory}/bound`,
    pather: `type=bind,src=${directory}/pather`,
  };
  for (const [name, mount] of Object.entries(mounts)) {
    fs.mkdirSync(`${directory}/${name}`);
    skep(`service create --name ${name} --update-monitor 1ms --stop-signal KILL --mount ${mount},dst=/data busybox sh -c`, 'date > /data/file; exec sleep 1000');
  }
  await until(() => skep('volume ls --swarm').includes('pather'));
  skep('node update --availability active host0');
  await visit('mover');
  await page.getByRole('link', { name: 'host1', exact: true }).first().click();
  await ask('Drain', 'volume moved moves with it. The data from before stays on host1');
  for (const name of ['bound', 'pather']) await see(`has data in ${directory}/${name}, which cannot leave host1`, dialog);
  await see('It would be down until host1 is active again', dialog);
  for (const name of ['bound', 'pather', 'shop_writer']) await see(`stranded:${name}`, dialog);
  await button('Cancel').click();
}

async function aDeadNodesTaskWaitsAsTheDialogsSay() {
  const waits = () => until(() => skep('service ps mover --filter desired-state=running --format {{.CurrentState}}').startsWith('Pending'));
  skep('backup target add', `${directory}/backups`);
  skep('backup now moved');
  await visit('mover');
  await page.getByRole('link', { name: 'host1', exact: true }).first().click();
  await whileFrozen(worker, async () => {
    await button('Remove').waitFor();
    await ask('Drain', 'The task waits for it. To start it from its last backup, run "skep volume restore moved"');
    await agree('Drain');
    await waits();
    await ask('Remove', 'mover.1 has data in volume moved on host1, and waits for it');
    await agree('Remove');
    await waits();
    skep('volume restore moved');
    assert.match(skep('service ps mover --filter desired-state=running --format {{.Node}}'), /host0/);
  });
}

async function aScheduledJobWaitsForItsTime() {
  skep('tag busybox busybox:2');
  await visit('shop_report');
  await ask('Update image', /^busybox:2/, 'busybox:2');
  assert.match(await dialog.innerText(), /It runs next at/);
  assert.doesNotMatch(await dialog.innerText(), /runs again/);
  await button('Cancel').click();
}

async function aCanaryIsAnnouncedAndPromoted() {
  skep('tag skep/whoami whoami:2');
  await visit('shop_web');
  await ask('Restart', 'would be replaced');
  assert.doesNotMatch(await dialog.innerText(), /canary/);
  await button('Cancel').click();
  await ask('Update image', 'A canary first gets 10% of the clients for 1h.', 'whoami:2');
  await agree('Update image');
  await see('0 of 2 tasks replaced, 1 new task beside the old');
  await ask('Promote', 'ends the trial');
  await look(page, 'confirm-promote');
  await agree('Promote');
  await until(() => inspect('shop_web').UpdateStatus.State === 'completed');
  await button('Promote').waitFor({ state: 'detached' });
}

async function aRollbackShowsItsDryRun() {
  const image = () => inspect('shop_web').Spec.TaskTemplate.ContainerSpec.Image;
  await ask('Roll back', '2 tasks would be replaced');
  assert.doesNotMatch(await dialog.innerText(), /canary/);
  skep('service rollback shop_web');
  await button('Roll back', dialog).click();
  await see('has changed in the meantime', dialog);
  assert.match(image(), /^skep\/whoami/);
  await see('The last change of shop_web was a rollback', dialog);
  await agree('Roll back');
  assert.match(image(), /^whoami:2/);
  await until(() => inspect('shop_web').UpdateStatus.State === 'rollback_completed');
}

async function eachRoleIsOfferedWhatItMay(open) {
  const offers = (on) => on.locator('.heading button').allInnerTexts();
  const enter = async (role) => {
    const server = await dashboard('dashboard', { SKEP_HOST: '', SKEP_TOKEN: skep(`token create ${role}-token --role ${role} --stack shop`) });
    const own = await open(server.address());
    await visit('shop_web', '', own);
    return own;
  };
  const [viewer, operator, owner] = [await enter('view'), await enter('operate'), await enter('admin')];
  assert.deepEqual(await Promise.all([viewer, operator, owner].map(offers)), [[], ['Scale', 'Restart'], ['Scale', 'Restart', 'Update image', 'Roll back', 'Remove']]);
  assert.equal(await operator.getByRole('link', { name: /Deploy|Shell/ }).count(), 0);
  await owner.getByRole('link', { name: 'host0', exact: true }).first().click();
  await owner.getByRole('heading', { name: 'host0', level: 1 }).waitFor();
  assert.deepEqual(await offers(owner), []);
  // An operator may reject a canary.
  skep('service update -d --env-add V=3 shop_web');
  await button('Roll back', operator).click();
  await see('Its canary is rejected', operator);
  await button('Roll back', operator.getByRole('dialog')).click();
  await until(() => inspect('shop_web').UpdateStatus.State === 'rollback_completed');
  await Promise.all([viewer, operator, owner].map((own) => own.close()));
}

async function visibleTextIsFound() {
  const finds = async (text, lines) => {
    await page.getByLabel('Search the log').fill(text);
    await until(async () => (await page.locator('.log .text').allInnerTexts()).join() === lines.join());
  };
  await visit('shop_writer', 'Logs');
  await finds('error disk', ['ERROR disk full', 'error disk again', 'error disk again']);
  await finds('full ', ['ERROR disk full']);
  await page.getByLabel('Search the log').fill('needle');
  await see('needle', page.locator('mark'));
  await look(page, 'logs-long-line');
  await button('Show the whole line').click();
  await see(/^0{5000} needle/);
}

async function whileFrozen(pid, work) {
  process.kill(Number(pid), 'SIGSTOP');
  await work().finally(() => process.kill(Number(pid), 'SIGCONT'));
}

async function aSearchGetsTheLinesOfANodeThatReturns() {
  await visit('shop_writer', 'Logs');
  await see('of another disk');
  await whileFrozen(worker, async () => {
    await page.getByLabel('Search the log').fill('another');
    await see('they follow when it answers');
  });
  await see('of another disk');
  assert.equal(await page.getByText('they follow when it answers').count(), 0);
}

async function aHungDaemonIsNotLive() {
  await whileFrozen(manager, () => see('The daemon does not answer.'));
  await see(/^live$/, page.locator('header'));
}

async function aFocusedLinkStaysWhenTheMenuChanges() {
  const link = (name) => page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name, exact: true });
  await link('Routes').waitFor();
  await link('Events').focus();
  skep('service rm shop_web');
  await link('Routes').waitFor({ state: 'detached' });
  assert.equal(await page.locator(':focus').innerText(), 'Events');
}

run(async (open) => {
  fs.writeFileSync(`${directory}/stack.yml`, STACK);
  skep('stack deploy -c', `${directory}/stack.yml`, 'shop');
  page = await open((await dashboard('dashboard')).address());
  dialog = page.getByRole('dialog');
  const steps = [
    nothingImpossibleIsPromised,
    aDrainNamesTheDataThatItLeaves,
    aScheduledJobWaitsForItsTime,
    aCanaryIsAnnouncedAndPromoted,
    aRollbackShowsItsDryRun,
    eachRoleIsOfferedWhatItMay,
    visibleTextIsFound,
    aSearchGetsTheLinesOfANodeThatReturns,
    aHungDaemonIsNotLive,
    aDeadNodesTaskWaitsAsTheDialogsSay,
    aFocusedLinkStaysWhenTheMenuChanges,
  ];
  for (const step of steps) {
    await step(open);
    console.log(`${step.name}: done after ${Math.round(process.uptime())} s`);
  }
});
