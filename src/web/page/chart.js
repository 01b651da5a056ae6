/*
 * chart.js: time series, drawn by uPlot.
 */
/* global uPlot, h, lang, W, clock, day, moment, show */
'use strict';

/**
 * @typedef {object} Chart All times are milliseconds since 1970.
 * @property {string} id
 * @property {string} title
 * @property {object} source The document that it is drawn from; another one redraws it.
 * @property {[number, number]} range
 * @property {number} from Start of the first point.
 * @property {number} step
 * @property {{color: string, values: (number|null)[]}[]} series Several are stacked.
 * @property {(value: number) => string} text
 * @property {number} [least] The axis reaches at least this value; the default is 1.
 * @property {string} [none] What a missing value means, if it is no gap.
 * @property {[number, string][]} [marks] Events, with their labels.
 * @property {[number, number][]} [gaps]
 * @property {[number, number]|null} [picked]
 * @property {(from: number, to: number) => void} onpick
 */

const SNAP_PX = 6;

/** @type {number|null} The time under the pointer. */
let hovered = null;

/** @param {string} name A custom property of style.css. */
const themed = name => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`);

/**
 * Running totals, the highest first: each is painted over the one before.
 * @param {Chart} spec
 * @returns {(number|null)[][]}
 */
function stacked(spec) {
	const totals = [];
	for (const { values } of spec.series)
		totals.unshift(values.map((value, i) => (value == null ? null : value + (totals[0]?.[i] ?? 0))));
	return totals;
}

/**
 * Paints the gaps, the picked period and the marks.
 * @param {uPlot} plot
 * @param {Chart} spec
 */
function annotate(plot, spec) {
	const { ctx, bbox } = plot;
	const x = time => plot.valToPos(time, 'x', true);
	const shade = ([from, to], color, alpha) => {
		Object.assign(ctx, { fillStyle: themed(color), globalAlpha: alpha });
		ctx.fillRect(x(from), bbox.top, Math.max(x(to) - x(from), uPlot.pxRatio), bbox.height);
	};
	ctx.save();
	ctx.beginPath();
	ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
	ctx.clip();
	ctx.globalCompositeOperation = 'destination-over';
	for (const gap of spec.gaps || []) shade(gap, 'd', 0.2);
	if (spec.picked) shade(spec.picked, 'lead', 0.16);
	Object.assign(ctx, { globalCompositeOperation: 'source-over', textAlign: 'right', textBaseline: 'top' });
	let free = bbox.left;
	for (const [time, words] of spec.marks || []) {
		const label = `${words} `;
		shade([time, time], 'lead', 1);
		if (x(time) - ctx.measureText(label).width > free) ctx.fillText(label, x(time), bbox.top);
		free = Math.max(free, x(time));
	}
	ctx.restore();
}

/**
 * Picks the highest point near a position, as a spike may be narrower than a finger.
 * @param {uPlot} plot
 * @param {Chart} spec
 * @param {number} left
 */
function pickNear(plot, spec, left) {
	let best = plot.posToIdx(left);
	for (let i = plot.posToIdx(left - SNAP_PX); i <= plot.posToIdx(left + SNAP_PX); i++)
		if (plot.data[1][i] > plot.data[1][best]) best = i;
	spec.onpick(spec.from + best * spec.step, spec.from + (best + 1) * spec.step);
}

/**
 * @param {HTMLElement & {spec: Chart}} node
 * @returns {uPlot}
 */
function createPlot(node) {
	const bands = node.spec.series.length > 1;
	const axis = { stroke: () => themed('soft'), font: `12px ${themed('text')}`, ticks: { show: false } };
	const tick = (time, step) => (clock(time, true) === '00:00:00' ? day(time) : clock(time, step < 60e3));
	const series = node.spec.series.map(({ color }) =>
		bands
			? {
					fill: () => themed(color),
					width: 0,
					points: { show: false },
					paths: uPlot.paths.bars({ size: [1, Infinity] }),
				}
			: { stroke: () => themed(color), fill: () => `${themed(color)}24`, width: 1.5, points: { size: 3 } },
	);
	const dragged = plot => {
		const { left, width } = plot.select;
		if (width > 0) node.spec.onpick(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'));
		plot.setSelect({ width: 0, height: 0 }, false);
	};
	const moved = plot => {
		const time = plot.data[0][plot.cursor.idx] ?? null;
		if (time === node.hovered) return;
		hovered = node.hovered = time;
		requestAnimationFrame(show);
	};
	const options = {
		width: node.clientWidth,
		height: node.clientHeight,
		ms: 1,
		legend: { show: false },
		cursor: { y: false, points: { show: false }, drag: { setScale: false, dist: SNAP_PX } },
		scales: {
			x: { range: () => node.spec.range },
			y: { range: (plot, min, max) => [0, Math.max(max, node.spec.least ?? 1) * 1.15] },
		},
		axes: [
			{
				...axis,
				size: 24,
				space: 80,
				grid: { show: false },
				values: (plot, times, i, space, step) => times.map(time => tick(time, step)),
			},
			{
				...axis,
				size: 60,
				space: 24,
				grid: { stroke: () => themed('line'), width: 1 },
				values: (plot, values) => values.map(node.spec.text),
			},
		],
		series: [{}, ...series.reverse()],
		hooks: { draw: [plot => annotate(plot, node.spec)], setSelect: [dragged], setCursor: [moved] },
	};
	const plot = new uPlot(options, [[], ...series.map(() => [])], node);
	plot.over.onclick = event => pickNear(plot, node.spec, event.clientX - plot.over.getBoundingClientRect().left);
	new ResizeObserver((entries, observer) => {
		if (node.isConnected) return plot.setSize({ width: node.clientWidth, height: node.clientHeight });
		observer.disconnect();
		plot.destroy();
	}).observe(node);
	return plot;
}

/**
 * @param {HTMLElement} node
 * @param {Chart} spec
 */
function updatePlot(node, spec) {
	const look = [lang, document.documentElement.dataset.theme, spec.range, spec.picked, spec.marks].join();
	if (node.spec?.source === spec.source && node.look === look) return;
	Object.assign(node, { spec, look });
	node.plot ??= createPlot(node);
	node.plot.setData([spec.series[0].values.map((_, i) => spec.from + (i + 0.5) * spec.step), ...stacked(spec)]);
}

/**
 * Arrows move the cursor, and Enter picks its point.
 * @param {KeyboardEvent} event
 */
function onChartKey(event) {
	const { plot, spec } = event.currentTarget;
	const move = { ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10 }[event.key];
	const last = plot.posToIdx(plot.over.clientWidth);
	const i = Math.max(plot.posToIdx(0), Math.min(last, (plot.cursor.idx ?? last) + (move || 0)));
	if (move) plot.setCursor({ left: plot.valToPos(plot.data[0][i], 'x'), top: 1 });
	else if (event.key === 'Enter') spec.onpick(spec.from + i * spec.step, spec.from + (i + 1) * spec.step);
	else return;
	event.preventDefault();
}

/**
 * The caption has the value under the pointer, or else the peak.
 * @param {Chart} spec
 */
window.chart = spec => {
	const total = stacked(spec)[0];
	const index = time => Math.floor((time - spec.from) / spec.step);
	const known = total.filter((value, i) => value != null && i >= index(spec.range[0]) && i <= index(spec.range[1]));
	const value = hovered ? total[index(hovered)] : known.length ? Math.max(...known) : null;
	const text =
		value == null
			? (spec.none ?? W.gap)
			: hovered
				? `${moment(spec.from + index(hovered) * spec.step)} · ${spec.text(value)}`
				: W.top(spec.text(value));
	return h(
		'figure',
		{ class: 'chart', key: spec.id, id: spec.id },
		h('figcaption', null, spec.title, h('b', null, text)),
		h('div', {
			class: 'plot',
			tabindex: 0,
			role: 'slider',
			'aria-label': spec.title,
			'aria-valuemax': total.length,
			'aria-valuenow': hovered ? index(hovered) : total.length,
			'aria-valuetext': text,
			onkeydown: onChartKey,
			onblur: event => event.currentTarget.plot.setCursor({ left: -10, top: -10 }),
			render: node => updatePlot(node, spec),
		}),
	);
};
