/*
 * rankings.js: the lists of a period: blockers, waits, statements, errors, connections and growing tables.
 */
/* global h, W, now, dotted, periodText, focused, viewLink, openView, tableLink */
/* global bar, bold, clean, code, few, local, moment, number, short, size, span */
'use strict';

/**
 * One line, which leads to the statement's view.
 * @param {?string} id It is "0" for the sum of rare statements.
 * @param {?string} query
 * @param {?string} database
 */
function statementLink(id, query, database) {
	if (id === '0') return h('span', { class: 'soft' }, W.otherStatements);
	return viewLink({ statement: id, database }, query ? code(clean(query)) : W.noText);
}

/**
 * Says how many rows a list leaves out.
 * @param {{left_out: object}} owner The object that has the list.
 * @param {string} key
 */
const restOf = (owner, key) =>
	owner.left_out[key] > 0 && h('p', { key: 'rest', class: 'soft' }, W.more(number(owner.left_out[key])));

/** @param {object} row An element of `active` or `statements`. */
const statementText = row =>
	h(
		'div',
		{ class: 'query grow' },
		statementLink(row.statement ?? row.id, row.query, row.db),
		h('small', null, dotted(row.db, row.user, row.app, row.nested && W.nested, row.partial && W.partial)),
	);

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
	const repeated = row.count > 1;
	const facts = [row.member, session, row.gid, row.user, row.client, row.state, row.mode];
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
					bold(row.app || (!repeated && row.gid) || row.user || (repeated ? W.severalTransactions : session)),
					' ',
					h('small', { class: 'more' }, dotted(row.db, local(row, 'on'), now.members.length > 1 && row.member)),
				),
				h(
					'small',
					null,
					repeated
						? W.heldUpOften(number(row.count), row.held_up, span(row.blocked_ms))
						: W.heldUp(row.held_up, span(row.blocked_ms)),
				),
			),
			h('small', null, periodText(row.from, row.to), ' · ', repeated && W.worst, dotted(...facts)),
			row.query && code(clean(row.query)),
			h('ul', null, row.waiters.map(waiter)),
			restOf(row, 'waiters'),
		),
	);
}

/** @param {object} row An element of `slowdowns`. */
function slowdown(row) {
	const what = bold(local(row, 'what'));
	return h(
		'li',
		{ class: 'slowdown' },
		h('p', null, row.statement ? viewLink({ statement: row.statement, database: row.db }, what) : what),
		h('p', null, clean(local(row, 'cause') ?? '')),
		row.remedy && code(clean(`${row.remedy};`)),
		h('small', null, dotted(row.db, row.app, moment(row.from), W.addedToMinute(span(row.added_s * 1000)))),
	);
}

/** @param {Activity} answer */
function errorRows(answer) {
	const count = n => h('b', null, W.times(number(n)));
	const error = row =>
		h(
			'li',
			{ class: 'line' },
			h(
				'div',
				{ class: 'query grow' },
				h('p', null, bold(row.sqlstate), ' ', clean(row.message ?? '')),
				row.statement && !answer.statement && statementLink(row.statement, row.query, row.db),
				row.other_statement &&
					h('div', null, W.waitedFor, statementLink(row.other_statement, row.other_query, row.db)),
				h('small', null, dotted(row.db, row.user, row.app, periodText(row.from, row.to))),
			),
			count(row.count),
		);
	const rows = answer.errors.map(error);
	if (answer.errors_only_counted)
		rows.push(
			h('li', { class: 'line' }, h('small', { class: 'grow' }, W.onlyCounted), count(answer.errors_only_counted)),
		);
	return rows;
}

/** @type {(name: object, facts: string, note: string, figure: string) => object} */
const figureRow = (name, facts, note, figure) =>
	h(
		'li',
		{ class: 'line' },
		h('span', { class: 'grow' }, name, ' ', h('small', null, facts)),
		h('small', null, note),
		h('b', null, figure),
	);

/** @param {Activity} answer */
window.rankings = answer => {
	const sampled = answer.chart.tps.some(value => value != null);
	const ranking = (id, rows, empty) =>
		h(
			'div',
			{ id, class: 'rows' },
			h('h3', null, W.ranking[id]),
			rows.length ? h('ul', null, rows) : h('p', { class: 'soft' }, sampled ? empty : W.noSamples),
			restOf(answer, id),
		);
	const share = (row, label) =>
		h(
			'li',
			null,
			h(
				'div',
				{ class: 'line' },
				label,
				h('small', null, span(row.seconds * 1000)),
				h('b', null, W.percent(few(row.share * 100))),
			),
			bar(row.share, row.type === 'Lock' ? 'critical' : 'lead'),
		);
	const wait = row => share(row, h('span', { class: 'grow' }, dotted(row.type, row.event !== row.type && row.event)));
	const active = row => share(row, statementText(row));
	const application = row =>
		figureRow(
			h('bdi', null, clean(row.app || (row.user ? W.noName : W.otherApplications))),
			dotted(row.user, row.db, answer.members.length > 1 && row.member),
			W.average(few(row.mean)),
			W.top(number(row.peak)),
		);
	const table = row =>
		figureRow(tableLink(row.db, row.schema, row.table), dotted(row.db), size(row.bytes), `+${size(row.growth)}`);
	return [
		h(
			'div',
			{ key: 'rankings', class: 'rankings' },
			answer.slowdowns?.length > 0 && ranking('slowdowns', answer.slowdowns.map(slowdown)),
			ranking('blockers', answer.blockers.map(blocker), W.noBlockers),
			ranking('errors', errorRows(answer), W.noErrors),
			ranking('waits', answer.waits.map(wait), W.noSessions),
			answer.trusted && ranking('active', answer.active.map(active), W.noSessions),
		),
		h(
			'div',
			{ key: 'growth', class: 'rankings even' },
			answer.trusted && ranking('applications', answer.applications.map(application), W.noConnections),
			ranking('tables', answer.tables.map(table), W.noGrowth),
		),
	];
};

window.statements = () => {
	const answer = focused();
	if (!answer?.statements || !answer.trusted) return null;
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
			h('h2', null, viewLink(openView('statements'), W.statements)),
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
		answer.left_out.statements > 0 && h('div', { class: 'rows' }, restOf(answer, 'statements')),
	);
};
