/*
 * Opens the page in Chromium, waits until its text matches, and prints what it saw as one line of JSON.
 *
 *     node look.js URL PATTERN [PICTURE [WIDTH [blocker|statement|views|stay|refused]]]
 *
 * With "blocker" it then clicks the top of the lock waits in the chart, and the first blocker. Last, it tries the
 * other ways to choose a period. With "statement" it leaves a statement's view, and returns by the list of statements.
 * With "views" it goes from the overview to a statement and its table, and then through the other views.
 * With "stay" it waits for two more refreshes, and reports an error if the chart vanishes after it has been drawn.
 * With "refused" the server then stops accepting the login.
 */
'use strict';
const { chromium } = require('playwright-core');

/** @param {import('playwright-core').Page} page */
async function clickToBlocker(page) {
	const canvas = page.locator('#sessions canvas');
	const spike = await page.waitForFunction(
		node => {
			const color = getComputedStyle(node).getPropertyValue('--c').trim();
			const pixels = new DataView(node.getContext('2d').getImageData(0, 0, node.width, node.height).data.buffer);
			for (let i = 0; i < node.width * node.height; i++)
				if (`#${pixels.getUint32(4 * i).toString(16)}` === `${color}ff`)
					return { x: (i % node.width) + 2, y: i / node.width + 2 };
		},
		await canvas.elementHandle(),
	);
	await page.locator('#sessions .plot').click({ position: await spike.jsonValue() });
	await page.locator('.period button').first().waitFor();
	await page.locator('.blocker summary').first().click();
}

/**
 * Each step throws unless it has its effect.
 * @param {import('playwright-core').Page} page
 * @returns {Promise<string>} The error for a reversed period.
 */
async function choosePeriods(page) {
	const plot = page.locator('#sessions .plot');
	await page.locator('.period button').first().click();
	await page.waitForURL(/from=.*to=/);
	await plot.press('Enter');
	await page.waitForURL(/pick=/);
	await page.locator('.range [aria-pressed]').last().click();
	await page.waitForURL(/last=7d$/);
	await page.locator('.activity[aria-busy=false]').waitFor();
	await plot.dragTo(plot, { sourcePosition: { x: 200, y: 80 }, targetPosition: { x: 600, y: 80 } });
	await page.waitForURL(url => {
		const [from, to] = String(url.searchParams.get('pick')).split('/').map(Date.parse);
		return to - from > 86400e3;
	});
	await page.locator('[name=to]').fill('2020-01-01T03:10');
	await page.locator('.range > button').click();
	const error = await page.getByRole('alert').innerText();
	await page.goBack();
	await plot.waitFor();
	return error;
}

/**
 * Each step throws unless it has its effect.
 * @param {import('playwright-core').Page} page
 */
async function leaveAndReturn(page) {
	const text = await page.locator('#statement code').innerText();
	await page.locator('nav a').first().click();
	await page.locator('td a', { hasText: text }).first().click();
	await page.locator('#advice button').click();
}

/**
 * Each step throws unless it has its effect.
 * @param {import('playwright-core').Page} page
 * @param {string} picture The picture of a view has the view's name in place of "views".
 * @returns {Promise<Object<string, string>>} The text of each view, and a warning if it does not fit.
 */
async function visitViews(page, picture) {
	const texts = {};
	const note = async (view, ready) => {
		await page.locator(ready).first().waitFor();
		await page.locator('[aria-busy=true]').waitFor({ state: 'detached' });
		if (picture) await page.screenshot({ path: picture.replace(/views(?=[^/]*$)/, view), fullPage: true });
		texts[view] = await page.evaluate(() =>
			document.documentElement.scrollWidth > innerWidth || document.querySelector('main :is(img, script, u)')
				? 'too wide, or with markup'
				: document.querySelector('main').innerText,
		);
	};
	await page.locator('td a', { hasText: 'rental' }).first().click();
	await page.locator('#tables a').first().click();
	await note('table', '#indexes');
	await page.locator('nav a').nth(2).click();
	await page.locator('#database').selectOption('postgres');
	await note('statements', '#costliest td');
	const order = page.locator('.figures select');
	await ((await order.isVisible()) ? order.selectOption('calls') : page.locator('.figures th button').nth(2).click());
	await page.locator('[type=search]').pressSequentially('max rental');
	await page.waitForURL(/db=postgres&order=calls&search=max\+rental/);
	await page.waitForFunction(() => document.querySelectorAll('#costliest tbody tr').length === 1);
	await page.locator('nav a').nth(3).click();
	await note('tables', '#largest td');
	await page.locator('nav a').nth(1).click();
	await page.locator('.session summary').first().click();
	await note('running', '.session .copyable');
	return texts;
}

