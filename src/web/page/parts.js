/*
 * parts.js: the parts of the page, in the order in which a DBA asks.
 */
'use strict';

/* ---- Is everything well, who leads, and what would the next failure do? ---- */

/** @param {{page: string}} member Another page cannot know the language that this browser has kept for this one. */
const pageOf = member => `${member.page}/?lang=${lang}`;

function verdict(stale) {
	const v = stale
		? { level: 'unknown', code: window.isLoginRefused ? 'refused' : 'stale', member: now.by, age: span(ageOf()) }
		: { ...now.verdict, leader: now.cluster.leader };
	if (v.level === 'ok' && now.no_rules) Object.assign(v, { code: 'no_rules', level: 'warning' });
	if (v.level === 'ok' && now.blind) Object.assign(v, { code: 'blind', level: 'warning' });
	if (v.level === 'ok' && now.unwatched.length) Object.assign(v, { code: 'unwatched', level: 'warning' });
	const next = { ...now.next, leader: now.cluster.leader };
	const forecast = () =>
		now.standalone
			? W.standaloneText(now.standalone)
			: now.members.length === 1
				? W.singleText()
				: [W.leads(next), now.next.ready ? W.next(next) : W.nextNone(next)];
	const text = {
		failover: W.failoverText,
		no_leader: !v.force_member ? W.noLeaderText : v.force_loss_bytes ? W.failoverBlockedText : W.inDoubtText,
		no_majority: W.noMajorityText,
		fenced: W.fencedText,
		stalled: W.stalledText,
		paused: W.pausedText,
		stale: W.staleText,
		refused: () => [W.refusedText, h('a', { href: addressWith({}) }, W.logIn)],
	}[v.code];
	const others =
		v.code === 'stale' || v.code === 'fenced' || v.code === 'no_majority'
			? now.members.filter(m => m.page && m.name !== now.by)
			: [];
	return h(
		'section',
		{ key: 'verdict', class: 'verdict' },
		mark(v.level, ''),
		h('h1', null, W[v.code](v)),
		h(
			'p',
			null,
			text ? text(v) : forecast(),
			others.length
				? [W.openOther, others.map((m, i) => [i ? ', ' : '', h('a', { href: pageOf(m) }, clean(m.name))])]
				: '',
		),
	);
}

/* ---- What needs me now? ---- */

