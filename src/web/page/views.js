/*
 * views.js: the choice of a view and of a database, the sortable table that views share, and the view of statements.
 */
/* global h, W, now, feeds, parameter, navigate, addressWith, viewLink, refreshPeriods, rangeControls, statementText */
/* global periodError, periodText, bar, clean, dotted, lang, number, short, size, span */
'use strict';

/**
 * @typedef {object} Column
 * @property {string} key This is the key of a row, and the order that the server is asked for.
 * @property {(value: number) => string} text
 */

const VIEWS = ['', 'running', 'statements', 'tables'];
const SEARCH_DELAY_MS = 250;

/** @param {string} view */
const openView = view => ({
	view,
	statement: null,
	database: null,
	alert: null,
	schema: null,
	table: null,
	order: null,
	search: null,
});

function databaseFilter() {
	const chosen = parameter('db') || '';
	const names = [...new Set(['', chosen, ...now.databases])].sort();
	return h(
		'select',
		{
			key: chosen,
			id: 'database',
			'aria-label': W.database,
			onchange: event => navigate({ db: event.target.value }),
		},
		names.map(name =>
			h('option', { key: name, value: name, selected: name === chosen }, clean(name || W.allDatabases)),
		),
	);
}

/** @param {string} shown */
window.navigation = shown => {
	const tab = view => {
		const link = viewLink(openView(view), W.view[view || 'overview']);
		Object.assign(link.props, { key: view, 'aria-current': view === shown && 'page' });
		return link;
	};
	return h(
		'nav',
		{ key: 'views', class: 'views' },
		now.trusted && VIEWS.map(tab),
		!parameter('statement') && !parameter('table') && databaseFilter(),
	);
};

/** This sentence stands for all that needs a login. The page with the login is on another port of the same host. */
window.loginNotice = () => {
	const address =
		now.login && `${now.login.tls ? 'https' : 'http'}://${location.hostname}:${now.login.port}/${addressWith({ lang })}`;
	return h(
		'p',
		{ key: 'login', id: 'login', class: 'soft' },
		W.needsLogin,
		address ? h('a', { href: address }, W.logIn) : W.addLogin(),
	);
};

/** What is typed replaces the address, so that the way back is not one letter at a time. */
function searchBox() {
	const oninput = ({ target }) => {
		clearTimeout(target.timer);
		target.timer = setTimeout(() => {
			history.replaceState(null, '', addressWith({ search: target.value.trim() }));
			refreshPeriods();
		}, SEARCH_DELAY_MS);
	};
	const render = input => input !== document.activeElement && (input.value = parameter('search') ?? '');
	return h('input', {
		type: 'search',
		maxlength: 60,
		placeholder: W.search,
		'aria-label': W.search,
		oninput,
		render,
	});
}

/**
 * A phone has room for one column of figures, which is the one that the rows are sorted by.
 * @param {string} title
 * @param {(row: object) => object} name This function draws the first cell.
 * @param {Column[]} columns
 * @param {object[]} rows
 * @param {boolean} sorts
 */
function figureTable(title, name, columns, rows, sorts) {
	const order = ((sorts && columns.find(({ key }) => key === parameter('order'))) || columns[0]).key;
	const style = key => (key === order ? null : 'optional');
	const heading = ({ key }) =>
		h(
			'th',
			{ scope: 'col', class: style(key), 'aria-sort': key === order && 'descending' },
			sorts ? h('button', { onclick: () => navigate({ order: key }) }, W.column[key]) : W.column[key],
		);
	const line = row =>
		h(
			'tr',
			null,
			h('td', null, name(row)),
			columns.map(({ key, text }) => h('td', { class: style(key) }, row[key] == null ? '–' : text(row[key]))),
		);
	return h(
		'div',
		{ key: 'table', class: 'table figures' },
		sorts &&
			h(
				'select',
				{ key: order, 'aria-label': W.sortBy, onchange: event => navigate({ order: event.target.value }) },
				columns.map(({ key }) => h('option', { value: key, selected: key === order }, W.column[key])),
			),
		h(
			'table',
			null,
			h('thead', null, h('tr', null, h('th', { scope: 'col' }, title), columns.map(heading))),
			h('tbody', null, rows.map(line)),
		),
	);
}

/**
 * @param {string} id
 * @param {*} controls
 * @param {?{rows: object[], count: number}} found
 * @param {() => object} table
 * @param {string} empty This is said if there are no rows without a search.
 */
function searchPanel(id, controls, found, table, empty) {
	const { answer, stale } = feeds.range;
	return h(
		'section',
		{ key: id, id, class: 'panel activity', 'aria-busy': String(Boolean(stale)) },
		h('div', { key: 'head', class: 'head' }, searchBox(), controls),
		answer?.error && periodError(answer),
		found &&
			(found.rows.length ? table() : h('p', { class: 'rows soft' }, parameter('search') ? W.notFound : empty)),
		found?.rows.length > 0 &&
			h(
				'p',
				{ key: 'count', class: 'rows soft' },
				dotted(W.shownOf(found.rows.length, number(found.count)), found.period && periodText(...found.period)),
			),
	);
}

/**
 * @param {object[]} rows
 * @param {boolean} sorts
 */
function statementTable(rows, sorts) {
	const columns = Object.entries({
		total_ms: span,
		mean_ms: span,
		calls: short,
		blocks_read: short,
		wal_bytes: size,
		temp_bytes: size,
	});
	const name = row => [statementText(row), bar(row.share, 'lead')];
	return figureTable(
		W.statement,
		name,
		columns.map(([key, text]) => ({ key, text })),
		rows,
		sorts,
	);
}

window.statementsView = () => {
	const answer = feeds.range.answer;
	const found = answer?.costliest;
	return searchPanel(
		'costliest',
		rangeControls(found ? [answer.from, answer.to] : []),
		found,
		() => statementTable(found.rows, true),
		found?.period[0] ? W.noneFinished : W.noStatements,
	);
};
