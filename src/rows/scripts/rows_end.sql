-- This part follows the attempts. The list comes before the commit, so nothing is changed unless psql has written it.
-- A reader that does not take it must not keep the locks.
SET LOCAL idle_in_transaction_session_timeout = '30s';
SELECT EXISTS (TABLE pg_temp.haops_conflict) AS haops_has_conflicts \gset
\if :haops_has_conflicts
TABLE pg_temp.haops_list;
\endif
\endif
COMMIT;
DISCARD TEMP;
