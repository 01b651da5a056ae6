/*
 * tables.js: the largest tables, and the view of one table. Partitions count as one table.
 */
/* global h, W, now, feeds, parameter, viewLink, rangeControls, setRange, isoTime, chart, part, periodError */
/* global figureTable, searchPanel, statementTable, clean, code, dotted, few, moment, number, short, size */
'use strict';

/**
 * Without a login there is no view to lead to.
 * @param {string} database
 * @param {string} schema
 * @param {string} table
 * @param {string} [text]
 */
function tableLink(database, schema, table, text) {
	const name = h('bdi', null, clean(text ?? `${schema}.${table}`));
	return now.trusted ? viewLink({ view: 'tables', database, schema, table, statement: null }, name) : name;
}

/** @param {object} row A row of the list of tables. */
const tableNote = row => dotted(row.db, row.partitions > 0 && W.partitions(number(row.partitions)));

window.tablesView = () => {
	const found = feeds.range.answer?.largest;
	const columns = Object.entries({ bytes: size, index_bytes: size, rows: short, dead_rows: short, scans: short });
	const name = row =>
		h('div', { class: 'query' }, tableLink(row.db, row.schema, row.table), h('small', null, tableNote(row)));
	return searchPanel(
		'largest',
		found?.rows.length > 0 && h('small', null, W.ofLeader(moment(Math.min(...found.rows.map(row => row.at))))),
		found,
		() =>
			figureTable(
				W.table,
				name,
				columns.map(([key, text]) => ({ key, text })),
				found.rows,
				true,
			),
		W.noTables,
	);
};

/**
 * @param {object} row
 * @param {object[]} findings
 */
function tableFacts(row, findings) {
	const fact = (title, value) => h('div', null, h('dt', null, title), h('dd', null, value));
	const time = ms => (ms == null ? W.never : moment(ms));
	const all = (row.rows ?? 0) + row.dead_rows;
	const bloat = findings.filter(f => f.kind === 'bloat' || f.kind === 'minor_bloat').reduce((sum, f) => sum + f.bytes, 0);
	return h(
		'dl',
		{ class: 'figures' },
		fact(W.column.bytes, size(row.bytes)),
		fact(W.column.index_bytes, size(row.index_bytes)),
		fact(W.column.rows, row.rows == null ? '–' : number(row.rows)),
		fact(
			W.column.dead_rows,
			row.dead_rows == null
				? '–'
				: dotted(number(row.dead_rows), row.dead_rows > 0 && W.percent(few((100 * row.dead_rows) / all))),
		),
		fact(W.bloat, bloat ? size(bloat) : W.noBloat),
		fact(W.column.scans, number(row.scans)),
		fact(W.vacuumed, time(row.vacuumed)),
		fact(W.analyzedAt, time(row.analyzed)),
	);
}

/** @param {Activity} answer */
function sizeChart(answer) {
	const { from, step, bytes } = answer.table.sizes;
	return chart({
		id: 'size',
		title: W.column.bytes,
		source: answer,
		range: [answer.from, answer.to],
		from,
		step,
		series: [{ color: 'a', values: bytes }],
		text: size,
		onpick: (first, last) => setRange({ from: isoTime(first - step), to: isoTime(last + step) }),
	});
}

/** @param {Activity} answer */
function tableDetails({ table: { indexes, findings }, costliest }) {
	const finding = row =>
		h(
			'li',
			{ class: 'line' },
			h(
				'span',
				{ class: 'grow' },
				h('b', null, W.upkeepKind[row.kind]),
				W.colon,
				h('bdi', null, clean(row.object)),
				' ',
				h('small', null, dotted(W.upkeepDetail[row.kind](row.detail), W.recordedAt(moment(row.at)))),
			),
			h('b', null, size(row.bytes)),
		);
	const index = row =>
		h(
			'div',
			{ class: 'query' },
			h('bdi', null, clean(row.index)),
			h('small', null, code(clean(`(${row.columns})`)), row.unique === 't' && ` ${W.unique}`),
		);
	const panel = (id, title, rows, content, empty) =>
		h(
			'section',
			{ key: id, id, class: 'panel' },
			h('h2', null, title),
			rows.length ? content() : h('p', { class: 'rows soft' }, empty),
		);
	return [
		panel(
			'findings',
			W.findingsTitle,
			findings,
			() =>
				h(
					'div',
					{ class: 'rows' },
					h('ul', null, findings.map(finding)),
					h('p', { class: 'soft' }, W.upkeepHelp()),
				),
			W.upkeepNone,
		),
		panel(
			'indexes',
			W.indexes,
			indexes,
			() =>
				figureTable(
					W.index,
					index,
					[
						{ key: 'bytes', text: size },
						{ key: 'index_scans', text: short },
					],
					indexes.map(row => ({ ...row, index_scans: row.scans })),
					false,
				),
			W.noIndexes,
		),
		panel(
			'mentions',
			W.mentions,
			costliest.rows,
			() => [
				statementTable(costliest.rows, false),
				h('p', { class: 'rows soft' }, dotted(W.shownOf(costliest.rows.length, costliest.count), W.onlyPlanned)),
			],
			W.onlyPlanned,
		),
	];
}

window.tableView = () => {
	const { answer, stale } = feeds.range;
	const row = answer?.table?.tables[0];
	return [
		part(
			'table',
			clean(`${parameter('schema') ?? ''}.${parameter('table')}`),
			answer?.error && periodError(answer),
			answer?.table &&
				(row
					? [
							tableFacts(row, answer.table.findings),
							h('p', { class: 'soft' }, dotted(tableNote(row), W.recordedAt(moment(row.at)))),
						]
					: h('p', null, W.unknownTable)),
		),
		answer?.table &&
			h(
				'section',
				{ key: 'sizes', class: 'panel activity trend', 'aria-busy': String(Boolean(stale)) },
				h(
					'div',
					{ key: 'head', class: 'head' },
					h('h2', null, W.trendTitle),
					rangeControls([answer.from, answer.to]),
				),
				sizeChart(answer),
			),
		row && tableDetails(answer),
	];
};