async function look(url, pattern, picture, width, action) {
	const browser = await chromium.launch({ executablePath: '/usr/bin/chromium' });
	const context = await browser.newContext({
		viewport: { width: Number(width || 1180), height: 400 },
		httpCredentials: { username: 'anna', password: 'secret' },
		locale: 'en-GB',
		timezoneId: 'UTC',
	});
	const page = await context.newPage();
	const errors = [];
	const bytes = new Map();

	page.on('console', line => errors.push(line.text()));
	page.on('pageerror', error => errors.push(error.message));
	page.on('dialog', dialog => errors.push('a script of a stranger ran') && dialog.dismiss());
	page.on('response', answer =>
		answer.body().then(
			body => bytes.set(answer.url(), body.length),
			() => {},
		),
	);
	/* When the frame after the first drawing of the figures is over. */
	await page.addInitScript(() =>
		new MutationObserver((_, observer) => {
			if (!document.querySelector('h1')) return;
			observer.disconnect();
			requestAnimationFrame(() => setTimeout(() => (window.drawn_ms = Math.round(performance.now()))));
		}).observe(document, { childList: true, subtree: true }),
	);
	if (action === 'stay')
		await page.addInitScript(() => {
			let drawn = false;
			new MutationObserver(() => {
				const there = Boolean(document.querySelector('#sessions'));
				if (drawn && !there) console.error('the chart has vanished');
				drawn = there;
			}).observe(document, { childList: true, subtree: true });
		});
	await page.goto(url);
	await page
		.getByRole('main')
		.filter({ hasText: new RegExp(pattern, 's') })
		.waitFor({ timeout: 25000 })
		.catch(() => {});
	if (action === 'stay') await page.waitForResponse(/now\.json/).then(() => page.waitForResponse(/now\.json/));
	if (action === 'refused') {
		await page.route(/now\.json/, route => route.fulfill({ status: 401 }));
		await page.locator('.verdict a').waitFor();
	}
	if (action === 'blocker') await clickToBlocker(page);
	if (action === 'statement') await leaveAndReturn(page);
	const views = action === 'views' && (await visitViews(page, picture));
	const height = Number(process.env.PG_HAOPS_PICTURE_HEIGHT);
	const clip = height ? { x: 0, y: 0, width: page.viewportSize().width, height } : undefined;
	if (picture && !views) await page.screenshot({ path: picture, fullPage: true, clip });
	const seen = await page.evaluate(async () => {
		const painted = new Promise(done =>
			new PerformanceObserver(list => list.getEntriesByName('first-contentful-paint').forEach(done)).observe({
				type: 'paint',
				buffered: true,
			}),
		);
		return {
			text: document.querySelector('main').innerText,
			url: location.href,
			blocker: document.querySelector('.blocker[open]')?.innerText,
			plans: [...document.querySelectorAll('.plan')].map(plan => ({ text: plan.innerText, x: plan.offsetLeft })),
			selected: String(getSelection()),
			markup: document.querySelectorAll('main :is(img, script, u)').length,
			too_wide: document.documentElement.scrollWidth > innerWidth,
			first_paint_ms: Math.round((await painted).startTime),
			drawn_ms: await new Promise(done => requestAnimationFrame(() => setTimeout(() => done(window.drawn_ms)))),
		};
	});
	seen.bytes = [...bytes.values()].reduce((a, b) => a + b, 0);
	page.removeAllListeners('console'); /* the browser logs the refusal */
	if (action === 'blocker') seen.refusal = await choosePeriods(page);
	console.log(JSON.stringify({ ...seen, views, errors }));
	await browser.close();
}

look(...process.argv.slice(2));
