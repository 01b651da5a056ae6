/*
 * statement.js: the view of one statement: its text, trend, advice, watched calls, plans and errors.
 */
/* global h, W, feeds, parameter, setRange, isoTime, rangeControls, tableLink, chart, errorChart, errorRows, restOf */
/* global dotted, periodError, shownRange, clean, code, local, moment, number, short, span */
'use strict';

/**
 * @typedef {object} Plan An element of `statement.plans`. Texts of several lines are arrays.
 * @property {string} db
 * @property {?string} user
 * @property {string} member
 * @property {number} since
 * @property {?number} [until]
 * @property {number} analyzed
 * @property {string[]} text It is empty if the statement could not be planned; `note` then says why.
 * @property {string[]} steps
 * @property {string[]} advice
 * @property {?string} note
 * @property {Plan} [before] The plan that it replaced.
 * @property {?{at: number, text: string[]}} [ddl]
 */

/**
 * @typedef {object} Run An element of `statement.runs`: one call that was watched because the statement was slow.
 * @property {string} db
 * @property {?string} user
 * @property {string} member
 * @property {number} at
 * @property {number} ms
 * @property {boolean} canceled
 * @property {string[]} text
 * @property {string} finding
 * @property {?string} remedy
 */

/** @param {string[]} lines */
const listing = lines => h('pre', { tabindex: 0 }, code(lines.map(clean).join('\n')));

/** @type {(id: string, title: string, ...kids: *) => object} */
const part = (id, title, ...kids) =>
	h('section', { key: id, id, class: 'panel' }, h('h2', null, title), h('div', { class: 'rows spaced' }, kids));

/**
 * Without TLS a browser offers no clipboard, but it still copies a selection.
 * @param {string[]} lines
 */
function copyable(lines) {
	const onclick = async ({ currentTarget: button }) => {
		const text = button.previousSibling;
		getSelection().selectAllChildren(text);
		if (!document.execCommand('copy')) await navigator.clipboard?.writeText(text.textContent);
	};
	return h('div', { class: 'copyable' }, listing(lines), h('button', { onclick }, W.copy));
}

/** @param {Activity} answer */
function trendCharts(answer) {
	const { trend, plans } = answer.statement;
	const changes = plans.filter(plan => plan.before).sort((a, b) => a.since - b.since);
	const common = {
		source: answer,
		range: shownRange(answer),
		gaps: [...answer.chart.gaps, ...answer.statement_gaps],
		marks: changes.map(plan => [plan.since, '']),
		text: short,
		onpick: (from, to) => {
			const margin = Math.max(0, 5 * trend.step - (to - from) / 2);
			setRange({ from: isoTime(from - margin), to: isoTime(to + margin + 999) });
		},
	};
	const lacksCalls = from => common.gaps.some(([first, last]) => first < from + trend.step && last > from);
	const rates = trend.calls_s.map((rate, i) => (lacksCalls(trend.from + i * trend.step) ? null : rate));
	const line = (id, more) =>
		chart({
			...common,
			id,
			title: W.trend[id],
			from: trend.from,
			step: trend.step,
			none: W.noCalls,
			series: [{ color: 'a', values: trend[id] }],
			...more,
		});
	return h(
		'div',
		{ key: 'charts', class: 'charts pairs trend' },
		line('mean_ms', { text: span, least: 0.01, marks: changes.map(plan => [plan.since, W.planChanged]) }),
		line('blocks'),
		line('calls_s', { least: 0.01, series: [{ color: 'a', values: rates }] }),
		errorChart(common, answer.chart),
	);
}

/**
 * @param {Plan} plan
 * @param {string} title
 */
function planColumn(plan, title) {
	const note = plan.note && clean(local(plan, 'note'));
	return h(
		'div',
		{ class: 'plan' },
		h('h3', null, title, ' ', h('small', null, dotted(W.planSince(moment(plan.since)), plan.member))),
		plan.text.length ? listing(plan.text) : h('p', { class: 'warning' }, W.notPlanned, note),
		plan.text.length > 0 && note && h('p', { class: 'soft' }, note),
	);
}

/** @param {Plan} plan One that has replaced another. */
function whatChanged({ steps, before, ddl, analyzed, since }) {
	const gone = before.steps.filter(step => !steps.includes(step));
	const added = steps.filter(step => !before.steps.includes(step));
	const fact = (title, value) => [h('dt', null, title), h('dd', null, value)];
	const all = list => list.map(step => h('div', null, code(clean(step))));
	return h(
		'dl',
		{ class: 'facts' },
		gone.length > 0 && fact(W.stepsGone, all(gone)),
		added.length > 0 && fact(W.stepsAdded, all(added)),
		steps.length > 0 && !gone.length && !added.length && fact(W.stepsSame, W.reordered),
		fact(W.ddl, ddl ? [code(clean(ddl.text.join(' '))), ' ', h('small', null, moment(ddl.at))] : W.noDdl),
		analyzed > Math.max(before.since, since - 3600e3) && fact('ANALYZE', W.analyzed(moment(analyzed))),
	);
}

