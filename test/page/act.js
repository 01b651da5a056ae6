/*
 * Follows a card's link on a phone, taps the given buttons, and prints what it saw as one line of JSON.
 *
 *     node act.js URL LOGIN PATTERN PICTURE [BUTTON]...
 *
 * After the last tap it waits until the page's text matches the pattern.
 */
'use strict';
const { chromium } = require('playwright-core');

async function act(url, username, pattern, picture, ...buttons) {
	const browser = await chromium.launch({ executablePath: '/usr/bin/chromium' });
	const context = await browser.newContext({
		viewport: { width: 390, height: 700 },
		hasTouch: true,
		ignoreHTTPSErrors: true,
		httpCredentials: { username, password: 'secret' },
		locale: 'en-GB',
	});
	const page = await context.newPage();
	const errors = [];
	const posts = [];

	page.on('pageerror', error => errors.push(error.message));
	page.on('request', request => request.method() === 'POST' && posts.push(new URL(request.url()).searchParams.get('do')));
	await page.goto(url);
	for (const [index, name] of buttons.entries()) {
		const button = page.getByRole('button', { name: new RegExp(name) });
		await button.waitFor();
		if (picture) await page.screenshot({ path: `${picture}${index}.png` });
		await button.tap();
	}
	await page
		.getByRole('main')
		.filter({ hasText: new RegExp(pattern, 's') })
		.waitFor();
	const seen = await page.evaluate(() => ({
		text: document.querySelector('main').innerText,
		buttons: document.querySelectorAll('.buttons button').length,
		too_wide: document.documentElement.scrollWidth > innerWidth,
	}));
	console.log(JSON.stringify({ ...seen, posts, errors }));
	await browser.close();
}

act(...process.argv.slice(2));