function alerts() {
	/* A failover under way needs nobody. */
	const problems = (now.verdict.code === 'failover' ? [] : now.problems || []).map(p => ({
		id: p.reason,
		level: p.level,
		text: local(p, 'reason'),
		help: local(p, 'remedy'),
	}));
	/* What keeps a member from its place comes with the alerts: it may need somebody, too. */
	const reasons = now.members
		.filter(m => m.reason)
		.map(m => ({
			id: m.name,
			level: m.state === 'rejoining' || m.state === 'joining' ? 'busy' : 'warning',
			text: m.name + W.colon + local(m, 'reason'),
			help: local(m, 'remedy'),
		}));
	const title = a => (!now.trusted && window.RULE_TITLES.get(a.text)?.[lang]) || local(a, 'text');
	/* A finding whose alert has fired is in both lists. */
	const raised = new Map(now.alerts.map(a => [a.id, { ...a, text: title(a), help: local(a, 'help') }]));
	for (const f of now.findings) raised.set(f.id, { ...raised.get(f.id), ...f, text: title(f) });
	/* What a rule saw last is no statement about the present. */
	for (const a of raised.values())
		if (a.unknown_since)
			Object.assign(a, { level: 'unknown', text: W.lastSeen(moment(a.unknown_since)) + a.text, since: null });
	if (now.blind && !now.no_rules && now.verdict.level === 'ok')
		problems.push({ id: 'blind', level: 'warning', text: W.notWatched(clean(now.blind)), help: W.blindHelp });
	if (now.no_rules)
		problems.push({ id: 'no rules', level: 'warning', text: W.notChecked, help: W.whyNoRules[now.no_rules] });
	if (now.unwatched.length)
		problems.push({
			id: 'unwatched',
			level: 'warning',
			text: W.notWatched(list(now.unwatched.slice(0, 20)) + (now.unwatched.length > 20 ? ' …' : '')),
			help: W.notWatchedHelp,
		});
	const all = [
		...[...problems, ...raised.values()].filter(a => a.level === 'critical'),
		...reasons,
		...[...problems, ...raised.values()].filter(a => a.level !== 'critical'),
	];
	/* A card's link opens its alert, first in the overview and alone in another view. */
	const isLinked = a => Boolean(a.number) && a.number === Number(parameter('alert'));
	const rows = [...all.filter(isLinked), ...all.filter(a => !shownView() && !isLinked(a))];
	if (!rows.length) return null;
	const row = a =>
		h(
			'li',
			{ key: a.id, class: `is-${a.level}` },
			mark(a.level),
			h('strong', null, clean(a.text), a.db && h('small', null, ' · ', clean(a.db))),
			h('span', { class: 'since' }, a.since && W.since(span(Math.max(0, now.at - a.since)))),
			a.help && h('p', null, clean(a.help)),
			a.statement && h('p', null, viewLink({ statement: a.statement, database: a.database }, W.openStatement)),
			alertButtons(a),
		);
	const shown = rows.length > 5 ? 4 : 5;
	return h(
		'section',
		{ key: 'alerts', 'aria-label': W.attention },
		h(
			'ul',
			{ class: 'panel alerts' + (rows[0].level === 'critical' ? ' critical-first' : '') },
			rows.slice(0, shown).map(row),
			rows.length > shown &&
				h(
					'li',
					{ key: 'more' },
					h('span'),
					h(
						'details',
						null,
						h('summary', null, h('span', { class: 'more' }, W.more(rows.length - shown))),
						h('ul', { class: 'alerts' }, rows.slice(shown).map(row)),
					),
				),
		),
	);
}

/* ---- Who leads, who follows, and who led when ---- */

const rowHeight = () => (now.members.length > 4 ? 40 : 48);

function lanes(f) {
	const row = rowHeight(),
		names = now.members.map(m => m.name),
		y = name => names.indexOf(name) * row + row / 2;
	const out = [],
		led = ((past && past.leaders) || []).map(([t, name]) => [t, names.includes(name) ? name : null]);
	for (const m of now.members) {
		const states = (past && past.states[m.name]) || [[f.from / 1000, m.state]];
		states.forEach(([t, state], i) => {
			const from = f.x(t * 1000),
				to = i + 1 < states.length ? f.x(states[i + 1][0] * 1000) : 1000;
			if (to > from)
				out.push(
					h('path', {
						class: `lane ${state === 'gone' ? 'bad' : ''} ${m.kind === 'witness' ? 'witness' : ''}`,
						d: `M${from} ${y(m.name)}H${to}`,
					}),
				);
		});
	}
	let before = null;
	led.forEach(([t, name], i) => {
		const from = f.x(t * 1000),
			to = i + 1 < led.length ? f.x(led[i + 1][0] * 1000) : 1000;
		if (name !== null) {
			if (before && to > 0 && from > 0)
				out.push(
					h('path', {
						class: 'step' + (before.to < from - 2 ? ' crash' : ''),
						d: `M${before.to} ${y(before.name)}L${from} ${y(name)}`,
					}),
				);
			if (to > 0) out.push(h('path', { class: 'led', d: `M${from} ${y(name)}H${Math.max(to, from + 0.01)}` }));
			if (before && from > 0)
				out.push(
					h('path', { class: 'dot', d: `M${from} ${y(name)}h.01` }),
					h('path', { class: 'dot inner', d: `M${from} ${y(name)}h.01` }),
				);
			before = { name, to };
		}
	});
	/* Seconds are not seen on a line of hours: its end says whether somebody leads now. */
	if (before && !now.cluster.leader)
		out.push(
			h('path', { class: 'dot lost', d: `M${before.to} ${y(before.name)}h.01` }),
			h('path', { class: 'dot inner', d: `M${before.to} ${y(before.name)}h.01` }),
		);
	return h(
		'div',
		{ class: 'lanes', 'aria-hidden': 'true', style: { 'grid-row': `2 / span ${names.length}` } },
		h('svg', { viewBox: `0 0 1000 ${names.length * row}`, preserveAspectRatio: 'none' }, out),
	);
}