/**
 * @param {Plan} plan
 * @param {number} place Only the newest two are open at first.
 */
function planChange(plan, place) {
	const title = plan.before ? W.changedAt(moment(plan.since)) : W.unchanged;
	const columns = plan.before
		? [planColumn(plan.before, W.oldPlan), planColumn(plan, W.newPlan)]
		: planColumn(plan, W.onlyPlan);
	return h(
		'details',
		{ key: dotted(plan.db, plan.user, plan.since), class: 'change', open: place < 2 },
		h(
			'summary',
			null,
			h('b', null, title),
			' ',
			h('small', { class: 'more' }, dotted(plan.db, plan.user, plan.until && W.replacedAt(moment(plan.until)))),
		),
		plan.before && whatChanged(plan),
		h('div', { class: 'plans' }, columns),
	);
}

/** @param {Plan[]} plans */
function advice(plans) {
	const advised = plans.filter(plan => !plan.until && plan.advice.length > 0);
	const distinct = [...new Map(advised.map(plan => [[plan.db, plan.advice].join(), plan])).values()];
	if (!distinct.length) return null;
	const suggestion = ({ db, advice: lines }) => {
		const statements = lines.filter(line => !line.startsWith('--')).map(line => line.replace(/;?$/, ';'));
		return [
			lines.filter(line => line.startsWith('--')).map(line => h('p', null, clean(line.replace(/^--\s*/, '')))),
			statements.length > 0 && [h('p', { class: 'soft' }, W.adviceText(clean(db))), copyable(statements)],
		];
	};
	return part('advice', W.advice, distinct.map(suggestion));
}

/**
 * @param {Run} run
 * @param {number} place Only the newest one is open at first.
 */
function watchedCall(run, place) {
	const facts = dotted(run.db, run.user, run.member, run.canceled && W.runCanceled);
	return h(
		'details',
		{ key: dotted(run.member, run.at), class: 'change', open: place === 0 },
		h('summary', null, h('b', null, dotted(moment(run.at), span(run.ms))), ' ', h('small', { class: 'more' }, facts)),
		h('p', null, clean(local(run, 'finding'))),
		run.remedy && copyable([`${run.remedy};`]),
		listing(run.text),
	);
}

/** @param {Activity} answer */
function statementDetails(answer) {
	const plans = [...answer.statement.plans].sort((a, b) => b.since - a.since);
	const errors = errorRows(answer);
	const { runs } = answer.statement;
	return [
		runs.length > 0 && part('runs', W.runs, runs.map(watchedCall), h('p', { class: 'soft' }, W.aboutRuns)),
		advice(plans),
		part('plans', W.plans, plans.map(planChange), h('p', { class: 'soft' }, plans.length ? W.generic : W.noPlan)),
		part(
			'errors',
			W.ranking.errors,
			errors.length ? h('ul', null, errors) : h('p', { class: 'soft' }, W.noErrors),
			restOf(answer, 'errors'),
		),
	];
}

window.statementView = () => {
	const answer = feeds.range.answer;
	const { id, text, trend, plans, tables } = answer?.statement ?? {};
	const facts = id && [
		parameter('database'),
		(trend.calls > 0 || plans.length > 0) && `queryid ${id}`,
		trend.calls > 0 && W.totals(number(trend.calls), span(trend.total_ms)),
		(trend.partial || answer.statement_gaps.length > 0) && W.partial,
	];
	return [
		id &&
			part(
				'statement',
				W.statementTitle,
				text.length ? copyable(text) : h('p', null, W.unknownStatement),
				h('p', { class: 'soft' }, dotted(...facts)),
				tables.length > 0 &&
					h(
						'p',
						{ id: 'tables' },
						W.view.tables,
						W.colon,
						tables.map((row, i) => [i > 0 && ' · ', tableLink(row.db, row.schema, row.table)]),
					),
			),
		h(
			'section',
			{ key: 'trend', class: 'panel activity', 'aria-busy': String(Boolean(feeds.range.stale)) },
			h(
				'div',
				{ key: 'head', class: 'head' },
				h('h2', null, W.trendTitle),
				rangeControls(id ? shownRange(answer) : []),
			),
			answer && (id ? trendCharts(answer) : periodError(answer)),
		),
		id && statementDetails(answer),
	];
};
