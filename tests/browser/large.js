// Shows 1,000 tasks on 50 nodes, with names and lists that are too long. The argument is a directory for files.
// No test machine runs 50 hosts, so this script sends what their manager would.

const assert = require('node:assert/strict');
const http = require('node:http');
const { PICTURES, dashboard, look, run, until } = require('./setting');

const socket = `${process.argv[2]}/large.sock`;
const LONG = 'a-very-long-name-that-somebody-really-gave-to-this-thing-here';
const range = (length) => [...Array(length).keys()];
const many = (prefix, numbers, make) => Object.fromEntries(numbers.map((at) => [prefix + at, make(at)]));

const node = (at) => ({
  Name: at ? `node${at}` : LONG, Role: at ? 'worker' : 'leader', State: 'ready', Problem: '', Availability: 'active',
  Address: `192.0.2.${at + 1}`, Cpus: 16, Memory: 2 ** 36, Version: '0.2.0', Labels: { rack: '7' },
});
const service = (at) => ({
  Name: at ? `app_part${at}` : LONG, Stack: at ? 'app' : '', Image: `registry.example.com/${at ? 'part' : LONG}:1`, Mode: 'replicated',
  Running: 50, Desired: 50, State: at < 8 ? 'failing' : 'ok', Reason: 'non-zero exit (1) '.repeat(at ? 1 : 60),
  Ports: range(at ? 1 : 30).map((port) => `${8000 + port}:80/tcp`),
});
const task = (at, State = 'running') => ({ Service: `s${Math.floor(at / 50)}`, Node: `n${at % 50}`, Slot: (at % 50) + 1, State, Since: Date.now() / 1000 - 7200 });
const load = (at) => {
  const wave = 1.2 + Math.sin(at / 20) + Math.sin(at * at) / 8;
  return { Cpu: 6.5 * wave, Memory: 2e10 + 4e9 * wave, Disk: 4e11, Read: 1e6 * wave, Written: 9e6 / (1 + wave), Received: 3e7 * wave, Sent: 8e7 * wave, Pressure: [wave / 20, 0, wave / 70] };
};
const usage = (at, round) => ({ Node: load(at * 7 + round), DiskSize: 1e12, Containers: {}, Tasks: many('t', range(20).map((one) => one * 50 + at), () => ({ Cpu: 0.2, Memory: 5e8 })) });

let watcher;
const send = (changes) => watcher.write(`${JSON.stringify({ Nodes: {}, Services: {}, Tasks: {}, Usage: {}, ...changes })}\n`);

http.createServer((request, answer) => {
  if (request.url.includes('/history')) {
    return answer.end(JSON.stringify({ Until: Date.now() / 1000, Step: 480, Missing: [], Points: range(180).map((at) => (at > 60 && at < 66 ? null : load(at))) }));
  }
  if (request.url.endsWith('/releases')) return answer.end('[]');
  if (request.url.endsWith('/resources')) return answer.end('{"Volumes": []}');
  if (request.url.endsWith('/_ping')) return answer.end('OK');
  watcher = answer;
  send({ Name: LONG, Nodes: many('n', range(50), node), Services: many('s', range(20), service), Tasks: many('t', range(1000), task), Usage: many('n', range(50), (at) => usage(at, 0)) });
}).listen(socket);

// Runs in the page: scrolls down and up, and returns the times between frames, shortest first.
async function scroll() {
  const times = [];
  for (let frame = 0, last = await new Promise(requestAnimationFrame); frame < 300; frame++) {
    scrollBy(0, frame < 150 ? 30 : -30);
    const now = await new Promise(requestAnimationFrame);
    times.push(now - last);
    last = now;
  }
  return times.sort((one, other) => one - other);
}

run(async (open) => {
  const page = await open((await dashboard(`-H unix://${socket} dashboard`)).address());
  await until(async () => (await page.locator('.chips a').count()) === 1000);
  await page.locator('header').getByText(LONG).waitFor();
  const requests = [];
  page.on('request', (request) => request.url().includes('/api/') && requests.push(request.url()));

  await page.evaluate(() => {
    window.touched = new Set();
    const note = (changes) => changes.forEach(({ target }) => touched.add(target));
    new MutationObserver(note).observe(document.querySelector('.hosts'), { subtree: true, childList: true, attributes: true, characterData: true });
  });
  send({ Tasks: { t51: task(51, 'restarting') } });
  await page.getByLabel('app_part1.2: restarting').waitFor();
  assert.equal(await page.evaluate(() => touched.size), 1, 'one change touches one element');

  let round = 0;
  const changing = setInterval(() => {
    round++;
    const Tasks = many('t', range(10).map((at) => at * 97), (at) => task(at, round % 2 ? 'starting' : 'running'));
    send({ Tasks, Usage: many('n', range(50).filter((at) => at % 8 === round % 8), (at) => usage(at, round)) });
  }, 250);
  const times = await page.evaluate(scroll);
  clearInterval(changing);
  console.log(`between frames: median ${times[150].toFixed(1)} ms, 95 of 100 within ${times[284].toFixed(1)} ms, longest ${times[299].toFixed(1)} ms`);
  assert.deepEqual(requests, [], 'nothing is polled');

  send({ Tasks: many('x', range(60), (at) => ({ ...task(1), Slot: 100 + at })) });
  await page.getByText('and 40 more').waitFor();
  // Checking a thousand links takes long.
  if (!PICTURES) await page.getByLabel('Find a node or task').fill(LONG);
  await look(page, 'nodes-overfull');
  await page.getByRole('heading', { name: LONG }).getByRole('link').click();
  await page.getByRole('button', { name: '24 h' }).click();
  // The old plots stay until the next frame, and a key that is pressed in one of them is lost with it.
  await page.getByRole('button', { name: '24 h', pressed: true }).waitFor();
  await page.getByRole('slider', { name: /CPU/ }).press('ArrowLeft');
  await page.locator('[aria-valuenow="178"]').first().waitFor();
  await look(page, 'node-day');
  await page.getByRole('link', { name: 'Services' }).click();
  await page.getByText('Without a stack').waitFor();
  await look(page, 'services-overfull');
});
