/*
 * activity.js: the stored history: its charts, and the waits, statements and blockers of a period.
 */
/* global h, W, now, past, feeds, parameter, navigate, setRange, isoTime, rangeControls, chart */
/* global bar, bold, clean, code, few, local, moment, short, span */
'use strict';

/** @typedef {object} Activity An answer of activity.json; see docs/reference/http.md. */

/* Key in the document, colour, and word. */
const BANDS = [
	['running', 'a', 'running'],
	['standby', 'e', 'standby'],
	['io', 'b', 'io'],
	['lock', 'c', 'lock'],
	['other', 'd', 'elsewhere'],
];

/** @param {...(string|number|null)} parts */
const dotted = (...parts) => parts.filter(Boolean).map(clean).join(' · ');

/** @type {(from: number, to: number) => string} */
const periodText = (from, to) => `${moment(from)} – ${moment(to)}`;

/** @param {{error: string}} answer */
const periodError = answer => h('p', { key: 'error', class: 'rows critical', role: 'alert' }, W.errors[answer.error]);

/**
 * Unless a range was asked for, a short history fills the chart.
 * @param {Activity} answer
 * @returns {[number, number]}
 */
function shownRange({ from, to, chart: load }) {
	const first = load.from + load.step * load.tps.findIndex(value => value != null);
	return ['from', 'to', 'last'].some(parameter) ? [from, to] : [Math.max(from, Math.min(first, to - 120e3)), to];
}

/** @param {Activity} answer */
function charts(answer) {
	const load = answer.chart;
	const picked = feeds.pick.answer;
	const common = {
		...load,
		source: answer,
		range: shownRange(answer),
		picked: picked?.chart && [picked.from, picked.to],
		text: short,
		onpick: (from, to) => navigate({ pick: `${isoTime(from)}/${isoTime(to + 999)}` }),
	};
	const line = (id, values, more) =>
		chart({ ...common, id, title: W[id], series: [{ color: 'a', values }], ...more });
	const legend = (color, word) => h('span', null, h('i', { style: { background: `var(--${color})` } }), word);
	return [
		chart({
			...common,
			id: 'sessions',
			title: W.sessions,
			series: BANDS.map(([key, color]) => ({ color, values: load.sessions[key] })),
			leaders: (past?.leaders || [])
				.slice(1)
				.filter(([, name]) => name)
				.map(([s, name]) => [s * 1000, clean(name)]),
		}),
		h(
			'div',
			{ key: 'legend', class: 'key rows' },
			BANDS.map(([, color, word]) => legend(color, W[word])),
			legend('track', W.gap),
			h('small', null, W.pickHint),
		),
		h(
			'div',
			{ key: 'charts', class: 'charts' },
			line('tps', load.tps),
			line('connections', load.connections),
			now.members.length > 1 &&
				past &&
				line('lag', past.lag_ms, {
					source: past,
					from: past.from * 1000,
					step: past.step * 1000,
					gaps: [[common.range[0], past.from * 1000]],
					text: span,
				}),
		),
	];
}

/**
 * One line, which opens to the whole text.
 * @param {{query: ?string, id: ?string, db: ?string, user: ?string, app?: ?string, partial?: boolean}} row
 */
function statementText(row) {
	return h(
		'details',
		{ class: 'query grow' },
		h(
			'summary',
			null,
			code(clean(row.query || row.id || W.noText)),
			h('small', null, dotted(row.db, row.user, row.app, row.partial && W.partial)),
		),
		row.id && h('small', null, `queryid ${row.id}`),
	);
}

/** @param {object} row An element of `blockers`. */
function blocker(row) {
	const session = row.pid ? `pid ${row.pid}` : W.prepared;
	const waiter = w =>
		h(
			'li',
			null,
			h('small', null, dotted(w.app, w.user, local(w, 'on'), W.waited(span(w.waited_ms)))),
			w.query && code(clean(w.query)),
		);
	return h(
		'li',
		{ key: row.id },
		h(
			'details',
			{ class: 'blocker' },
			h(
				'summary',
				{ class: 'line' },
				h(
					'span',
					{ class: 'grow' },
					bold(row.app || row.user || session),
					' ',
					h('small', { class: 'more' }, dotted(row.db, local(row, 'on'))),
				),
				h('small', null, W.heldUp(row.held_up, span(row.to - row.from))),
			),
			h(
				'small',
				null,
				dotted(
					periodText(row.from, row.to),
					row.member,
					session,
					row.gid,
					row.user,
					row.client,
					row.state,
					row.mode,
				),
			),
			row.query && code(clean(row.query)),
			h('ul', null, row.waiters.map(waiter)),
		),
	);
}

