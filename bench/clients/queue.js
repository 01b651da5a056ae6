// A producer and workers of pg-boss for bench/incidents: queue.js POLICY JOBS_A_SECOND WORKERS
'use strict';

const { PgBoss } = require('pg-boss');
const { setTimeout: sleep } = require('timers/promises');

async function main(policy, jobsPerSecond, workers) {
	const boss = new PgBoss({ host: process.env.PGHOST });

	boss.on('error', error => console.error(error.message));
	await boss.start();
	await boss.createQueue(policy, { policy });

	// A job that a stopped worker has left active blocks a singleton queue until it expires, after 15 minutes.
	const abandoned = await boss.getDb().executeSql(
		"SELECT id FROM pgboss.job WHERE name = $1 AND state = 'active'", [policy]);
	for (const job of abandoned.rows) {
		await boss.fail(policy, job.id);
	}

	// Only one job of a singleton queue is active. The other workers then get duplicate keys, which pg-boss ignores.
	const batchSize = policy === 'singleton' ? 1 : jobsPerSecond;
	for (let i = 0; i < workers; i++) {
		await boss.work(policy, { batchSize, pollingIntervalSeconds: 0.5 }, () => sleep(batchSize > 1 ? 0 : 900));
	}
	for (;;) {
		await boss.insert(policy, Array.from({ length: jobsPerSecond }, (_, order) => ({ data: { order } })));
		await sleep(1000);
	}
}

main(process.argv[2], Number(process.argv[3]), Number(process.argv[4]));