function members(f) {
	const cell = (row, column, css, ...kids) =>
		h(
			'div',
			{
				role: row === 1 ? 'columnheader' : 'cell',
				class: 'cell ' + css,
				style: { 'grid-row': String(row), 'grid-column': String(column) },
			},
			kids,
		);
	const none = h('span', { class: 'soft' }, '–'),
		wide = now.members.length > 1;
	return h(
		'section',
		{ key: 'members', class: 'panel', 'aria-label': W.members },
		h(
			'div',
			{
				class: 'members',
				role: 'table',
				style: {
					'grid-template-rows': `40px repeat(${now.members.length}, ${rowHeight()}px) ${now.standalone ? 0 : 28}px`,
				},
			},
			h(
				'div',
				{ role: 'row', key: ' ', class: 'titles' },
				cell(1, 1, '', h('h2', null, W.members)),
				cell(1, 2, '', wide && !now.standalone ? W.ledWhen : h('span', { class: 'unseen' }, W.ledWhen)),
				cell(1, 3, 'figure', wide ? W.behind : h('span', { class: 'unseen' }, W.behind)),
				cell(1, 4, 'figure wide', W.disk),
			),
			now.members.map((m, i) => {
				const state = m.state === 'following' && now.next.members.includes(m.name) ? 'next' : m.state;
				/* What changes each second and means nothing is not shown: in step is in step. */
				const near = m.lag_ms == null ? m.lag_bytes < 1e6 : m.lag_ms < 1000;
				const behind =
					m.state === 'gone'
						? h(
								'span',
								{ class: 'critical' },
								m.seen_ms == null || m.seen_ms > 4e9 ? '' : W.silent(span(m.seen_ms)),
							)
						: m.lag_ms == null && m.lag_bytes == null
							? wide
								? none
								: ''
							: near
								? W.inStep
								: h(
										'span',
										{ class: 'warning' },
										m.lag_ms >= 1000 ? span(m.lag_ms) : size(m.lag_bytes),
									);
				const used = m.disk;
				return h(
					'div',
					{ role: 'row', key: m.name, class: m.state === 'leader' ? 'lead' : null },
					cell(
						i + 2,
						1,
						'',
						glyph(m.state),
						h(
							'div',
							{ class: 'who' },
							m.page && m.name !== now.by ? h('a', { href: pageOf(m) }, bold(m.name)) : bold(m.name),
							h(
								'small',
								{ class: m.state === 'gone' || m.state === 'fenced' ? 'critical' : null },
								W.role[state] || clean(state),
							),
						),
					),
					cell(i + 2, 2, ''),
					cell(i + 2, 3, 'figure', behind),
					cell(
						i + 2,
						4,
						'figure wide',
						used == null
							? none
							: h(
									'span',
									{ class: used > 0.9 ? 'critical' : used > 0.8 ? 'warning' : null },
									W.percent(Math.round(used * 100)),
								),
					),
				);
			}),
			!now.standalone && [lanes(f), hours(f)],
		),
	);
}

/* ---- What changed? ---- */

function changes() {
	const names = new Map(Object.entries(now[`names_${lang}`] || {})),
		named = name => names.get(name) || name;
	const rows = (now.changes || []).map(c => ({ ...c, member: named(c.member), about: named(c.about) }));
	rows.sort((a, b) => b.at - a.at);
	const line = c =>
		h(
			'div',
			{ class: 'line' },
			h(
				'time',
				{ datetime: new Date(c.at).toISOString(), title: new Date(c.at).toLocaleString(lang) },
				clock(c.at),
			),
			mark(c.level, now.at - c.at > 3600e3 ? 'mark past' : 'mark'),
			h(
				'span',
				{ class: 'grow' },
				(W.change[c.code] || (() => clean(c[`text_${lang}`] || c.text || c.code)))(c),
				c.steps ? h('span', { class: 'more soft' }) : '',
			),
		);
	return h(
		'section',
		{ class: 'panel' },
		h('h2', null, W.changes),
		rows.length
			? h(
					'ul',
					{ class: 'rows' },
					rows.map(c =>
						h(
							'li',
							{ key: c.id || c.at },
							c.steps
								? h(
										'details',
										null,
										h('summary', null, line(c)),
										h(
											'ol',
											{ class: 'steps' },
											c.steps.map(([ms, member, en, zh]) =>
												h(
													'li',
													null,
													h('span', null, `${number(ms)} ms`),
													h('b', null, clean(named(member))),
													h('span', null, clean({ en, zh }[lang] || en)),
												),
											),
										),
									)
								: line(c),
						),
					),
				)
			: h('p', { class: 'rows soft' }, W.noChanges),
	);
}

