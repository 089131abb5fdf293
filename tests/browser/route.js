// Opens the example `https` by its name, and finds that request in the dashboard. The browser checks the certificate as it always does.

const assert = require('node:assert/strict');
const { dashboard, look, run } = require('./setting');

run(async (open) => {
  const shop = await open('http://shop.localhost/headers');
  assert.match(await shop.innerText('body'), /X-Forwarded-Proto: https/);

  const page = await open((await dashboard('dashboard')).address());
  await page.getByRole('link', { name: 'Routes' }).click();
  const row = page.getByRole('row').filter({ has: page.getByRole('link', { name: 'https://shop.localhost', exact: true }) });
  await row.getByText('0.0%').waitFor();
  await look(page, 'routes');
  await row.getByRole('link', { name: 'https_web' }).click();
  await page.getByText('https_web.1').first().waitFor();
  await row.waitFor();
});
