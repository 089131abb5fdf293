// Makes changes in one page, for tests/e2e/tests/guarded_changes.rs. Each line of the input is JSON: `action`, and whether to
// `confirm` or cancel it. Each is answered by a line of JSON: the text of the `plan`, and the `error` that the page shows, if any.

const readline = require('node:readline');
const { dashboard, run } = require('./setting');

let page;
const button = (name, on) => on.getByRole('button', { name, exact: true });
const heading = (name) => page.getByRole('heading', { name, level: 1, exact: true });

// By keyboard: other rows add and remove services meanwhile, so a link can move away under the mouse.
async function follow(name, on, title = name) {
  await on.getByRole('link', { name, exact: true }).press('Enter');
  await heading(title).waitFor();
}

const menu = (name, title) => follow(name, page.getByRole('navigation', { name: 'Main' }), title);

// Waits for one of the two. Returns the text of the failure, or an empty one.
async function outcome(success, failure) {
  await success.or(failure).first().waitFor({ state: 'attached' });
  return (await failure.allInnerTexts()).join('\n');
}

async function paste({ stack, text, prune }, confirm) {
  await menu('Deploy', 'Deploy a stack');
  await page.getByLabel('Name of the stack').fill(stack);
  await page.getByLabel('YAML').fill(text);
  await page.getByLabel('Remove what the file no longer names').setChecked(prune);
  await button('Show plan', page).press('Enter');
  const card = page.locator('section', { has: page.getByRole('heading', { name: 'Plan', exact: true }) });
  const failure = card.locator('pre.notice.bad');
  let error = await outcome(button('Deploy', card), failure);
  const plan = await card.innerText();
  if (confirm && !error) {
    await button('Deploy', card).press('Enter');
    error = await outcome(heading('Services'), failure);
  }
  // A plan has no button to cancel it: the user leaves the view.
  await menu('Services');
  return { plan, error };
}

// Goes through the dialog that a button of the current view opens.
async function ask(verb, value, confirm) {
  await button(verb, page.getByRole('main')).press('Enter');
  const dialog = page.getByRole('dialog');
  // Typing replaces the plan with "Planning…" at once, so the next plan is the one for this value.
  if (value) await dialog.locator('input').fill(value);
  const consequences = dialog.locator('#consequences').filter({ hasNotText: 'Planning…' });
  const plan = await consequences.innerText();
  let error = (await button(verb, dialog).isDisabled()) ? plan : '';
  if (confirm && !error) {
    await button(verb, dialog).press('Enter');
    error = await outcome(page.locator('dialog:not([open])'), dialog.getByRole('alert'));
  }
  if (!confirm || error) await button('Cancel', dialog).press('Enter');
  await dialog.waitFor({ state: 'hidden' });
  return { plan, error };
}

async function changeService({ service, verb, value }, confirm) {
  await menu('Services');
  await follow(service, page.getByRole('table'));
  return ask(verb, value, confirm);
}

async function drain({ node }, confirm) {
  await menu('Overview');
  await follow(node, page.locator('.hosts'));
  return ask('Drain', null, confirm);
}

const ACTIONS = { Paste: paste, ChangeService: changeService, Drain: drain };

run(async (open) => {
  page = await open((await dashboard('dashboard')).address());
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const { action, confirm } = JSON.parse(line);
    console.log(JSON.stringify(await ACTIONS[action.kind](action, confirm)));
  }
});