/* ---- Why is it slow? ---- */

function bar(share, level) {
	return h(
		'div',
		{ class: `bar ${level || ''}`, 'aria-hidden': 'true' },
		h(
			'svg',
			{ viewBox: '0 0 100 4', preserveAspectRatio: 'none' },
			h('rect', { width: Math.max(0.5, Math.min(100, share * 100)).toFixed(1), height: 4, rx: 0 }),
		),
	);
}
function work() {
	if (!now.load) return null;
	const s = now.load.sessions,
		parts = [
			['a', W.running, s.running],
			['e', W.standby, s.standby || 0],
			['b', W.io, s.io],
			['c', W.lock, s.lock],
			['d', W.elsewhere, s.other],
		],
		total = parts.reduce((sum, p) => sum + p[2], 0);
	const locks = window.lockOverview();
	let x = 0;
	return h(
		'section',
		{ id: 'work', class: 'panel' },
		h('div', { class: 'head' }, h('h2', null, W.work), total > 0 && h('small', null, W.sessionsOf(clean(now.by)))),
		h(
			'div',
			{ class: 'rows' },
			total
				? [
						h(
							'div',
							{ class: 'bar split', 'aria-hidden': 'true' },
							h(
								'svg',
								{ viewBox: `0 0 ${total.toFixed(1)} 8`, preserveAspectRatio: 'none' },
								parts.map(([css, , n]) => {
									x += n;
									return h('rect', { class: css, x: (x - n).toFixed(1), width: n, height: 8 });
								}),
							),
						),
						h(
							'div',
							{ class: 'key' },
							parts.map(([css, name, n]) =>
								h(
									'span',
									{ key: css },
									h(
										'svg',
										{ viewBox: '0 0 8 8', 'aria-hidden': 'true' },
										h('circle', { cx: 4, cy: 4, r: 4, fill: `var(--${css})` }),
									),
									h('b', null, few(n)),
									name,
								),
							),
						),
					]
				: h('p', { class: 'soft' }, W.idleOn(clean(now.by))),
			locks.length ? locks : total > 0 && !s.lock && h('p', { class: 'soft' }, W.nobodyWaits),
		),
	);
}

/* ---- What will run out? ---- */

function capacity() {
	const rank = e => ['critical', 'warning'].indexOf(e.level) >>> 0,
		rows = (now.ends || []).slice().sort((a, b) => rank(a) - rank(b) || (a.left_ms || 1e15) - (b.left_ms || 1e15));
	return rows.length
		? h(
				'section',
				{ class: 'panel' },
				h('h2', null, W.capacity),
				h(
					'ul',
					{ class: 'rows' },
					rows.map(e =>
						h(
							'li',
							{ key: e.what + (e.name || '') },
							h(
								'div',
								{ class: 'line' },
								h('span', { class: 'grow' }, clean((W.end[e.what] || (() => e.what))(e))),
								h(
									'small',
									null,
									e.left_ms == null
										? ''
										: h(
												'span',
												{ class: e.level === 'ok' ? null : e.level },
												W.full(span(e.left_ms)),
											),
								),
								h('b', null, W.percent(number(e.used * 100, e.used < 0.1 ? 1 : 0))),
							),
							bar(e.used, e.level),
						),
					),
				),
			)
		: null;
}
