/*
 * draw.js: figures and shapes.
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
/** @param {number} ms */
const day = ms => format('DateTimeFormat', lang, { month: 'short', day: 'numeric' }).format(ms);
/** @param {number} ms Shown with its day, unless that is today. */
const moment = ms => (day(ms) === day(Date.now()) ? '' : `${day(ms)} `) + clock(ms, true);
/* A name may hold anything: what is not seen, or turns the direction of writing, is shown as a mark. */
const clean = text =>
	String(text).replace(/[\u0000-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g, '␣');
/* The server sends a Chinese text under the key with the suffix _zh. */
const local = (object, key) => object[`${key}_${lang}`] || object[key];
const list = names => names.map(clean).join(lang === 'zh' ? '、' : ', ');

const either = names => new Intl.ListFormat(lang, { type: 'disjunction' }).format(names).replace('或', ' 或 ');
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
			/* An element with `render` manages its own content. */
			if (kid.props.render) kid.props.render(found);
			else draw(found, kid.kids, svg);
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
		if (name === 'key' || name === 'render' || value === node.props[name]) continue;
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
/** @type {Record<string, string>} */
const SAME_GLYPH = { alone: 'leader', primary: 'leader', upstream: 'leader', no_vote: 'following' };
const glyph = state =>
	h(
		'svg',
		{ key: state, class: 'glyph soft', viewBox: '0 0 14 14', 'aria-hidden': 'true' },
		(GLYPHS[SAME_GLYPH[state] || state] || GLYPHS.half)(),
	);

const flat = kid =>
	Array.isArray(kid) ? kid.map(flat).join('') : kid && kid.kids ? flat(kid.kids) : String(kid == null ? '' : kid);
