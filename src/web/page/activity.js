/*
 * activity.js: the stored history: its charts, and the frame for the lists of a period.
 */
/* global h, W, past, feeds, parameter, navigate, setRange, isoTime, rangeControls, chart, rankings */
/* global clean, moment, short, span */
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
const dotted = (...parts) => parts.filter(Boolean).map(clean).join(' · '); // eslint-disable-line no-unused-vars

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
	const hasLag = load.lag_ms.some(value => value != null);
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
			marks: (past?.leaders || [])
				.slice(1)
				.filter(([, name]) => name)
				.map(([s, name]) => [s * 1000, W.newLeader(clean(name))]),
		}),
		h(
			'div',
			{ key: 'legend', class: 'key rows' },
			BANDS.map(([, color, word]) => legend(color, W[word])),
			legend('track', W.gap),
			h('small', null, W.pickHint),
			hasLag && !parameter('member') && !parameter('to') && h('small', null, W.lateStandbys),
		),
		h(
			'div',
			{ key: 'charts', class: hasLag ? 'charts pairs' : 'charts' },
			line('tps', load.tps),
			line('connections', load.connections),
			errorChart(common, load),
			hasLag && line('lag', load.lag_ms, { text: span }),
		),
	];
}

/**
 * Errors that were only counted are stacked in grey on the others.
 * @param {object} common The properties that the charts of a view share.
 * @param {object} load The `chart` of an answer.
 */
function errorChart(common, load) {
	const series = [
		{ color: 'c', values: load.errors },
		{ color: 'd', values: load.errors_only_counted },
	];
	return chart({ ...common, from: load.from, step: load.step, id: 'error-rate', title: W.errorRate, series });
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
