/*
 * page.js: asks for now.json each second and for history.json every ten seconds, and draws them.
 */
'use strict';

/* ---- What is known ---- */

let now = null,
	past = null,
	askedPast = 0,
	heard = 0,
	said = '';
const ageOf = () => Date.now() - heard; /* by this machine's clock alone: the server's may differ */

/* The time of "who led when": as much of the last six hours as there is. */
function frame() {
	const first = past ? Math.min(past.from, ...past.leaders.map(([t]) => t)) * 1000 : now.at,
		have = now.at - first;
	const width = [1, 2, 3, 5, 10, 15, 30, 60, 120, 180].map(m => m * 60e3).find(w => have <= w) || 6 * 3600e3;
	return {
		from: now.at - width,
		to: now.at,
		width,
		x: t => Math.max(0, Math.min(1000, ((t - now.at + width) / width) * 1000)),
	};
}
function hours(f) {
	const step = [60e3, 180e3, 300e3, 600e3, 1800e3].find(w => f.width / w <= 6) || 3600e3,
		marks = [];
	for (let t = Math.ceil(f.from / step) * step; t < f.to; t += step)
		if (f.x(t) > 30 && f.x(t) < 930) marks.push([t, f.x(t)]);
	return h(
		'div',
		{ class: 'hours', 'aria-hidden': 'true' },
		marks.map(([t, x]) =>
			h('span', { key: t, class: (t / step) % 3 ? 'optional' : null, style: { left: `${x / 10}%` } }, clock(t)),
		),
		h('span', { key: 'now', style: { left: '100%' } }, W.now),
	);
}

/* ---- The whole ---- */

function header(stale) {
	const age = ageOf(),
		c = now.cluster;
	return [
		h('span', { key: 'name', class: 'name' }, h('bdi', null, clean(c.name || 'pg_haops'))),
		h('span', { key: 'space', class: 'space' }),
		h('span', { key: 'fresh', class: 'fresh' + (stale ? ' old' : '') }, h('i'), stale ? W.ago(span(age)) : W.live),
		h(
			'button',
			{
				key: 'lang',
				lang: lang === 'zh' ? 'en' : 'zh',
				'aria-label': W.otherLabel,
				onclick: () => {
					lang = lang === 'zh' ? 'en' : 'zh';
					kept.set('lang', lang);
					if (parameter('lang')) history.replaceState(null, '', addressWith({ lang }));
					show();
				},
			},
			W.other,
		),
		h(
			'button',
			{
				key: 'theme',
				'aria-label': W.theme,
				title: W.theme,
				onclick: () => {
					theme(document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark', true);
				},
			},
			h(
				'svg',
				{ viewBox: '0 0 16 20', 'aria-hidden': 'true' },
				h('circle', { cx: 8, cy: 10, r: 6, ...stroke, 'stroke-width': 1.5 }),
				h('path', { d: 'M8 4a6 6 0 0 1 0 12z', fill: 'currentColor' }),
			),
		),
	];
}

/** @param {object} f The result of frame(). */
function overview(f) {
	return [
		members(f),
		activity(),
		statements(),
		upkeep(),
		h(
			'div',
			{ key: 'columns', class: 'columns' },
			h('div', { class: 'stack' }, changes()),
			h('div', { class: 'stack' }, work(), capacity()),
		),
	];
}

function show() {
	if (!now) return;
	W = WORDS[lang];
	document.documentElement.lang = lang === 'zh' ? 'zh-CN' : 'en';
	const stale = ageOf() > 5000 || Boolean(window.isLoginRefused),
		f = frame(),
		c = now.cluster,
		top = verdict(stale),
		title = flat(top.kids[1]);
	draw(document.querySelector('.skip'), [W.skip]);
	draw(document.getElementById('top'), h('', null, header(stale)).kids);
	draw(
		document.getElementById('page'),
		h(
			'',
			null,
			top,
			actionPanel(),
			linkedAlertNotice(),
			alerts(),
			navigation(parameter('statement') != null ? 'statements' : (parameter('view') ?? '')),
			!now.trusted && loginNotice(),
			{
				'': overview,
				running: runningView,
				statements: statementsView,
				statement: statementView,
				tables: tablesView,
				table: tableView,
			}[shownView()](f),
			h(
				'footer',
				{ key: 'foot' },
				h('span', null, W.seenFrom(clean(now.by))),
				c.term ? h('span', null, W.term(c.term)) : '',
				now.members.length > 1 && !now.standalone ? h('span', null, c.sync_k ? W.sync(c.sync_k, c.relaxed) : W.async) : '',
				h('span', null, `pg_haops ${clean(c.version || '')}`),
				now.sampled_ms > 20000 ? h('span', null, W.sampled(span(now.sampled_ms))) : '',
			),
		).kids,
	);
	document.getElementById('page').className = stale ? 'stale' : '';
	if (title !== said) {
		/* said aloud, and in the browser's tab, only when it changes */
		said = title;
		document.title = `${{ ok: '\u2713', warning: '▲', critical: '\u2715', busy: '…', paused: 'Ⅱ', unknown: '?' }[top.kids[0].props.key]} ${clean(c.name || '')} · ${title}`;
		document.getElementById('live').textContent = title;
	}
}

function theme(name, keep) {
	if (keep) kept.set('theme', name);
	document.documentElement.dataset.theme = name;
	show();
}
const night = matchMedia('(prefers-color-scheme: dark)');
const byTheSystem = () => theme(asked.get('theme') || kept.get('theme') || (night.matches ? 'dark' : 'light'));
night.onchange = byTheSystem;
byTheSystem();

async function ask(what, limit = 4000) {
	const stop = new AbortController(),
		late = setTimeout(() => stop.abort(), limit);
	try {
		const answer = await fetch(new URL(what, location.origin + location.pathname), {
			signal: stop.signal,
			cache: 'no-cache',
		});
		window.isLoginRefused ||= answer.status === 401;
		return await answer.json();
	} catch (e) {
		return null;
	} finally {
		clearTimeout(late);
	}
}
/* An answer that is the same as the last one is no sign of life. */
function take(answer) {
	if (!now || answer.at !== now.at) heard = Date.now();
	if (now && (answer.cluster.leader !== now.cluster.leader || answer.verdict.code !== now.verdict.code))
		askedPast = 0; /* the line moves at once */
	now = answer;
	refreshPeriods(); /* The view depends on the login, and must not be drawn from the document of another view. */
}
async function turn() {
	/* A password that is no longer right is not sent again each second. */
	if (window.isLoginRefused) show();
	else if (!document.hidden || !now) {
		refreshPeriods();
		const old = Date.now() - askedPast > 10e3,
			[answer, history] = await Promise.all([
				ask(shownView() === 'running' ? 'now.json?view=running' : 'now.json'),
				old ? ask('history.json') : null,
			]);
		if (history && history.lag_ms) {
			past = history;
			askedPast = Date.now();
		}
		if (answer && answer.at) take(answer);
		show();
	}
	setTimeout(turn, 1000);
}
document.onvisibilitychange = () => {
	if (!document.hidden) show();
};

turn();
