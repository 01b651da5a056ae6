// An application for test/soak/chaos. It sends ten jobs a second to pg-boss, and prints the id of each one that is
// acknowledged. A worker completes them.
'use strict';

const { PgBoss } = require('pg-boss');
const { setTimeout: sleep } = require('timers/promises');

async function main(connectionString) {
	const boss = new PgBoss({ connectionString, connectionTimeoutMillis: 5000, query_timeout: 15000, max: 3 });

	boss.on('error', error => console.error(error.message));
	await boss.start();
	await boss.createQueue('orders');
	await boss.work('orders', { batchSize: 50, pollingIntervalSeconds: 1 }, () => sleep(10));
	for (let order = 0; ; order++) {
		await boss.send('orders', { order }).then(id => console.log(`acknowledged ${id}`),
			error => console.error(error.message));
		await sleep(100);
	}
}

main(process.argv[2]);
