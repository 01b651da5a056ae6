/*
 * sessions.js: the view of what runs now on each member: lock trees and statements, with the command that ends each.
 *
 * A command comes from the server, in the same row as its session, and names that session's statement or transaction.
 */
/* global h, W, now, parameter, part, copyable, statementLink, bold, clean, code, dotted, local, moment, number, span */
'use strict';

/**
 * @param {'running'|'lock_tree'} name
 * @param {string} member
 * @returns {object[]}
 */
const rowsOf = (name, member) => (member === now.by ? now[name].own : (now[name].shared?.[member] ?? []));

/** @param {number} ms */
const ageAt = ms => span(Math.max(0, now.at - ms));

/** @type {(text: string, depth?: number) => object} */
const leftOut = (text, depth = 0) => h('li', { class: 'tree soft', style: { '--depth': String(depth) } }, text);

/**
 * A tree belongs to a database if any of its sessions does.
 * @param {object[]} rows These are the rows of one member's lock trees. A last one without a pid counts further trees.
 * @param {(lock: object) => object} drawRow
 */
function lockTrees(rows, drawRow) {
	const database = parameter('db');
	const trees = [];
	for (const lock of rows.filter(row => row.pid != null)) {
		if (lock.depth) trees.at(-1).push(lock);
		else trees.push([lock]);
	}
	const moreTrees = rows.find(row => row.pid == null)?.more;
	return [
		...trees
			.filter(tree => !database || tree.some(lock => lock.db === database))
			.flatMap(tree => [
				...tree.map(drawRow),
				...(tree[0].more > 0 ? [leftOut(W.moreWaiters(number(tree[0].more)), 1)] : []),
			]),
		...(moreTrees ? [leftOut(W.moreTrees(number(moreTrees)))] : []),
	];
}

/** @param {object} lock */
function lockFigure(lock) {
	const time = ageAt(lock.since ?? now.at);
	return lock.depth ? W.waits(time) : W.holds(lock.blocked, time);
}

/**
 * @param {object} session An element of `running` or of `lock_tree`.
 * @param {{title: *, figure: string, state: ?string, action: string, note?: string}} words
 */
function sessionRow(session, { title, figure, state, action, note }) {
	const { depth, query, statement, cancel } = session;
	return h(
		'li',
		{ key: session.pid || session.app, class: 'tree session', style: { '--depth': String(depth ?? 0) } },
		h('div', { class: 'line' }, h('span', { class: 'grow' }, depth ? '└ ' : '', title), h('b', null, figure)),
		query &&
			h('div', { class: 'query' }, statement ? statementLink(statement, query, session.db) : code(clean(query))),
		h(
			'details',
			null,
			h(
				'summary',
				null,
				h('small', null, dotted(session.pid > 0 && `pid ${session.pid}`, session.db, session.user, state)),
				cancel && h('small', { class: 'more' }, ' · ', action),
			),
			cancel && [note && h('p', { class: 'warning' }, note), copyable([cancel])],
		),
	);
}

/** @param {object} session */
const sessionName = session => bold(session.app || session.user || W.noName);

/** @param {object} row A prepared transaction has the pid 0, and its name in `app`. */
const preparedWords = row => ({ state: W.prepared, action: W.rollBack, note: W.askFirst(clean(row.db ?? '')) });

/** @param {object} lock */
function lockRow(lock) {
	const words = {
		title: [sessionName(lock), ' ', h('small', null, dotted(local(lock, 'on')))],
		figure: lockFigure(lock),
		state: lock.idle_at && W.idleSince(ageAt(lock.idle_at)),
		action: lock.on ? W.cancel : W.terminate,
	};
	if (lock.pid === 0) Object.assign(words, preparedWords(lock));
	return sessionRow(lock, words);
}

/** @param {object} session */
function runningRow(session) {
	const words = {
		title: sessionName(session),
		figure: ageAt(session.idle ? session.transaction_at : session.state_at),
		state: session.idle ? W.idleFor(ageAt(session.state_at)) : session.wait,
		action: session.idle ? W.terminate : W.cancel,
	};
	if (session.pid === 0) Object.assign(words, preparedWords(session));
	return sessionRow(session, words);
}

/** @param {string} member */
function memberSessions(member) {
	const database = parameter('db');
	const sessions = rowsOf('running', member);
	const locks = rowsOf('lock_tree', member);
	const trees = lockTrees(locks, lockRow);
	const others = sessions
		.filter(s => s.pid != null && (!database || s.db === database))
		.filter(s => !locks.some(lock => lock.pid === s.pid && (s.pid > 0 || lock.app === s.app)))
		.sort((a, b) => a.transaction_at - b.transaction_at)
		.map(runningRow);
	const more = sessions.find(s => s.pid == null)?.more;
	const changedAt = Math.max(0, ...[...sessions, ...locks].map(row => row.at ?? 0));
	const list = (title, rows) => rows.length > 0 && [h('h3', null, title), h('ul', null, rows)];
	const empty = member === now.by ? W.idleOn(clean(member)) : W.noneLong;
	if (more) others.push(leftOut(W.moreSessions(number(more))));
	return part(
		`running-${member}`,
		clean(member),
		list(W.lockTrees, trees),
		list(W.statementsNow, others),
		h(
			'p',
			{ class: 'soft' },
			trees.length + others.length ? W.runOn(clean(member)) : empty,
			member !== now.by && [' ', W.onlyLong, changedAt > 0 && [' ', W.toldAt(moment(changedAt))]],
		),
	);
}

window.runningView = () => {
	const others = now.members.filter(
		m => m.name !== now.by && m.kind !== 'witness' && m.state !== 'gone' && !now.standalone,
	);
	const isLeader = name => Number(name === now.cluster.leader);
	const names = [now.by, ...others.map(m => m.name)].sort((a, b) => isLeader(b) - isLeader(a));
	return now.running && names.map(memberSessions);
};

/** This is the short form for the overview, with the trees of all members. */
window.lockOverview = () => {
	const brief = lock =>
		h(
			'li',
			{ class: 'line tree', style: { '--depth': String(lock.depth) } },
			h(
				'span',
				{ class: 'grow' },
				lock.depth ? '└ ' : '',
				bold(lock.app || lock.user || lock.pid || W.prepared),
				' ',
				h('small', null, dotted((lock.app || lock.user) && lock.pid, local(lock, 'on'))),
			),
			h('small', null, lockFigure(lock)),
		);
	return [...new Set(now.locks.map(lock => lock.member))].flatMap(member => {
		const rows = now.locks.filter(lock => lock.member === member);
		const trees = lockTrees(rows, brief);
		if (!trees.length) return [];
		return [h('h3', null, W.locksOn(clean(member))), h('ul', { class: 'locks' }, trees)];
	});
};
