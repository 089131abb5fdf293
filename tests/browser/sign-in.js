// Signs in at oauth2-proxy, which decides about the requests of a route.

const assert = require('node:assert/strict');
const { run } = require('./setting');

run(async (open) => {
  const page = await open('https://shop.localhost/headers?a=1&b=2');
  assert.match(page.url(), /^https:\/\/shop.localhost\/oauth2\/sign_in/);
  await page.locator('#username').fill('ann');
  await page.locator('#password').fill('secret');
  await page.locator('#password').press('Enter');
  await page.waitForURL('https://shop.localhost/headers?a=1&b=2');
  assert.match(await page.innerText('body'), /X-Auth-Request-User: ann/i);
});
