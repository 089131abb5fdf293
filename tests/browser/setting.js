// Starts the dashboard and the browser, and checks views. SKEP names the program.

const assert = require('node:assert/strict');
const { execFileSync, spawn } = require('node:child_process');
const { setTimeout: sleep } = require('node:timers/promises');
const axe = require('axe-core');
const { chromium } = require('playwright-core');

const PATIENCE_MS = 90_000;
const PICTURES = process.env.SKEP_TEST_PICTURES;
const LOOKS = [['dark', 400], ...(PICTURES ? [['light', 400], ['dark', 1400]] : []), ['light', 1400]];
const faults = [];

const skep = (line, ...more) => execFileSync(process.env.SKEP, [...line.split(' '), ...more], { encoding: 'utf8', stdio: 'pipe' }).trim();

async function until(holds) {
  for (const end = Date.now() + PATIENCE_MS; ; await sleep(200)) {
    const found = await holds();
    if (found) return found;
    assert.ok(Date.now() < end, `not true in time: ${holds}`);
  }
}

// Starts `skep dashboard`. `address` gives the newest one that it has printed.
async function dashboard(line, variables) {
  const options = { stdio: ['ignore', 'pipe', 'inherit'], env: { ...process.env, ...variables } };
  const child = spawn(process.env.SKEP, [...line.split(' '), '--port', '0'], options);
  process.on('exit', () => child.kill());
  let printed = '';
  child.stdout.on('data', (text) => (printed += text));
  const address = () => printed.match(/http:\S+(?=\n)/g)?.at(-1);
  await until(address);
  return { address, stop: () => child.kill() };
}

// Checks the view as it is now.
async function look(page, name) {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source);
  for (const [colorScheme, width] of LOOKS) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    const found = await page.evaluate(flaws);
    faults.push(...found.map((flaw) => `${name}, ${colorScheme}, ${width}: ${flaw}`));
    if (PICTURES) await page.screenshot({ path: `${PICTURES}/${name}-${colorScheme}-${width}.png`, fullPage: true, caret: 'initial' });
  }
}

// Runs in the page. It is not drawn meanwhile, because axe reads it in several steps.
async function flaws() {
  const [request, held] = [requestAnimationFrame, []];
  window.requestAnimationFrame = (work) => held.push(work);
  await new Promise(request);
  const { violations } = await axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'], resultTypes: ['violations'], preload: false });
  window.requestAnimationFrame = request;
  held.forEach((work) => request(work));
  const wide = document.documentElement.scrollWidth > innerWidth ? ['wider than the window'] : [];
  return [...wide, ...violations.map(({ id, nodes: [first] }) => `${id}: ${first.html} ${first.failureSummary}`)];
}

// Runs a test. It gets a function that opens an address as a new browser would.
async function run(test) {
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu', '--disable-quic', '--no-proxy-server'] });
  const open = async (address) => {
    const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
    page.setDefaultTimeout(PATIENCE_MS);
    page.on('pageerror', (error) => faults.push(error.stack));
    page.on('console', (message) => /Content Security|^Error: </.test(message.text()) && faults.push(message.text()));
    await page.goto(address);
    return page;
  };
  await test(open).catch(async (error) => {
    faults.push(error.stack);
    for (const page of browser.contexts().flatMap((context) => context.pages())) console.log(await page.innerText('body'));
  });
  await browser.close();
  console.log(faults.join('\n') || 'all passed');
  process.exit(faults.length ? 1 : 0);
}

module.exports = { PICTURES, dashboard, look, run, skep, until };
