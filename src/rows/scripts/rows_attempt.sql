-- The script repeats these lines, because psql has no loop. Each attempt needs a transaction of its own: whoever waits
-- for a row that a finished subtransaction has written goes on waiting until the whole transaction ends.
\if :haops_again
COMMIT AND CHAIN; :haops_restore_settings \gset
SELECT pg_temp.haops_attempt() AS haops_again \gset
\endif
