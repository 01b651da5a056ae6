/*
 * pool.js: an application with node-postgres; see ../Clients.pm. That driver knows one host only, so there is a pool
 * for each, and the application goes to the next after an error.
 *
 *     node pool.js NAME INSERT HOST:PORT...
 */
const { Pool } = require('pg');
const { setTimeout: pause } = require('timers/promises');

const [name, insert, ...servers] = process.argv.slice(2);
const pools = servers.map((server) => new Pool({
	connectionString: `postgres://postgres@${server}/postgres`, connectionTimeoutMillis: 500, query_timeout: 500,
}).on('error', console.error));

(async () => {
	for (let seq = 1, at = 0; ; seq++, await pause(10)) {
		try {
			const { rows } = await pools[at].query(insert, [seq]);
			console.log(`ack ${process.hrtime.bigint() / 1000n} ${name} ${rows[0].node} ${seq} 0`);
		} catch (error) {
			console.error(error.message);
			at = (at + 1) % pools.length;
		}
	}
})();
