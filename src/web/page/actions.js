/*
 * actions.js: lets an operator repair or silence an alert.
 *
 * A button only opens a panel, which shows what would be done. The panel's own button acts. The panel stays when the
 * alert ends, so that its outcome can be read.
 */
/* global h, W, now, lang, show, clean, local, listing, parameter */
'use strict';

const PROGRESS_EVERY_MS = 1000;
const ALERTS_LISTED_MAX = 20;

/**
 * @typedef {object} Action
 * @property {number} number
 * @property {string} title The summary of the alert.
 * @property {'fix'|'silence'} verb
 * @property {boolean} [busy]
 * @property {Object<string, *>} [answer] This is a plan, a row of haops.repairs, a silence or a refusal.
 */

/** @type {?Action} */
let action = null;

/**
 * Another site cannot send this header without a permission, which the server never gives.
 * @param {Action} own
 * @param {Object<string, string>} parameters
 */
async function send(own, parameters) {
	const query = new URLSearchParams({ ...parameters, alert: String(own.number), lang });
	own.busy = true;
	show();
	try {
		const answer = await fetch(new URL(`act.json?${query}`, location.origin + location.pathname), {
			method: 'POST',
			headers: { 'X-Haops-Action': '1' },
		});
		own.answer = await answer.json();
	} catch {
		own.answer = { state: 'refused', error: W.act.noAnswer };
	}
	own.busy = false;
	show();
	if (own === action && own.answer.state === 'running')
		setTimeout(() => send(own, { do: 'progress' }), PROGRESS_EVERY_MS);
}

/**
 * @param {{number: number, text: string}} alert
 * @param {'fix'|'silence'} verb
 */
function openAction(alert, verb) {
	action = { number: alert.number, title: alert.text, verb };
	if (verb === 'fix') send(action, { do: 'show' });
	show();
	document.getElementById('action').scrollIntoView({ block: 'nearest' });
}

/** @param {{number?: number, text: string, repair?: string}} alert */
window.alertButtons = alert => {
	if (!alert.number) return null;
	if (!now.operator) return alert.repair && h('p', null, h('code', null, `pg_haops fix ${alert.number}`));
	return h(
		'p',
		{ class: 'buttons' },
		alert.repair && h('button', { onclick: () => openAction(alert, 'fix') }, W.act.open(local(alert, 'repair'))),
		h('button', { onclick: () => openAction(alert, 'silence') }, W.act.open(W.act.silence)),
	);
};

/** @param {Object<string, string>} plan */
function planParts(plan) {
	return [
		h('p', null, h('b', null, clean(plan.subject)), ' · ', plan.why),
		listing(plan.statements.split('\n')),
		h('p', null, h('b', null, plan.risk)),
		plan.note && h('p', null, clean(plan.note)),
	];
}

/** @param {Action} own */
function outcomeText({ answer, verb }) {
	if (!answer && verb === 'silence') return W.act.silenceText;
	if (!answer) return W.act.planning;
	if (answer.until) return W.act.silenced(answer.until);
	if (answer.state === 'running') return W.act.running(answer.step, answer.steps, answer.progress ?? '');
	if (answer.state === 'done') return W.act.done;
	if (answer.state === 'failed') return W.act.failed(clean(answer.error));
	return clean(answer.error ?? W.act.noAnswer);
}

/** @param {Action} own */
function confirmButton(own) {
	const button = (label, parameters) =>
		h('button', { key: 'confirm', class: 'confirm', disabled: own.busy, onclick: () => send(own, parameters) }, label);
	if (own.answer?.plan_id) return button(W.act.confirm(own.answer.action), { do: 'fix', plan: own.answer.plan_id });
	if (own.verb === 'silence' && !own.answer) return button(W.act.confirm(W.act.silence), { do: 'silence' });
	return null;
}

window.actionPanel = () => {
	if (!action) return null;
	const onclick = () => {
		action = null;
		show();
	};
	return h(
		'section',
		{ key: 'action', id: 'action', class: 'panel action', 'aria-live': 'polite' },
		h('strong', null, W.act.alert(action.number), clean(action.title)),
		action.answer?.plan_id ? planParts(action.answer) : h('p', null, outcomeText(action)),
		h('p', { key: 'buttons', class: 'buttons' }, confirmButton(action), h('button', { key: 'close', onclick }, W.act.close)),
	);
};

/** A card's link may be opened days later. */
window.linkedAlertNotice = () => {
	const number = Number(parameter('alert'));
	const isComplete = !now.no_rules && now.alerts.length < ALERTS_LISTED_MAX;
	if (!number || action || !isComplete || now.alerts.some(alert => alert.number === number)) return null;
	return h('p', { key: 'linked', class: 'panel action' }, W.act.gone(number));
};
