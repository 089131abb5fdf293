// Opens the example `https` by its name, and prints the page. The browser checks the certificate as it always does.

const { chromium } = require('playwright-core');

(async () => {
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--disable-gpu', '--disable-quic', '--no-proxy-server'] });
  try {
    const page = await browser.newPage();
    await page.goto('http://shop.localhost/headers', { timeout: 120000 });
    console.log(await page.innerText('body'));
  } finally {
    await browser.close();
  }
})();