/** @param {Activity} answer */
function rankings(answer) {
	const sampled = answer.chart.tps.some(value => value != null);
	const ranking = (id, rows, empty) =>
		h(
			'div',
			{ id, class: 'rows' },
			h('h3', null, W.ranking[id]),
			rows.length ? h('ul', null, rows) : h('p', { class: 'soft' }, sampled ? empty : W.noSamples),
		);
	const share = (row, key, label) =>
		h(
			'li',
			{ key },
			h(
				'div',
				{ class: 'line' },
				label,
				h('small', null, span(row.seconds * 1000)),
				h('b', null, W.percent(few(row.share * 100))),
			),
			bar(row.share, row.type === 'Lock' ? 'critical' : 'lead'),
		);
	const wait = row => dotted(row.type, row.event !== row.type && row.event);
	return h(
		'div',
		{ key: 'rankings', class: 'rankings' },
		ranking('blockers', answer.blockers.map(blocker), W.noBlockers),
		ranking(
			'waits',
			answer.waits.map(row => share(row, wait(row), h('span', { class: 'grow' }, wait(row)))),
			W.noSessions,
		),
		ranking(
			'active',
			answer.active.map((row, i) =>
				share(row, dotted(row.id || row.query || `#${i}`, row.db, row.user, row.app), statementText(row)),
			),
			W.noSessions,
		),
	);
}

/** @returns {Activity|undefined} That of the picked period, or else of the range. */
const focused = () => feeds.pick.answer || feeds.range.answer;

/** @param {Activity} answer */
function periodDetails(answer) {
	const picked = answer === feeds.pick.answer;
	const zoom = () => setRange({ from: isoTime(answer.from), to: isoTime(answer.to) });
	return [
		h(
			'div',
			{ key: 'period', class: 'head period' },
			answer.chart && h('h2', null, periodText(...(picked ? [answer.from, answer.to] : shownRange(answer)))),
			picked && answer.chart && h('button', { onclick: zoom }, W.zoom),
			picked && h('button', { onclick: () => navigate({ pick: null }) }, W.unpick),
		),
		answer.error ? periodError(answer) : rankings(answer),
		answer.trusted === false && h('p', { key: 'hint', class: 'rows soft' }, W.needsPassword()),
	];
}

window.activity = () => {
	const answer = feeds.range.answer;
	return h(
		'section',
		{
			key: 'activity',
			class: 'panel activity',
			'aria-busy': String(Boolean(feeds.range.stale || feeds.pick.stale)),
		},
		h(
			'div',
			{ key: 'head', class: 'head' },
			h('h2', null, W.activity),
			rangeControls(answer?.chart ? shownRange(answer) : []),
		),
		answer && (answer.error ? periodError(answer) : [charts(answer), periodDetails(focused())]),
	);
};

window.statements = () => {
	const answer = focused();
	if (!answer?.statements) return null;
	const sampled = answer.statements_period[0] > 0;
	const row = (s, i) =>
		h(
			'tr',
			{ key: dotted(s.id || `#${i}`, s.db, s.user) },
			h('td', null, statementText(s), bar(s.share, 'lead')),
			h('td', null, span(s.mean_ms)),
			h('td', null, short(s.calls_s)),
			h('td', null, W.percent(Math.round(s.share * 100))),
		);
	const titles = [W.statement, W.mean, W.calls, W.share].map(title => h('th', { scope: 'col' }, title));
	return h(
		'section',
		{ key: 'statements', class: 'panel' },
		h(
			'div',
			{ class: 'head' },
			h('h2', null, W.statements),
			sampled && h('small', null, periodText(...answer.statements_period)),
		),
		answer.statements.length
			? h(
					'div',
					{ class: 'table' },
					h(
						'table',
						null,
						h('thead', null, h('tr', null, titles)),
						h('tbody', null, answer.statements.map(row)),
					),
				)
			: h('p', { class: 'rows soft' }, sampled ? W.noneFinished : W.noStatements),
	);
};
