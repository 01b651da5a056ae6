/*
 * draw.js: figures, shapes and charts.
 *
 * Names and texts from the server go into text nodes only, never into markup. What has not changed is not touched, so
 * nothing flickers, and a selection, an open detail or the focus survives each round.
 */
'use strict';

/* ---- Figures ---- */

const plural = (n, word) => `${n} ${word}${n === 1 ? '' : 's'}`;
/* To make a format takes a hundred times as long as to use it. */
const formats = {};
const format = (kind, locale, options) =>
	(formats[kind + locale + JSON.stringify(options)] ??= new Intl[kind](locale, options));
const number = (n, digits = 0) => format('NumberFormat', lang, { maximumFractionDigits: digits }).format(n);
/* No more figures than an eye takes in. */
const few = n => (n < 10 ? format('NumberFormat', lang, { maximumSignificantDigits: 2 }).format(n) : number(n));
const short = n => (n >= 1e6 ? few(n / 1e6) + ' M' : n >= 1e4 ? few(n / 1e3) + ' k' : few(n));
function size(bytes) {
	let unit = 0;
	while (bytes >= 1000 && unit < 5) {
		bytes /= 1024;
		unit++;
	}
	return `${few(bytes)} ${['B', 'kB', 'MB', 'GB', 'TB', 'PB'][unit]}`;
}
const UNITS = { en: ['ms', 's', 'min', 'h', 'days'], zh: ['毫秒', '秒', '分钟', '小时', '天'] };
function span(ms) {
	const steps = [
		[1000, 1],
		[60e3, 1e3],
		[3600e3, 60e3],
		[172800e3, 3600e3],
		[Infinity, 86400e3],
	];
	const i = steps.findIndex(([below]) => ms < below),
		n = ms / steps[i][1];
	return `${few(n)} ${UNITS[lang][i]}`;
}
const clock = (ms, seconds) => new Date(ms).toTimeString().slice(0, seconds ? 8 : 5);
/* A name may hold anything: what is not seen, or turns the direction of writing, is shown as a mark. */
const clean = text =>
	String(text).replace(/[\u0000-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g, '␣');
const list = names => names.map(clean).join(lang === 'zh' ? '、' : ', ');

const either = names => new Intl.ListFormat(lang, { type: 'disjunction' }).format(names);
const whom = v =>
	new Intl.ListFormat(lang, { type: v.needed - v.heard < v.missing.length ? 'disjunction' : 'conjunction' }).format(
		v.missing.map(clean),
	);

/* ---- Drawing: the least that changes a tree into another ---- */

const h = (tag, props, ...kids) => ({
	tag,
	props: props || {},
	kids: kids.flat(Infinity).filter(kid => kid != null && kid !== false && kid !== ''),
});
const bold = text => h('b', null, h('bdi', null, clean(text)));
const code = text => h('code', null, text);
const SVG = 'http://www.w3.org/2000/svg';

function draw(parent, kids, inSvg) {
	let node = parent.firstChild;
	for (const kid of kids) {
		if (typeof kid !== 'object') {
			if (node && node.nodeType === 3) {
				if (node.data !== String(kid)) node.data = kid;
			} else node = parent.insertBefore(document.createTextNode(kid), node);
		} else {
			const svg = inSvg || kid.tag === 'svg',
				key = kid.props.key;
			let found = node;
			while (found && !(found.localName === kid.tag && found.key === key))
				found = key === undefined ? null : found.nextSibling;
			if (!found) {
				found = svg ? document.createElementNS(SVG, kid.tag) : document.createElement(kid.tag);
				found.key = key;
				found.props = {};
			}
			if (found !== node) parent.insertBefore(found, node);
			set(found, kid.props);
			draw(found, kid.kids, svg);
			node = found;
		}
		node = node.nextSibling;
	}
	while (node) {
		const next = node.nextSibling;
		node.remove();
		node = next;
	}
}
function set(node, props) {
	for (const name of Object.keys({ ...node.props, ...props })) {
		const value = props[name];
		if (name === 'key' || value === node.props[name]) continue;
		if (name.startsWith('on')) node[name] = value;
		else if (name === 'style') for (const [rule, text] of Object.entries(value)) node.style.setProperty(rule, text);
		else if (value == null || value === false) node.removeAttribute(name);
		else node.setAttribute(name, value);
	}
	node.props = props;
}

/* A state is told by a shape; the colour only repeats it. */
const stroke = {
	fill: 'none',
	stroke: 'currentColor',
	'stroke-width': 2,
	'stroke-linecap': 'round',
	'stroke-linejoin': 'round',
};
const white = { ...stroke, stroke: 'var(--panel)' };
const SHAPES = {
	ok: () => [
		h('circle', { cx: 12, cy: 12, r: 10, fill: 'currentColor' }),
		h('path', { d: 'M7.5 12.5l3 3 6-6.5', ...white }),
	],
	warning: () => [
		h('path', {
			d: 'M12 3.2 21.6 20H2.4z',
			fill: 'currentColor',
			stroke: 'currentColor',
			'stroke-width': 2,
			'stroke-linejoin': 'round',
		}),
		h('path', { d: 'M12 9.5v5M12 17.6v.1', ...white }),
	],
	critical: () => [
		h('path', { d: 'M8 2h8l6 6v8l-6 6H8l-6-6V8z', fill: 'currentColor' }),
		h('path', { d: 'M8.5 8.5l7 7M15.5 8.5l-7 7', ...white }),
	],
	busy: () => [
		h('circle', { cx: 12, cy: 12, r: 9, ...stroke, 'stroke-width': 3, opacity: 0.25 }),
		h('path', { class: 'turn', d: 'M12 3a9 9 0 0 1 9 9', ...stroke, 'stroke-width': 3 }),
	],
	paused: () => [
		h('circle', { cx: 12, cy: 12, r: 10, fill: 'currentColor' }),
		h('path', { d: 'M9.5 8.5v7M14.5 8.5v7', ...white }),
	],
	unknown: () => [
		h('circle', { cx: 12, cy: 12, r: 9.5, ...stroke, 'stroke-dasharray': '3 4' }),
		h('path', { d: 'M12 7v6M12 16.4v.1', ...stroke }),
	],
	info: () => [h('circle', { cx: 12, cy: 12, r: 4, fill: 'currentColor' })],
};
const mark = (level, css = 'mark') =>
	h('svg', { key: level, viewBox: '0 0 24 24', class: `${css} ${level}`, 'aria-hidden': 'true' }, SHAPES[level]());
const GLYPHS = {
	leader: () => h('circle', { cx: 7, cy: 7, r: 6, fill: 'var(--lead)' }),
	following: () => h('circle', { cx: 7, cy: 7, r: 5, ...stroke }),
	voting: () => h('path', { d: 'M7 1.5 12.5 7 7 12.5 1.5 7z', ...stroke }),
	gone: () => h('path', { d: 'M2.5 2.5l9 9M11.5 2.5l-9 9', ...stroke, stroke: 'var(--bad)', 'stroke-width': 2.5 }),
	fenced: () => [
		h('rect', { x: 1, y: 1, width: 12, height: 12, rx: 2, fill: 'var(--bad)' }),
		h('path', { d: 'M4 7h6', ...white }),
	],
	half: () => [
		h('circle', { cx: 7, cy: 7, r: 5, ...stroke }),
		h('path', { d: 'M7 2a5 5 0 0 1 0 10z', fill: 'currentColor' }),
	],
};
const glyph = state =>
	h(
		'svg',
		{ key: state, class: 'glyph soft', viewBox: '0 0 14 14', 'aria-hidden': 'true' },
		(GLYPHS[{ alone: 'leader' }[state] || state] || GLYPHS.half)(),
	);

/* ---- Charts ---- */

/* At most 120 points: what is finer is noise in a chart of this size. A peak of lag must not be averaged away. */
function calm(values, group, peak) {
	const out = [];
	for (let i = 0; i < values.length; i += group) {
		const here = values.slice(i, i + group).filter(v => v != null);
		out.push(!here.length ? null : peak ? Math.max(...here) : here.reduce((a, b) => a + b, 0) / here.length);
	}
	return out;
}
function chart(f, { id, title, values, bands, show: text, limit, peaks, peakText = short, least = 1 }) {
	const group = Math.ceil(past.tps.length / 120),
		step = past.step * group;
	const series = (bands || [{ css: 'a', values }]).map(s => ({ css: s.css, values: calm(s.values, group, peaks) })),
		n = series[0].values.length;
	const total = Array.from({ length: n }, (_, i) =>
		series.every(s => s.values[i] == null) ? null : series.reduce((sum, s) => sum + (s.values[i] || 0), 0),
	);
	const peak = Math.max(least, ...total.filter(v => v != null)),
		top = limit && limit < peak * 3 ? Math.max(limit, peak) : peak;
	const x = i => f.x((past.from + i * step) * 1000).toFixed(1),
		y = v => (60 - (v / top) * 56).toFixed(1);
	/* A gap in the samples is a gap in the line. */
	const runs = [];
	let run = null;
	total.forEach((v, i) => {
		if (v == null || (past.from + i * step) * 1000 < f.from) run = null;
		else {
			if (!run) runs.push((run = []));
			run.push(i);
		}
	});
	const shapes = [],
		below = new Array(n).fill(0);
	for (const s of series) {
		const above = below.map((v, i) => v + (s.values[i] || 0));
		for (const r of runs) {
			const line = r.map((i, k) => `${k ? 'L' : 'M'}${x(i)} ${y(above[i])}`).join('');
			const back = r
				.slice()
				.reverse()
				.map(i => `L${x(i)} ${y(below[i])}`)
				.join('');
			shapes.push(h('path', { class: `${bands ? 'band' : 'fill'} ${s.css}`, d: line + back + 'Z' }));
			if (!bands) shapes.push(h('path', { class: `curve ${s.css}`, d: line }));
		}
		above.forEach((v, i) => {
			below[i] = v;
		});
	}
	const at =
		cursor == null
			? null
			: Math.max(0, Math.min(n - 1, Math.round((f.from + cursor * f.width - past.from * 1000) / step / 1000)));
	const turns = (past.leaders || [])
		.slice(1)
		.filter(([t, name]) => name && f.x(t * 1000) > 0)
		.map(([t]) => f.x(t * 1000));
	const value = at == null ? text(null) : total[at] == null ? '–' : text(total[at], bands && series[3].values[at]);
	const when = clock(at == null ? now.at : (past.from + at * step) * 1000);
	const move = event => {
		const box = event.currentTarget.getBoundingClientRect();
		cursor = Math.max(0, Math.min(1, (event.clientX - box.left) / box.width));
		show();
	};
	const keys = event => {
		const step = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10 }[event.key];
		if (event.key === 'Escape') cursor = null;
		else if (step) {
			cursor = Math.max(0, Math.min(1, (cursor == null ? 1 : cursor) + step / 100));
			event.preventDefault();
		}
		show();
	};
	return h(
		'figure',
		{ class: 'chart', key: id },
		h(
			'figcaption',
			null,
			title,
			h('small', { class: at == null ? 'optional' : null }, at == null ? W.top(peakText(peak)) : when),
		),
		h('div', { class: 'value' }, value),
		h(
			'div',
			{
				class: 'plot',
				tabindex: 0,
				role: 'slider',
				'aria-label': title,
				'aria-valuemin': 0,
				'aria-valuemax': 100,
				'aria-valuenow': Math.round((cursor == null ? 1 : cursor) * 100),
				'aria-valuetext': `${when}: ${flat(value)}`,
				onpointermove: move,
				onpointerdown: move,
				onpointerleave: () => {
					cursor = null;
					show();
				},
				onkeydown: keys,
				onblur: () => {
					cursor = null;
					show();
				},
			},
			h(
				'svg',
				{ viewBox: '0 0 1000 64', preserveAspectRatio: 'none', 'aria-hidden': 'true' },
				h('line', { class: 'grid', x1: 0, x2: 1000, y1: 60, y2: 60 }),
				shapes,
				limit && top === limit && h('line', { class: 'limit', x1: 0, x2: 1000, y1: y(limit), y2: y(limit) }),
				turns.map(t => h('line', { class: 'event', x1: t, x2: t, y1: 0, y2: 60 })),
				at == null ? null : h('line', { class: 'cursor', x1: x(at), x2: x(at), y1: 0, y2: 60 }),
			),
		),
	);
}
const flat = kid =>
	Array.isArray(kid) ? kid.map(flat).join('') : kid && kid.kids ? flat(kid.kids) : String(kid == null ? '' : kid);
