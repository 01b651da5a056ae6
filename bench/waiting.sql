-- waiting.sql: a script for pgbench that mostly waits; bench/advice fills in for how long.
BEGIN;
INSERT INTO pgbench_history (tid) VALUES (1);
\sleep :delay us
COMMIT;
